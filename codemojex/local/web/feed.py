"""A feed of numbered chat events, from which a page can fetch the events that it missed while disconnected."""

from __future__ import annotations

import asyncio
import secrets
from collections import deque
from typing import Any

from codemojex.local.telegram import Event, EventKind, LocalTelegram
from codemojex.local.telegram.model import Raw
from codemojex.local.web import rendering

_MAX_ENTRIES = 2_000
_MAX_PENDING_PRESSES = 1_000
_MEMBERSHIP_FIELDS = ("new_chat_members", "left_chat_member", "migrate_to_chat_id", "migrate_from_chat_id")


class Feed:
    """Records every chat event in a local Telegram from the moment the feed is created.

    Each entry is a JSON object with a sequence number ``n`` and a ``kind``: ``message`` (new or edited), ``deleted``,
    ``pinned`` (all pinned ids), ``reactions``, ``answer`` (to a button press), ``person`` or ``chat``.

    Attributes:
        run_id: a random id that lets a page detect a server restart, after which the sequence numbers start over.
    """

    def __init__(self, telegram: LocalTelegram) -> None:
        self.last_number = 0
        self.run_id = secrets.token_hex(8)
        self._telegram = telegram
        self._entries: deque[Raw] = deque(maxlen=_MAX_ENTRIES)
        self._wakeup = asyncio.Event()
        self._known_chat_ids = {*telegram.people, *telegram.groups}
        self._pending_presses: deque[tuple[str, int]] = deque(maxlen=_MAX_PENDING_PRESSES)
        telegram.world.listen(None, self._on_event)

    def since(self, number: int) -> list[Raw] | None:
        """Return the entries after ``number``, or None if some of them have been dropped."""
        if not self.last_number - len(self._entries) <= number <= self.last_number:
            return None
        return [entry for entry in self._entries if entry["n"] > number] if number < self.last_number else []

    async def wait(self, number: int) -> None:
        """Wait until there is an entry with a sequence number above ``number``."""
        while self.last_number <= number:
            await self._wakeup.wait()

    def put(self, kind: str, **fields: Any) -> None:
        """Add an entry."""
        self.last_number += 1
        self._entries.append({"n": self.last_number, "kind": kind, **fields})
        self._wakeup.set()
        self._wakeup = asyncio.Event()

    def record_press(self, query_id: str, person_id: int) -> None:
        """Remember a button press until the bot answers it.

        Pressing a button sends the bot a callback query, and the page shows the button as busy until the bot answers.
        The answer event names the person but not the query, so `_put_answer` looks up ``query_id`` here and adds it
        to the ``answer`` entry. The page uses that id to find the button that is no longer busy.
        """
        self._pending_presses.append((query_id, person_id))

    def _on_event(self, event: Event) -> None:
        message = event.message
        if event.kind is EventKind.ANSWER:
            self._put_answer(event)
        elif message is None:
            return  # a chat action, which the page does not show
        elif event.kind is EventKind.DELETED:
            self.put("deleted", chat=event.chat_id, id=message.message_id)
        elif event.kind is EventKind.UNPINNED:
            self._put_pins(event.chat_id)
        elif event.kind is EventKind.REACTION:
            emojis = rendering.render_reactions(self._telegram, message)
            self.put("reactions", chat=event.chat_id, id=message.message_id, reactions=emojis)
        else:
            self._put_chat(
                event.chat_id, members_changed=any(name in message.raw for name in _MEMBERSHIP_FIELDS)
            )
            rendered_message = rendering.render_message(self._telegram, message)
            self.put("message", chat=event.chat_id, message=rendered_message)
            if "pinned_message" in message.raw:
                self._put_pins(event.chat_id)

    def _put_pins(self, chat_id: int) -> None:
        self.put("pinned", chat=chat_id, ids=list(self._telegram.world.chats[chat_id].pinned))

    def _put_chat(self, chat_id: int, *, members_changed: bool) -> None:
        """Add a ``chat`` entry for a group that is new to the page or whose members have changed."""
        group = self._telegram.groups.get(chat_id)
        if group is None or (chat_id in self._known_chat_ids and not members_changed):
            return
        self._known_chat_ids.add(chat_id)
        self.put("chat", chat=rendering.render_group(self._telegram, group))

    def _put_answer(self, event: Event) -> None:
        """Add an ``answer`` entry for the recorded press whose callback query has just been answered."""
        callbacks = self._telegram.world.callbacks
        for entry in self._pending_presses:
            query_id, person_id = entry
            if person_id == event.to and callbacks[query_id].answered:
                self._pending_presses.remove(entry)
                self.put(
                    "answer",
                    press=query_id,
                    person=person_id,
                    text=event.detail,
                    alert=event.flag,
                    link=event.link,
                )
                return
