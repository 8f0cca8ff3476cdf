"""The options in `/settings` for a player, a group or a topic, and their stored values.

To add one, add an entry to `PERSONAL_SETTINGS` or `GROUP_CHAT_SETTINGS` and the catalog messages `setting-NAME` and
`setting-NAME-about`. Add `setting-NAME-WORD` for each value that needs a label. The chat and the Mini App both list
it from here.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass
from functools import cache
from types import MappingProxyType
from typing import Any, Protocol

from sqlalchemy import Connection, Table, bindparam, select, update

from codemojex.game.calendar import MAX_MINUTES, MIN_MINUTES, format_clock, read_clock
from codemojex.game.keyboards import DEFAULT_THEME, THEMES, Level
from codemojex.game.modes import DEFAULT_MODE, Mode
from codemojex.play.people.languages import LANGUAGES
from codemojex.store.schema import AnyRow, chats, players
from codemojex.store.statements import in_list

# The chosen value of each setting, by name. Settings that were never changed are missing.
ChosenSettings = Mapping[str, str]


@dataclass(frozen=True, slots=True)
class Setting:
    """The definition of one option in `/settings`.

    Attributes:
        name: the name that a user types after `/settings`.
        words: its values in button order, each mapped to its stored form.
        default: the value until another is chosen.
        column: the column of `players` or `chats` that stores it; None to store it in their ``settings`` JSON.
        per_topic: each forum topic may have its own value.
        inherited: a topic without its own value uses the group's, rather than the default.
        parse_other: normalizes a typed value that is not in ``words``, or returns None if it is invalid.
        in_app: the Mini App's settings show this personal setting.
    """

    name: str
    words: Mapping[str, Any]
    default: str
    column: str | None = None
    per_topic: bool = False
    inherited: bool = True
    parse_other: Callable[[str], str | None] = lambda _: None
    in_app: bool = True

    @property
    def on_word(self) -> str | None:
        """The value that turns the setting on, if it has only that one and another; otherwise None."""
        on_words = [word for word, value in self.words.items() if value in (True, "on")]
        return on_words[0] if on_words and len(self.words) == 2 else None

    def word(self, text: str) -> str | None:
        """Return the normalized form of a typed value; None if it is invalid."""
        lowercase_text = text.lower()
        return lowercase_text if lowercase_text in self.words else self.parse_other(text)

    def from_stored(self, stored_value: object) -> str | None:
        """Convert a stored value to the word that users see. Return None if it is unset or no longer valid."""
        if stored_value is None:
            return None
        known_word = next((word for word, value in self.words.items() if value == stored_value), None)
        return known_word or self.word(str(stored_value))


def _identity_mapping(words: Iterable[str]) -> dict[str, Any]:
    return {str(word): str(word) for word in words}


def _parse_minutes(text: str) -> str | None:
    if not (text.isascii() and text.isdigit()) or len(text) > 4:
        return None
    return str(int(text)) if MIN_MINUTES <= int(text) <= MAX_MINUTES else None


_DAILY_POST_TIMES = ("08:00", "09:00", "10:00", "12:00", "15:00", "18:00", "19:00", "20:00", "21:00")


def _parse_time(text: str) -> str | None:
    minute = read_clock(text)
    return None if minute is None else format_clock(minute)


def _by_name(*settings: Setting) -> Mapping[str, Setting]:
    return MappingProxyType({setting.name: setting for setting in settings})


PERSONAL_SETTINGS = _by_name(
    Setting("language", {**_identity_mapping(LANGUAGES), "auto": None}, "auto", column="locale"),
    Setting("mode", _identity_mapping(Mode), DEFAULT_MODE, column="mode", in_app=False),
    Setting("name", {"shown": True, "hidden": False}, "hidden", column="named"),
    Setting("reader", _identity_mapping(["off", "on"]), "off", in_app=False),
    Setting("friends", _identity_mapping(["on", "off"]), "on"),
    Setting("news", _identity_mapping(["on", "off"]), "on"),
    Setting("check", _identity_mapping(["on", "off"]), "on"),
)
"""The settings of a player. Add a new one at the end, because the Mini App's API lists them in this order."""

GROUP_CHAT_SETTINGS = _by_name(
    Setting("level", _identity_mapping(Level), Level.FIRST, per_topic=True),
    Setting("mode", _identity_mapping(Mode), DEFAULT_MODE, column="mode", per_topic=True),
    Setting(
        "clock",
        _identity_mapping(["5", "10", "15", "30", "60"]),
        "15",
        per_topic=True,
        parse_other=_parse_minutes,
    ),
    Setting("theme", _identity_mapping(THEMES), DEFAULT_THEME, per_topic=True),
    Setting("start", _identity_mapping(["everybody", "admins"]), "everybody"),
    Setting("next", _identity_mapping(["off", "on"]), "off", per_topic=True),
    Setting(
        "daily",
        {"auto": None, **_identity_mapping(["off", *_DAILY_POST_TIMES])},
        "auto",
        per_topic=True,
        inherited=False,
        parse_other=_parse_time,
    ),
    Setting("coach", _identity_mapping(["off", "on"]), "off", per_topic=True),
    Setting("quiet", _identity_mapping(["off", "on"]), "off"),
    Setting("pin", _identity_mapping(["on", "off"]), "on"),
    Setting("clean", _identity_mapping(["off", "on"]), "off"),
    Setting("language", _identity_mapping(LANGUAGES), LANGUAGES[0], column="locale"),
)
"""The settings of a group, which only its admins can change."""


def settings_of(chat_id: int) -> Mapping[str, Setting]:
    """Return the settings available in a chat. Groups have negative ids."""
    return PERSONAL_SETTINGS if chat_id > 0 else GROUP_CHAT_SETTINGS


def chosen(tx: Connection, chat_id: int, thread_id: int = 0) -> dict[str, str]:
    """Return the chosen values that apply in a chat or topic; empty for an unknown chat."""
    row = tx.execute(_settings_query(_settings_table(chat_id)), {"id": chat_id}).one_or_none()
    return {} if row is None else chosen_values(row, settings_of(chat_id), thread_id)


def checks_drafts(settings: str | None) -> bool:
    """Return whether a player with this ``settings`` JSON wants their drafts checked; see `game.consistency`."""
    return settings is None or json.loads(settings).get("check") != "off"


class _HasSettings(Protocol):
    """A row with a ``settings`` JSON column."""

    @property
    def settings(self) -> str | None: ...


def chosen_values(row: AnyRow, settings: Mapping[str, Setting], thread_id: int = 0) -> dict[str, str]:
    """Return the chosen values in a row of `players` or `chats`."""
    values = json.loads(row.settings or "{}")
    values |= {name: row._mapping[each.column] for name, each in settings.items() if each.column is not None}
    words = {name: _chosen_value(values, setting, thread_id) for name, setting in settings.items()}
    return {name: word for name, word in words.items() if word is not None}


def _chosen_value(values: Mapping[str, Any], setting: Setting, thread_id: int) -> str | None:
    """Return the chosen value of one setting."""
    stored_value = (
        values.get("topics", {}).get(str(thread_id), {}).get(setting.name) if setting.per_topic else None
    )
    if stored_value is None and (setting.inherited or not thread_id):
        stored_value = values.get(setting.name)
    return setting.from_stored(stored_value)


def choose(tx: Connection, chat_id: int, setting: Setting, word: str, thread_id: int = 0) -> None:
    """Store a value for a chat or topic. The caller checks permission.

    Args:
        word: a result of `Setting.word`.
    """
    table, value = _settings_table(chat_id), setting.words.get(word, word)
    statement = update(table).where(table.c.id == chat_id)
    topic = thread_id if setting.per_topic else 0
    if setting.column is not None and not topic:
        tx.execute(statement.values({setting.column: value}))
        return
    # Lock the row, so that concurrent changes do not overwrite each other.
    query = select(table.c.settings).where(table.c.id == chat_id).with_for_update()
    values = json.loads(tx.execute(query).scalar_one_or_none() or "{}")
    target = values.setdefault("topics", {}).setdefault(str(topic), {}) if topic else values
    target[setting.name] = value
    tx.execute(statement.values(settings=json.dumps(values)))


def admin_only_group_ids(tx: Connection, ids: Collection[int]) -> set[int]:
    """Return the ids of the given groups in which only admins may start games."""
    return {
        row.id
        for row in tx.execute(_SELECT_GROUP_SETTINGS, {"ids": ids})
        if is_chosen(row, "start", "admins")
    }


def is_chosen(group: _HasSettings, name: str, word: str, thread_id: int = 0) -> bool:
    """Return whether a group or topic has set the setting ``name`` to ``word``. ``word`` must not be the default."""
    if group.settings is None:
        return False
    return _chosen_value(json.loads(group.settings), GROUP_CHAT_SETTINGS[name], thread_id) == word


def is_set(group: _HasSettings, name: str, thread_id: int = 0) -> bool:
    """Return whether a group or topic has chosen a value for the setting ``name``."""
    return _chosen_value(json.loads(group.settings or "{}"), GROUP_CHAT_SETTINGS[name], thread_id) is not None


_SELECT_GROUP_SETTINGS = select(chats.c.id, chats.c.settings).where(
    in_list(chats.c.id, "ids"), chats.c.settings.is_not(None)
)


def _settings_table(chat_id: int) -> Table:
    return players if chat_id > 0 else chats


@cache
def _settings_query(table: Table) -> Any:
    settings = PERSONAL_SETTINGS if table is players else GROUP_CHAT_SETTINGS
    columns = [table.c[each.column] for each in settings.values() if each.column is not None]
    return select(table.c.settings, *columns).where(table.c.id == bindparam("id"))
