"""Messages about rooms that friends join with a code."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from codemojex.play.rooms.members import Member
from codemojex.play.rooms.rooms import Room
from codemojex.texts.language import Language, Topic, rows
from codemojex.texts.markup import Html, plain

_SHOWN = 10  # names


class RoomTexts(Topic):
    """Inviting, coming and going."""

    def invite(self, code: str, link: str) -> Html:
        """How friends come in; ``link`` opens the bot with the code."""
        return self._say("invite", code=code, link=link)

    def in_room(
        self, here: Sequence[Member], busy: Collection[int], awaits: int | None, *, decides: bool
    ) -> Html:
        """Who is in the reader's room, and when a game begins there.

        Args:
            busy: who of them is at the puzzle of the day.
            awaits: how many have to be there for a game to begin by itself; None: nobody has said.
            decides: the reader may say so, with the buttons below.
        """
        names = [self._language.name(each.name, each.player_id) for each in here]
        marked = [
            self._say("room-busy", name=name) if each.player_id in busy else name
            for name, each in zip(names, here, strict=True)
        ]
        waits = self._say("room-begins-or" if decides else "room-begins")
        return rows(
            self._say("room-here", names=_listed(self._language, marked)),
            waits if awaits is None else self._say("room-awaits", awaits),
        )

    def friends(self, count: int, *, chosen: bool = False) -> str:
        """The button that has a game begin when so many are there; ``chosen``: it does."""
        said = self._say("room-friends", count)
        return plain(self._say("setting-chosen", word=said) if chosen else said)

    def new_code(self) -> str:
        """The button that changes a room's code."""
        return plain(self._say("room-new-code"))

    def put_out(self, name: str | None, player_id: int) -> str:
        """The button that puts somebody out of a room."""
        return plain(self._say("room-put-out", name=self._language.name(name, player_id)))

    def was_put_out(self) -> Html:
        """The reader was put out of a room."""
        return self._say("room-was-put-out")

    def joined(self, room: Room, others: Sequence[Member], playing: bool = False) -> Html:
        """The reader is in ``room`` now.

        Args:
            others: who else is there.
            playing: a game is on there.
        """
        said = [self._say("joined", code=room.code or room.title), _with(self._language, others)]
        if playing:
            said.append(self._say("joined-playing"))
        elif room.awaits is None:
            said.append(self._say("joined-idle"))
        elif len(others) + 1 < room.awaits:
            said.append(self._say("room-awaits", room.awaits))
        return rows(*said)  # else the game begins by itself, right now

    def left(self, room: Room | None) -> Html:
        """The reader has left ``room``; None: they were in none."""
        return self._say("left-none") if room is None else self._say("left", code=room.code or room.title)

    def member_joined(
        self, name: str | None, player_id: int, here: int = 0, awaits: int | None = None
    ) -> Html:
        """Somebody came into the reader's room; ``here`` are there now, and a game ``awaits`` so many."""
        said = self._say("member-joined", name=self._language.name(name, player_id))
        if awaits is None or here >= awaits:
            return said
        return Html(f"{said} {self._say('member-joined-of', here=here, awaits=awaits)}")

    def member_left(self, name: str | None, player_id: int) -> Html:
        """Somebody left the reader's room."""
        return self._say("member-left", name=self._language.name(name, player_id))


def _with(language: Language, others: Sequence[Member]) -> Html:
    if not others:
        return language.say("joined-alone")
    names = [language.name(other.name, other.player_id) for other in others]
    return language.say("joined-with", names=_listed(language, names))


def _listed(language: Language, names: Sequence[Html]) -> Html:
    """Names one after the other, and how many more there are."""
    shown, more = Html(", ".join(names[:_SHOWN])), len(names) - _SHOWN
    return language.say("joined-more", more, names=shown) if more > 0 else shown
