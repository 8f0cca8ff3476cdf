"""Look up the language and settings of the chats that receive notices, and track whether they are reachable."""

from __future__ import annotations

import json
from collections.abc import Collection
from dataclasses import dataclass
from datetime import datetime

from sqlalchemy import Connection, select

from codemojex.play.outbox import kinds
from codemojex.play.outbox.outbox import Notice
from codemojex.play.outbox.priority import Priority
from codemojex.play.people import players as player_queries
from codemojex.play.people.languages import DEFAULT, SCREEN_READER_SUFFIX, language_for
from codemojex.play.rooms import rooms
from codemojex.store.pipelining import run_pipelined
from codemojex.store.records import fetch
from codemojex.store.schema import chats, players, updates
from codemojex.store.statements import in_list


def for_chats(tx: Connection, chat_ids: Collection[int]) -> dict[int, Addressee]:
    """Return the addressee of each chat. An unknown chat defaults to English and counts as reachable."""
    return dict.fromkeys(chat_ids, Addressee()) | addressees(tx, chat_ids)


def mark_chat_unreachable(tx: Connection, chat_id: int, since: datetime, now: datetime) -> None:
    """Mark a chat as unreachable because it refused a message that was sent at ``since``.

    If the chat has sent an update since then, it has unblocked the bot and stays reachable.
    """
    if chat_id > 0:
        later_update = select(players.c.id).where(players.c.id == chat_id, players.c.seen_at > since)
    else:
        later_update = select(updates.c.update_id).where(
            updates.c.chat_id == chat_id, updates.c.seen_at > since
        )
    if tx.execute(later_update.limit(1)).first() is not None:
        return
    if chat_id > 0:
        player_queries.mark_unreachable(tx, chat_id, now)
    else:
        rooms.mark_unreachable(tx, chat_id, now)


def languages_by_chat(tx: Connection, ids: Collection[int]) -> dict[int, str]:
    """Return the language of each chat. An unknown chat defaults to English.

    Args:
        ids: private chat ids, which equal user ids, and group ids, which are negative.
    """
    return dict.fromkeys(ids, DEFAULT) | known_languages(tx, ids)


def known_languages(tx: Connection, ids: Collection[int]) -> dict[int, str]:
    """Return the language of each chat, omitting unknown chats."""
    return {id: addressee.language for id, addressee in addressees(tx, ids).items()}


@dataclass(frozen=True, slots=True)
class Addressee:
    """The properties of a chat that a sender needs.

    Attributes:
        language: a supported language, followed by `SCREEN_READER_SUFFIX` in screen reader mode.
        reachable: False if the chat has blocked or removed the bot.
        sees_all: the bot receives every message of this group, according to Telegram's last report.
        settings: the group's stored settings, for `preferences.is_chosen`.
        banned: the chat belongs to a banned player.
    """

    language: str = DEFAULT
    reachable: bool = True
    sees_all: bool = False
    settings: str | None = None
    banned: bool = False

    def accepts(self, notice: Notice) -> bool:
        """Return whether to send a notice. A banned player gets only the answers to their own requests."""
        is_answer = notice.kind in (kinds.TEXT.name, kinds.DOCUMENT.name) and notice.priority != Priority.BULK
        return not self.banned or is_answer or notice.guess_id is not None


def addressees(tx: Connection, ids: Collection[int]) -> dict[int, Addressee]:
    """Return the addressee of each known chat, using one query for private chats and one for groups."""
    result: dict[int, Addressee] = {}
    people, groups = [id for id in ids if id > 0], [id for id in ids if id < 0]
    people_rows, group_rows = run_pipelined(
        tx,
        lambda: fetch(tx, _SELECT_PLAYERS, {"ids": people}) if people else [],
        lambda: fetch(tx, _SELECT_GROUPS, {"ids": groups}) if groups else [],
    )
    for person in people_rows:
        language = person.locale or language_for(person.language)
        language += SCREEN_READER_SUFFIX if _uses_screen_reader(person.settings) else ""
        result[person.id] = Addressee(
            language, person.unreachable_at is None, banned=person.banned_at is not None
        )
    for group in group_rows:
        is_reachable = group.unreachable_at is None
        result[group.id] = Addressee(
            group.locale or DEFAULT, is_reachable, bool(group.sees_all), group.settings
        )
    return result


def _uses_screen_reader(settings: str | None) -> bool:
    """Return whether a player has turned on screen reader mode; see `preferences.PERSONAL_SETTINGS`."""
    return settings is not None and json.loads(settings).get("reader") == "on"


_SELECT_PLAYERS = select(
    players.c.id,
    players.c.locale,
    players.c.language,
    players.c.settings,
    players.c.unreachable_at,
    players.c.banned_at,
).where(in_list(players.c.id, "ids"))
_SELECT_GROUPS = select(
    chats.c.id, chats.c.locale, chats.c.unreachable_at, chats.c.sees_all, chats.c.settings
).where(in_list(chats.c.id, "ids"))
