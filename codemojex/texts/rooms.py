"""Messages about rooms that friends join with a code."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import Any

from codemojex.play.rooms.members import Member
from codemojex.play.rooms.rooms import Room
from codemojex.texts.buttons import Menu, menu, share_url
from codemojex.texts.deep_links import game_payload
from codemojex.texts.language import Language, TextsMixin, rows
from codemojex.texts.markup import Html
from codemojex.texts.names import full_names

_MAX_NAMES = 10  # the maximum number of names in a list
_MAX_REMOVE_BUTTONS = 20
_OFFERED_SIZES = range(2, 6)
_START_COMMAND = "/invite start"
_LEAVE_COMMAND = "/leave room"


class RoomTexts(TextsMixin):
    """Invitations, and members joining and leaving."""

    def invite(self, code: str, link: str) -> Html:
        """Explain how friends join; ``link`` opens the bot with the room's code."""
        return self._say("invite", code=code, link=link)

    def in_room(
        self,
        members: Sequence[Member],
        busy_ids: Collection[int],
        auto_start_size: int | None,
        *,
        is_owner: bool,
    ) -> Html:
        """List the members of the reader's room, and say when a game starts.

        Args:
            busy_ids: the ids of the members who are playing the daily.
            auto_start_size: the number of members at which a game starts automatically, if set.
            is_owner: the reader is the owner, and may set that number.
        """
        names = full_names(self._language, members)
        labels = [
            self._say("room-busy", name=names[id]) if id in busy_ids else names[id]
            for id in (member.player_id for member in members)
        ]
        lines = [self._say("room-here", names=_list_names(self._language, labels))]
        if auto_start_size is not None:
            lines.append(self._say("room-awaits", auto_start_size))
        elif is_owner and _auto_start_sizes(members):
            lines.append(self._say("room-auto-start"))
        return rows(*lines)

    def lobby_buttons(
        self, link: str, members: Sequence[Member], auto_start_size: int | None, *, owner: bool
    ) -> dict[str, Any]:
        """Return the Send, Start and Leave buttons. The owner also gets the buttons that manage the room."""
        send_button = self._say("room-send"), share_url(self._say("room-invitation"), link)
        first_row, leave_button = (
            [send_button, (self._say("room-start"), _START_COMMAND)],
            (self._say("room-leave"), _LEAVE_COMMAND),
        )
        if not owner:
            return menu(first_row, [leave_button])
        sizes = [
            (self._say("setting-chosen", word=self._say("room-friends", size)), "/invite 0")
            if size == auto_start_size
            else (self._say("room-friends", size), f"/invite {size}")
            for size in _auto_start_sizes(members)
        ]
        names = full_names(self._language, members)
        removals = [
            [(self._say("room-put-out", name=names[member.player_id]), f"/invite out {member.player_id}")]
            for member in members[1 : 1 + _MAX_REMOVE_BUTTONS]
        ]
        return menu(first_row, sizes, *removals, [(self._say("room-new-code"), "/invite new"), leave_button])

    def removed_from_room(self) -> Html:
        """Tell the reader that the owner has removed them."""
        return self._say("room-was-put-out")

    def joined(self, room: Room, others: Sequence[Member], playing: bool = False) -> Html:
        """Welcome the reader to a room.

        Args:
            playing: the room has an open game.
        """
        lines = [self._say("joined", code=room.code or room.title), _other_members(self._language, others)]
        if playing:
            lines.append(self._say("joined-playing"))
        elif room.awaits is None:
            lines.append(self._say("joined-idle"))
        else:
            lines.append(self._say("room-awaits", room.awaits))
        return rows(*lines)

    def joined_buttons(self, *, playing: bool) -> dict[str, Any]:
        """Return the Leave button, plus the Start button unless a game is open."""
        start_buttons = [] if playing else [(self._say("room-start"), _START_COMMAND)]
        return menu([*start_buttons, (self._say("room-leave"), _LEAVE_COMMAND)])

    def leave_confirmation(self, room: Room | None) -> Html:
        """Confirm that the reader has left ``room``. If it is None, say that they are not in a room."""
        return self._say("left-none") if room is None else self._say("left", code=room.code or room.title)

    def leave_race_prompt(self, game_id: int, confirm_command: str) -> Menu:
        """Ask whether the reader wants to leave the race ``game_id``, with a button that returns to it."""
        return self._say("refused-leaves-race"), menu(
            [
                (self._say("room-leave"), confirm_command),
                (self._say("giveup-no"), f"/start {game_payload(game_id)}"),
            ]
        )

    def room_dormant(self, room: Room) -> Html:
        """Explain that the reader's new game is solo because they have not played in ``room`` for a while."""
        return self._say("room-dormant", code=room.code or room.title)

    def room_dormant_button(self) -> dict[str, Any]:
        """Return the button that opens the reader's room again."""
        return menu([(self._say("room-open"), "/invite")])

    def member_joined(
        self, name: str | None, player_id: int, member_count: int = 0, auto_start_size: int | None = None
    ) -> Html:
        """Announce a new member. A game starts when ``member_count`` reaches ``auto_start_size``."""
        text = self._say("member-joined", name=self._language.name(name, player_id))
        if auto_start_size is None or member_count >= auto_start_size:
            return text
        return Html(f"{text} {self._say('member-joined-of', here=member_count, awaits=auto_start_size)}")

    def member_joined_button(self, auto_start_size: int | None, *, playing: bool) -> dict[str, Any] | None:
        """Return the Start button, unless a game is open or starts automatically."""
        if playing or auto_start_size is not None:
            return None
        return menu([(self._say("room-start"), _START_COMMAND)])

    def member_left(self, name: str | None, player_id: int) -> Html:
        """Announce that a member has left."""
        return self._say("member-left", name=self._language.name(name, player_id))


def _auto_start_sizes(members: Sequence[Member]) -> list[int]:
    return [size for size in _OFFERED_SIZES if size > len(members)]


def _other_members(language: Language, others: Sequence[Member]) -> Html:
    if not others:
        return language.say("joined-alone")
    names = full_names(language, others)
    return language.say(
        "joined-with", names=_list_names(language, [names[other.player_id] for other in others])
    )


def _list_names(language: Language, names: Sequence[Html]) -> Html:
    """List up to `_MAX_NAMES` names, followed by a count of the rest."""
    listed_names, omitted_count = Html(", ".join(names[:_MAX_NAMES])), len(names) - _MAX_NAMES
    return (
        language.say("joined-more", omitted_count, names=listed_names) if omitted_count > 0 else listed_names
    )
