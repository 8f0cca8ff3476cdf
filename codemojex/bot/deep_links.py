"""Deep links: addresses that open the bot with a word for `/start`."""

from __future__ import annotations

import re

from telegram import Bot

from codemojex.play.rooms.members import ALPHABET, CODE_LENGTH

DAILY = "daily"

_ROOM = "r_"
_CHALLENGE = "c_"
_SENT = re.compile(r"c_[A-Za-z0-9]{1,12}")
_CODE = re.compile(r"r_([A-Za-z0-9]{1,12})")


def daily_link(bot: Bot) -> str:
    """Opens the puzzle of the day."""
    return _link(bot, DAILY)


def room_link(bot: Bot, code: str) -> str:
    """Opens the bot and joins the room with ``code``."""
    return _link(bot, f"{_ROOM}{code}")


def challenge_payload(code: str) -> str:
    """What `/start` is given to open the same code as a friend."""
    return f"{_CHALLENGE}{code}"


def challenge_link(bot: Bot, code: str) -> str:
    """Opens the same code as a friend."""
    return _link(bot, challenge_payload(code))


def bot_link(bot: Bot) -> str:
    """Opens the bot."""
    return f"https://t.me/{bot.username}"


def challenge_in(payload: str) -> str | None:
    """The code of a challenge in what `/start` was given; None for anything else."""
    return payload.removeprefix(_CHALLENGE) if _SENT.fullmatch(payload) else None


def has_code(payload: str) -> bool:
    """Return whether a ``/start`` payload claims to carry the code of a room or a challenge."""
    return payload.startswith((_ROOM, _CHALLENGE))


def group_link(bot: Bot) -> str:
    """Asks whoever opens it to which of their groups the bot is to be added."""
    return f"https://t.me/{bot.username}?startgroup=hello"


def code_in(payload: str) -> str | None:
    """The code of a room in what `/start` was given; None for anything else."""
    found = _CODE.fullmatch(payload)
    return None if found is None else found[1]


_PASTED = re.compile(
    r"(?:\b(?:t|telegram)\.me/\w+\?|\btg://resolve\?domain=\w+&)start=([\w-]{1,64})", re.ASCII
)
# What is letters of a keyboard alone, or digits alone, is a guess.
_TYPED = re.compile(
    rf"\s*(?=\w*[S-Z]|\w*[0-9][A-R]|\w*[A-R][0-9])([{ALPHABET}]{{{CODE_LENGTH}}})\s*",
    re.IGNORECASE | re.ASCII,
)


def pasted_payload(text: str) -> str | None:
    """The word for `/start` in a link to the bot that somebody pasted, among other words or alone."""
    found = _PASTED.search(text)
    return None if found is None else found[1]


def pasted_code(text: str) -> str | None:
    """The code of a room in words without a command: in an invitation's link, or standing alone."""
    payload, typed = pasted_payload(text), _TYPED.fullmatch(text)
    return code_in(payload) if payload is not None else None if typed is None else typed[1]


def _link(bot: Bot, payload: str) -> str:
    return f"https://t.me/{bot.username}?start={payload}"
