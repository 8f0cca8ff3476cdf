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
from codemojex.local.web.rendering import MAX_SHOWN_MESSAGES, clip_name

log = structlog.get_logger(__name__)

FIRST_PERSON_ID = 5_000_000_101
"""The id of the first person in the web client. Ids are the same in every run, so that saved games can be resumed."""

DEFAULT_NAMES = ("Ada", "Bo", "Cy")
DEFAULT_GROUP_TITLE = "Code breakers"
_SPARE_NAMES = ("Dee", "Eli", "Fay", "Gus", "Hana", "Ivo", "Jo", "Kim", "Lev", "Mia", "Noa", "Oz", "Pia")
_MAX_PEOPLE = 200

PERSON_IDS = range(FIRST_PERSON_ID, FIRST_PERSON_ID + _MAX_PEOPLE)
"""The range of ids for people created in the web client."""


class People:
    """Creates and lists the people and groups that are available in the web client."""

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

    def add_defaults(self) -> None:
        """Create three people and a group for them, unless there are people already."""
        if self.people:
            return
        ada, *others = [self.add_person(name) for name in DEFAULT_NAMES]
        self.add_group(DEFAULT_GROUP_TITLE, ada, others)

    def add_person(self, name: str = "", language: str = "en") -> Person:
        """Add a person who has not written to the bot yet. Without a name, they get an unused one.

        Raises:
            CannotDo: the limit of 200 people has been reached.
        """
        if len(self.people) >= _MAX_PEOPLE:
            raise CannotDo(f"the page supports at most {_MAX_PEOPLE} players")
        taken_names = {person.name for person in self.people.values()}
        unused_name = next(
            (each for each in _SPARE_NAMES if each not in taken_names), f"Person {len(taken_names) + 1}"
        )
        user_id = max([FIRST_PERSON_ID - 1, *self.people]) + 1
        return self.telegram.person(clip_name(name) or unused_name, user_id, language)

    def add_group(self, title: str, owner: Person, members: Iterable[Person]) -> Group:
        """Create a group, and have its owner add the bot to it."""
        name = clip_name(title) or f"Group of {clip_name(owner.name)}"
        return self.telegram.group(name, [each for each in members if each is not owner], owner=owner)

    def add_to_first_group(self, person: Person) -> Group | None:
        """Add a person to the first group that they are not in. Return that group, or None if there is none."""
        for group in self.groups.values():
            if group.chat.migrated_to is None and not group.status(person).present:
                group.join(person, group.owner)
                return group
        return None


_SAVE_INTERVAL_S = 2.0


class Storage:
    """Saves the people, groups and messages to a file, and restores them.

    Args:
        path: the file. With None, nothing is saved.
        group_link: returns the link to a group's game in the Mini App, given the group's id.
    """

    def __init__(
        self, roster: People, path: Path | None, group_link: Callable[[int], str] | None = None
    ) -> None:
        self._roster, self._path, self._group_link = roster, path, group_link
        self._has_unsaved_changes = False
        roster.telegram.world.listen(None, self._on_event)

    def restore(self) -> None:
        """Restore the saved state. An unreadable file is logged and left in place."""
        if self._path is None or not self._path.exists():
            return
        try:
            saved_state = json.loads(self._path.read_text("utf-8"))
            for raw in saved_state["people"]:
                self._restore_person(raw)
            for raw in saved_state["groups"]:
                self._restore_group(raw)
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
        people = [self._dump_person(each) for each in self._roster.people.values()]
        groups = [_dump_group(each) for each in self._roster.groups.values()]
        temporary_path = self._path.with_suffix(".new")
        try:
            temporary_path.write_text(
                json.dumps({"people": people, "groups": groups}, ensure_ascii=False), "utf-8"
            )
            temporary_path.replace(self._path)
            self._has_unsaved_changes = False
        except OSError as error:
            log.warning(
                "cannot save the chat history",
                event_key="page.history_not_saved",
                file=str(self._path),
                error=error.strerror,
            )

    async def autosave(self) -> None:
        """Save periodically if anything has changed, and once more when cancelled."""
        with contextlib.suppress(asyncio.CancelledError):
            while True:
                await asyncio.sleep(_SAVE_INTERVAL_S)
                if self._has_unsaved_changes:
                    self.save()
        self.save()

    def _on_event(self, event: Event) -> None:
        self._has_unsaved_changes = True

    def _restore_person(self, raw: Raw) -> None:
        is_known = bool(raw["chat"]["messages"])
        person = self._roster.telegram.person(raw["name"], raw["id"], raw["language"], known=is_known)
        if is_known:
            self._restore_chat(self._roster.telegram.world.chats[person.id], raw["chat"])

    def _restore_group(self, raw: Raw) -> None:
        people = self._roster.people
        members = [people[each] for each in raw["members"]]
        telegram = self._roster.telegram
        group = telegram.group(raw["title"], members, owner=people[raw["owner"]], known=True, id=raw["id"])
        self._restore_chat(group.chat, raw["chat"])

    def _restore_chat(self, chat: Chat, saved_chat: Raw) -> None:
        """Restore a chat's messages and reactions.

        The bot's id changes in each run, so its messages are reassigned to the new id. Otherwise it could not edit
        them.
        """
        bot = self._roster.telegram.world.bot
        for raw in saved_chat["messages"]:
            message = Message(_replace_bot(bot.raw(), raw))
            for button in chain.from_iterable(message.keyboard):
                self._update_app_button_url(button, chat)
            chat.keep(message, MAX_SHOWN_MESSAGES)
        for message_id, emojis_by_user in saved_chat["reactions"].items():
            users = {int(user): emojis for user, emojis in emojis_by_user.items()}
            chat.reactions[int(message_id)] = {
                user if user in self._roster.people else bot.id: emojis for user, emojis in users.items()
            }

    def _update_app_button_url(self, button: Raw, chat: Chat) -> None:
        """Update a saved button's Mini App URL, which depends on a port and a bot token that change in each run."""
        app_url = self._roster.telegram.world.options.main_web_app
        if "web_app" in button and app_url is not None:
            button["web_app"]["url"] = app_url
        elif "?startapp=g_" in button.get("url", "") and self._group_link is not None:
            button["url"] = self._group_link(chat.id)

    def _dump_person(self, person: Person) -> Raw:
        chat = self._roster.telegram.world.chats.get(person.id)
        return {
            "id": person.id,
            "name": person.name,
            "language": person.user.language_code,
            "chat": {"messages": [], "reactions": {}} if chat is None else _dump_chat(chat),
        }


def _dump_group(group: Group) -> Raw:
    members = [user for user, status in group.chat.members.items() if status.present]
    return {
        "id": group.id,
        "title": group.name,
        "owner": group.owner.id,
        "members": [user for user in members if user != group.owner.id],
        "chat": _dump_chat(group.chat),
    }


def _dump_chat(chat: Chat) -> Raw:
    recent_messages = list(chat.messages.values())[-MAX_SHOWN_MESSAGES:]
    reactions = {each.message_id: chat.reactions.get(each.message_id) for each in recent_messages}
    return {
        "messages": [each.raw for each in recent_messages],
        "reactions": {
            message_id: emojis_by_user for message_id, emojis_by_user in reactions.items() if emojis_by_user
        },
    }


def _replace_bot(bot: Raw, value: Any) -> Any:
    """Return a copy with every bot user replaced by ``bot``. There is only one bot, but its id changes in each run."""
    if isinstance(value, dict):
        return bot if value.get("is_bot") else {name: _replace_bot(bot, each) for name, each in value.items()}
    return [_replace_bot(bot, each) for each in value] if isinstance(value, list) else value
