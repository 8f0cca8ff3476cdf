"""Worst-case player text at Telegram's size limits, and every kind of update that can carry it to the bot.

`bench.worst_text` measures what these updates cost, and a test checks that each is handled. Commands and button kinds
are read from the bot's own definitions, so new ones are included automatically.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import cache, partial
from typing import Any

from codemojex.bot.buttons import COMMANDS as OLD_BUTTONS
from codemojex.bot.handlers import command_table
from codemojex.play.outbox.buttons import MAX_CALLBACK_BYTES, ButtonAction
from tests.support.intake import ADA, BOT_ID, BOT_NAME, FRUIT, IntakeHarness, Raw, chat_of, person

# Telegram's limits, in code points.
MAX_MESSAGE_CHARS, MAX_CAPTION_CHARS, MAX_INLINE_QUERY_CHARS, MAX_TITLE_CHARS, MAX_NAME_CHARS = (
    4_096,
    1_024,
    256,
    128,
    64,
)
MAX_ENTITIES = 100

FILLERS: dict[str, Callable[[int], str]] = {
    "separators": lambda _: ", ;/|",
    "spaces": lambda _: " \n",
    "brackets": lambda _: "(<[{&",
    "digits": lambda _: "9",
    "a number": lambda _: "9",  # the only filler to which `filler_text` adds no final letter
    "zeros": lambda _: "0",
    "Unicode digits": lambda _: "²٣",
    "numbering": lambda _: "1. ",
    "letters": lambda _: "a",
    "single letters": lambda _: "b ",
    "option words": lambda _: "ea ",
    "different words": lambda n: "".join("aeilnorst"[n // 9**place % 9] for place in range(4)) + " ",
    "misspelled names": lambda n: ("strawbery ", "pineaple ", "watermelen ")[n % 3],
    "anagrams": lambda _: "aaeeilmnoprrst ",  # 18 fit in a guess; difflib's quick checks reject none
    "combining marks": lambda _: "\u0301\u0316",
    "ligatures": lambda _: "\ufdfa",  # expands to 18 characters when normalized
    "emojis": lambda _: "🍎",
    "joined emojis": lambda _: "🍎\u200d",
    "flags": lambda _: "\U0001f1e6",
    "direction controls": lambda _: "\u2067\u202e",
    "links": lambda _: "t.me/a",
    "mentions": lambda _: f"@{BOT_NAME} ",
}
"""Patterns that are repeated to fill a text, by name. Each function returns the nth repetition."""

TYPICAL_TEXT = "easy"

_ARGUMENT_PREFIXES = (
    "daily remind 8",
    "giveup yes",
    "invite out",
    "pin 1",
    "settings clock",
    "settings daily",
    "start c_",
    "start r_",
    "stats game",
    "stats games",
)
"""Command prefixes whose next argument has its own parser, in addition to those in the completion tables."""

Fill = Callable[[int], str]
"""A function that takes a maximum length in code points and returns text that fits it."""


@cache
def filler_text(filler: str, length: int) -> str:
    """Repeat a filler to make text of this length.

    The text ends in a letter, so that a regular expression that matches the filler fails as late as possible.
    """
    text, n = "", 0
    while len(text) < length:
        text, n = text + FILLERS[filler](n), n + 1
    return text[:length] if filler == "a number" else text[: length - 1] + "z"


@dataclass(frozen=True, slots=True)
class Entry:
    """An entry point for player text: a name, and a function that builds an update containing the text."""

    name: str
    update: Callable[[IntakeHarness, Fill], Raw]


def setup_updates(harness: IntakeHarness) -> list[Raw]:
    """Return the updates that give Ada an open private game and group game, so that every parser is reached."""
    harness.admins[FRUIT] = [ADA]
    return [harness.message(ADA, "/new"), harness.message(ADA, "/new", FRUIT)]


def entries() -> Iterator[Entry]:
    """Yield every entry point for player text. The buttons refer to game 1, which `setup_updates` starts."""
    for command in command_table():
        name = f"/{command.name}"
        yield Entry(f"{name} in a group", partial(_message, f"{name} ", chat=FRUIT))
        yield Entry(f"{name} on a button", partial(_button, f"{name} "))
    for start in _command_prefixes():
        yield Entry(start.strip(), partial(_message, start))
    for key in (0, *ButtonAction):
        yield Entry(f"button {key}", partial(_button, f"g:1:{key}:"))
        yield Entry(f"button {key}, largest version", partial(_fixed_button, f"g:1:{key}:999999999"))
        yield Entry(f"button {key}, largest game", partial(_fixed_button, f"g:{2**63 - 1}:{key}:-"))
    for start in ("", "g:", "g:1:", *sorted({data.rpartition(":")[0] + ":" for data in OLD_BUTTONS})):
        yield Entry(f"button data {start}".strip(), partial(_button, start))
    yield from _OTHER_ENTRIES


def _command_prefixes() -> list[str]:
    table = command_table()
    prefixes = {command.name for command in table} | set(_ARGUMENT_PREFIXES) | table.completions().keys()
    for command in table:
        prefixes |= {f"{command.name} {word}" for words in command.completions.get("", ()) for word in words}
    # After an option of /new or /top, the next word goes to the same parser as the first, so skip these prefixes.
    prefixes = {start for start in prefixes if " " not in start or start.split()[0] not in ("new", "top")}
    return [f"/{start}" if start.endswith("_") else f"/{start} " for start in sorted(prefixes)]


def _message(
    start: str,
    harness: IntakeHarness,
    fill: Fill,
    *,
    chat: int = ADA,
    length: int = MAX_MESSAGE_CHARS,
    **extra_fields: Any,
) -> Raw:
    return harness.message(ADA, start + fill(length - len(start)), chat, **extra_fields)


def _button(start: str, harness: IntakeHarness, fill: Fill) -> Raw:
    data = (start + fill(MAX_CALLBACK_BYTES)).encode()[:MAX_CALLBACK_BYTES]
    return harness.callback(ADA, data.decode(errors="ignore"))


def _fixed_button(data: str, harness: IntakeHarness, _: Fill) -> Raw:
    return harness.callback(ADA, data)


def _edit(harness: IntakeHarness, fill: Fill) -> Raw:
    raw = _message("", harness, fill, edit_date=int(harness.now.timestamp()))
    return {"update_id": raw["update_id"], "edited_message": raw["message"]}


def _reply(harness: IntakeHarness, fill: Fill, *, length: int = MAX_MESSAGE_CHARS) -> Raw:
    bot = {"id": BOT_ID, "is_bot": True, "first_name": "codemojex"}
    board = harness.message(ADA, "board", FRUIT)["message"] | {"from": bot}
    return _message("", harness, fill, chat=FRUIT, length=length, reply_to_message=board)


def _caption(harness: IntakeHarness, fill: Fill) -> Raw:
    photo = {"file_id": "1", "file_unique_id": "1", "width": 1, "height": 1}
    raw = harness.message(ADA, "", photo=[photo], caption=fill(MAX_CAPTION_CHARS))
    del raw["message"]["text"]
    return raw


def _entities(harness: IntakeHarness, fill: Fill) -> Raw:
    raw = _message("/guess ", harness, fill)
    link = {"type": "text_link", "length": 1, "url": "https://example.org/"}
    raw["message"]["entities"] += [link | {"offset": 7 + n} for n in range(MAX_ENTITIES - 1)]
    return raw


def _inline_query(harness: IntakeHarness, fill: Fill) -> Raw:
    number = next(harness.numbers)
    query = {"id": str(number), "from": person(ADA), "query": fill(MAX_INLINE_QUERY_CHARS), "offset": ""}
    return {"update_id": number, "inline_query": query}


def _name(text: str, chat: int, harness: IntakeHarness, fill: Fill) -> Raw:
    sender = person(ADA) | {
        "first_name": fill(MAX_NAME_CHARS),
        "last_name": fill(MAX_NAME_CHARS),
        "language_code": fill(MAX_NAME_CHARS),
    }
    return harness.message(ADA, text, chat, **{"from": sender})


def _title(harness: IntakeHarness, fill: Fill) -> Raw:
    raw = harness.message(ADA, "/top", FRUIT)
    raw["message"]["chat"] = chat_of(FRUIT) | {"title": fill(MAX_TITLE_CHARS)}
    return raw


_MAX_GUESS_CHARS = 256  # longer text is not parsed as a guess, so this length can cost more than a longer one
_OTHER_ENTRIES = (
    Entry("text", partial(_message, "")),
    Entry("short text", partial(_message, "", length=_MAX_GUESS_CHARS)),
    Entry("a few words", partial(_message, "", length=60)),
    Entry("short /guess", partial(_message, "/guess ", length=_MAX_GUESS_CHARS)),
    Entry("text in a group", partial(_message, "", chat=FRUIT)),
    Entry("short text in a group", partial(_message, "", chat=FRUIT, length=_MAX_GUESS_CHARS)),
    Entry("reply in a group", _reply),
    Entry("short reply in a group", partial(_reply, length=_MAX_GUESS_CHARS)),
    Entry("a few words in a reply", partial(_reply, length=60)),
    Entry("anonymous text", partial(_message, "", chat=FRUIT, sender_chat=chat_of(FRUIT))),
    Entry("unknown command", partial(_message, "/")),
    Entry("misspelled command", partial(_message, "/nwe ")),
    Entry("pasted link", partial(_message, f"https://t.me/{BOT_NAME}?start=")),
    Entry("edited text", _edit),
    Entry("caption", _caption),
    Entry("entities", _entities),
    Entry("inline query", _inline_query),
    Entry("name in private", partial(_name, "/start", ADA)),
    Entry("name in a group", partial(_name, "/stats", FRUIT)),
    Entry("group title", _title),
)
