"""Save the web client's people, groups and messages between runs. The game itself is in the database."""

from __future__ import annotations

import asyncio
import contextlib
import json
from collections.abc import Callable, Iterable
from itertools import chain
from pathlib import Path
from typing import Any

import structlog

from codemojex.local.telegram import CannotDo, Event, Group, LocalTelegram, Message, Person
from codemojex.local.telegram.chats import Chat
from codemojex.local.telegram.model import Raw
from codemojex.local.web.rendering import SHOWN_MESSAGES, clipped

log = structlog.get_logger(__name__)

FIRST_PERSON = 5_000_000_101
"""The first id for the page's people. Ids are the same in every run, so that saved games continue."""

FIRST_NAMES = ("Ada", "Bo", "Cy")
FIRST_GROUP = "Code breakers"
_MORE_NAMES = ("Dee", "Eli", "Fay", "Gus", "Hana", "Ivo", "Jo", "Kim", "Lev", "Mia", "Noa", "Oz", "Pia")
_MOST_PEOPLE = 200

PERSON_IDS = range(FIRST_PERSON, FIRST_PERSON + _MOST_PEOPLE)
"""Every id that the page can give to a person."""


class People:
    """The people and groups of a local Telegram, as the page shows them."""

    def __init__(self, telegram: LocalTelegram) -> None:
        self.telegram = telegram

    @property
    def people(self) -> dict[int, Person]:
        """All people, by id, in the order they were added."""
        return self.telegram.people

    @property
    def groups(self) -> dict[int, Group]:
        """Every group, by id."""
        return self.telegram.groups

    def settle(self) -> None:
        """Create three people and a group for them, unless there are people already."""
        if self.people:
            return
        ada, *others = [self.meet(name) for name in FIRST_NAMES]
        self.gather(FIRST_GROUP, ada, others)

    def meet(self, name: str = "", language: str = "en") -> Person:
        """Add a person who has not written to the bot yet. Without a name, they get an unused one.

        Raises:
            CannotDo: the limit of 200 people has been reached.
        """
        if len(self.people) >= _MOST_PEOPLE:
            raise CannotDo(f"the page supports at most {_MOST_PEOPLE} players")
        taken = {person.name for person in self.people.values()}
        fresh = next((each for each in _MORE_NAMES if each not in taken), f"Person {len(taken) + 1}")
        identity = max([FIRST_PERSON - 1, *self.people]) + 1
        return self.telegram.person(clipped(name) or fresh, identity, language)

    def gather(self, title: str, owner: Person, members: Iterable[Person]) -> Group:
        """Create a group whose owner adds the bot."""
        shown = clipped(title) or f"Group of {clipped(owner.name)}"
        return self.telegram.group(shown, [each for each in members if each is not owner], owner=owner)

    def join(self, person: Person) -> Group | None:
        """Add a person to the first group that they are not in. Return that group, or None if there is none."""
        for group in self.groups.values():
            if group.chat.migrated_to is None and not group.status(person).present:
                group.join(person, group.owner)
                return group
        return None


_SAVE_EVERY_S = 2.0


class Storage:
    """Saves the people, groups and messages to a file, and restores them.

    Args:
        path: the file. With None, nothing is saved.
        group_link: returns the link to a group's game in the Mini App, given the group's id.
    """

    def __init__(
        self, crowd: People, path: Path | None, group_link: Callable[[int], str] | None = None
    ) -> None:
        self._crowd, self._path, self._group_link = crowd, path, group_link
        self._changed = False
        crowd.telegram.world.listen(None, self._hear)

    def restore(self) -> None:
        """Restore the saved state. An unreadable file is logged and left in place."""
        if self._path is None or not self._path.exists():
            return
        try:
            kept = json.loads(self._path.read_text("utf-8"))
            for raw in kept["people"]:
                self._person(raw)
            for raw in kept["groups"]:
                self._group(raw)
        except (OSError, ValueError, LookupError, TypeError, AttributeError) as error:
            log.warning(
                "cannot read the chat history",
                event_key="page.history_unreadable",
                file=str(self._path),
                error=type(error).__name__,
            )

    def save(self) -> None:
        """Write the current state. A failure is logged, and the next save tries again."""
        if self._path is None:
            return
        people = [self._of_person(each) for each in self._crowd.people.values()]
        groups = [_of_group(each) for each in self._crowd.groups.values()]
        fresh = self._path.with_suffix(".new")
        try:
            fresh.write_text(json.dumps({"people": people, "groups": groups}, ensure_ascii=False), "utf-8")
            fresh.replace(self._path)
            self._changed = False
        except OSError as error:
            log.warning(
                "cannot save the chat history",
                event_key="page.history_not_saved",
                file=str(self._path),
                error=error.strerror,
            )

    async def keep(self) -> None:
        """Save periodically if anything has changed, and once more when cancelled."""
        with contextlib.suppress(asyncio.CancelledError):
            while True:
                await asyncio.sleep(_SAVE_EVERY_S)
                if self._changed:
                    self.save()
        self.save()

    def _hear(self, event: Event) -> None:
        self._changed = True

    def _person(self, raw: Raw) -> None:
        known = bool(raw["chat"]["messages"])
        person = self._crowd.telegram.person(raw["name"], raw["id"], raw["language"], known=known)
        if known:
            self._fill(self._crowd.telegram.world.chats[person.id], raw["chat"])

    def _group(self, raw: Raw) -> None:
        people = self._crowd.people
        members = [people[each] for each in raw["members"]]
        telegram = self._crowd.telegram
        group = telegram.group(raw["title"], members, owner=people[raw["owner"]], known=True, id=raw["id"])
        self._fill(group.chat, raw["chat"])

    def _fill(self, chat: Chat, kept: Raw) -> None:
        """Restore messages and reactions. Those of the earlier bot are reassigned, so that this one can edit them."""
        bot = self._crowd.telegram.world.bot
        for raw in kept["messages"]:
            message = Message(_said_by(bot.raw(), raw))
            for button in chain.from_iterable(message.keyboard):
                self._renew_app_button(button, chat)
            chat.keep(message, SHOWN_MESSAGES)
        for number, given in kept["reactions"].items():
            users = {int(user): emojis for user, emojis in given.items()}
            chat.reactions[int(number)] = {
                user if user in self._crowd.people else bot.id: emojis for user, emojis in users.items()
            }

    def _renew_app_button(self, button: Raw, chat: Chat) -> None:
        """Point a saved button at this run's Mini App. Its port and the bot's token change in each run."""
        app_url = self._crowd.telegram.world.options.main_web_app
        if "web_app" in button and app_url is not None:
            button["web_app"]["url"] = app_url
        elif "?startapp=g_" in button.get("url", "") and self._group_link is not None:
            button["url"] = self._group_link(chat.id)

    def _of_person(self, person: Person) -> Raw:
        chat = self._crowd.telegram.world.chats.get(person.id)
        return {
            "id": person.id,
            "name": person.name,
            "language": person.user.language_code,
            "chat": {"messages": [], "reactions": {}} if chat is None else _of_chat(chat),
        }


def _of_group(group: Group) -> Raw:
    members = [user for user, status in group.chat.members.items() if status.present]
    return {
        "id": group.id,
        "title": group.name,
        "owner": group.owner.id,
        "members": [user for user in members if user != group.owner.id],
        "chat": _of_chat(group.chat),
    }


def _of_chat(chat: Chat) -> Raw:
    newest = list(chat.messages.values())[-SHOWN_MESSAGES:]
    reactions = {each.message_id: chat.reactions.get(each.message_id) for each in newest}
    return {
        "messages": [each.raw for each in newest],
        "reactions": {number: given for number, given in reactions.items() if given},
    }


def _said_by(bot: Raw, kept: Any) -> Any:
    """Return a copy with every bot user replaced by ``bot``. There is only one bot, but its id changes in each run."""
    if isinstance(kept, dict):
        return bot if kept.get("is_bot") else {name: _said_by(bot, each) for name, each in kept.items()}
    return [_said_by(bot, each) for each in kept] if isinstance(kept, list) else kept
