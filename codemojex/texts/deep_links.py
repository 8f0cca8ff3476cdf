"""Deep links: URLs that open the bot and pass a payload to ``/start``.

With ``app=True``, a link opens the bot's main Mini App instead, which receives the payload as ``start_param``.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import NamedTuple, Protocol

from codemojex.play.rooms.members import CODE_ALPHABET, CODE_LENGTH

RESUME_PAYLOAD = "play"
"""The ``/start`` payload that shows what the Mini App opens when its launch has no payload."""
GROUPS_PAYLOAD = "groups"
"""The ``/start`` payload that lists the contests that the player can leave. The Mini App links to it."""
ALERTS_PREFIX = "alerts_"
"""The start of the ``/start`` payload with which the operator chooses the chat for alerts."""

_SOLO = "new"
_DAILY = "daily"
_ROOM_PREFIX = "r_"
_CHALLENGE_PREFIX = "c_"
_GROUP_PREFIX = "g_"
_POST_PREFIX = "daily_g_"  # links with this prefix are in players' chats, so it must not change
# Marks a link that joins the group's contest. It cannot be mistaken for a token, which never starts with a letter.
_JOIN_MARKER = "join_"
_CHALLENGE_PAYLOAD = re.compile(r"c_[A-Za-z0-9]{1,12}")
_ROOM_PAYLOAD = re.compile(r"r_([A-Za-z0-9]{1,12})")
_GAME_PAYLOAD = re.compile(r"(game|rematch)_([1-9][0-9]{0,17})")
_FRIEND_TOKEN = re.compile(r"[A-Za-z0-9]{1,32}")


class NamedBot(Protocol):
    """The part of ``telegram.Bot`` that links need."""

    @property
    def username(self) -> str:
        """The bot's username, without the @."""


def daily_link(bot: NamedBot, friend_token: str | None = None, *, app: bool = False) -> str:
    """Return a link that starts the daily. With a ``friend_token``, it also offers to compare with its sender."""
    return _link(bot, daily_payload(friend_token), app)


def daily_payload(friend_token: str | None = None) -> str:
    """Return the payload of `daily_link`."""
    return _DAILY if friend_token is None else f"{_DAILY}_{friend_token}"


def parse_daily(payload: str) -> str | None:
    """Return the unverified friend token in a daily link's payload, or "" if it has none; None for other payloads."""
    prefix, _, token = payload.partition("_")
    return None if prefix != _DAILY else "" if payload.startswith(_POST_PREFIX) else token


def post_app_link(bot: NamedBot, group_token: str) -> str:
    """Return the link on a group's daily post, which opens the daily in the Mini App and joins the contest."""
    return _link(bot, f"{_POST_PREFIX}{_JOIN_MARKER}{group_token}", app=True)


class PostLink(NamedTuple):
    """The payload of a link on a group's daily post.

    Attributes:
        token: the unverified group token.
        joins: False for the link of 0.7.0 and earlier releases, which lists a player for one day.
    """

    token: str
    joins: bool


def parse_post_link(payload: str) -> PostLink | None:
    """Parse the payload of `post_app_link`; None for other payloads."""
    if not payload.startswith(_POST_PREFIX):
        return None
    rest = payload.removeprefix(_POST_PREFIX)
    return PostLink(rest.removeprefix(_JOIN_MARKER), rest.startswith(_JOIN_MARKER))


def room_link(bot: NamedBot, code: str, *, app: bool = False) -> str:
    """Return a link that joins the room with ``code``."""
    return _link(bot, room_payload(code), app)


def room_payload(code: str) -> str:
    """Return the ``/start`` payload that joins a room."""
    return f"{_ROOM_PREFIX}{code}"


def challenge_payload(code: str) -> str:
    """Return the ``/start`` payload that accepts a challenge."""
    return f"{_CHALLENGE_PREFIX}{code}"


def challenge_link(bot: NamedBot, code: str, *, app: bool = False) -> str:
    """Return a link that accepts a challenge."""
    return _link(bot, challenge_payload(code), app)


def bot_link(bot: NamedBot, *, app: bool = False) -> str:
    """Return a link that opens the bot."""
    return f"https://t.me/{bot.username}{'?startapp' if app else ''}"


def share_link(
    bot: NamedBot, challenge_code: str | None, friend_token: str | None, *, app: bool = False
) -> str:
    """Return the link under a shared result: to its challenge, to the daily, or else to the bot."""
    if challenge_code is not None:
        return challenge_link(bot, challenge_code, app=app)
    return bot_link(bot, app=app) if friend_token is None else daily_link(bot, friend_token, app=app)


def parse_challenge_code(payload: str) -> str | None:
    """Return the challenge code in a ``/start`` payload, if any."""
    return payload.removeprefix(_CHALLENGE_PREFIX) if _CHALLENGE_PAYLOAD.fullmatch(payload) else None


def has_code(payload: str) -> bool:
    """Return whether a ``/start`` payload has the prefix of a room code or a challenge code."""
    return payload.startswith((_ROOM_PREFIX, _CHALLENGE_PREFIX))


def group_link(bot: NamedBot) -> str:
    """Return a link that adds the bot to a group of the user's choice."""
    return f"https://t.me/{bot.username}?startgroup=hello"


def parse_group_token(payload: str) -> str | None:
    """Return the unverified token in the ``start_param`` of a link to a group's game, if any."""
    return payload.removeprefix(_GROUP_PREFIX) if payload.startswith(_GROUP_PREFIX) else None


def parse_room_code(payload: str) -> str | None:
    """Return the room code in a ``/start`` payload, if any."""
    match = _ROOM_PAYLOAD.fullmatch(payload)
    return None if match is None else match[1]


def game_payload(game_id: int) -> str:
    """Return the payload that opens a game in the Mini App."""
    return f"game_{game_id}"


@dataclass(frozen=True, slots=True)
class AppTarget:
    """What a payload asks the Mini App to open. ``code`` is an unverified code, friend token or game id."""

    kind: str
    code: str | None = None


def parse_app_target(payload: str) -> AppTarget | None:
    """Return the target of any payload except a group's; None if it is not valid."""
    if payload == _SOLO:
        return AppTarget("solo")
    if (match := _GAME_PAYLOAD.fullmatch(payload)) is not None:
        return AppTarget(match[1], match[2])
    if (code := parse_challenge_code(payload)) is not None:
        return AppTarget("challenge", code)
    if (code := parse_room_code(payload)) is not None:
        return AppTarget("room", code)
    if (token := parse_daily(payload)) is not None:  # a link with a damaged token still opens the daily
        return AppTarget("daily", token if _FRIEND_TOKEN.fullmatch(token) else None)
    return None


_PASTED_LINK = re.compile(
    r"(?:\b(?:t|telegram)\.me/\w+\?|\btg://resolve\?domain=\w+&)start(?:app)?=([\w-]{1,64})", re.ASCII
)
# A typed room code must contain a letter from S to Z, or both letters and digits. Text that consists only of the
# keyboard's letters (A to R), or only of digits, is treated as a guess.
_TYPED_CODE = re.compile(
    rf"\s*(?=\w*[S-Z]|\w*[0-9][A-R]|\w*[A-R][0-9])([{CODE_ALPHABET}]{{{CODE_LENGTH}}})\s*",
    re.IGNORECASE | re.ASCII,
)
# Among other characters, a code must have both a letter and a digit, so that it cannot be an ordinary word.
_MIXED_CODE = re.compile(rf"(?=.*[0-9])(?=.*[A-Z])[{CODE_ALPHABET}]{{{CODE_LENGTH}}}", re.IGNORECASE)
_WORD = re.compile(r"[A-Za-z0-9]+")
_RUN_OF_CAPITALS = re.compile(r"\b[A-Z0-9]{2,6}(?:[\s-][A-Z0-9]{2,4}){0,2}\b")


def pasted_payload(text: str) -> str | None:
    """Return the payload of a link to the bot or its Mini App anywhere in ``text``."""
    match = _PASTED_LINK.search(text)
    return None if match is None else match[1]


def pasted_code(text: str) -> str | None:
    """Return the room code in a message, if any. It may be in a link or a sentence, or be split as in "E8H KU3"."""
    if (payload := pasted_payload(text)) is not None:
        return parse_room_code(payload)
    if (match := _TYPED_CODE.fullmatch(text)) is not None:
        return match[1]
    words: list[str] = _WORD.findall(text)
    # A single character is not part of a split code: it numbers or spells a guess, as in "2. abcde".
    if all(len(word) > 1 for word in words):
        words.append("".join(words))
    mixed_codes = (word for word in words if len(word) == CODE_LENGTH and _MIXED_CODE.fullmatch(word))
    return next(mixed_codes, None) or _code_in_capitals(text)


def _code_in_capitals(text: str) -> str | None:
    """Return a code whose capitals set it apart from a sentence, as in "code: VNS TB6" or "Join VNSTBK!"."""
    pattern = _MIXED_CODE if text.isupper() else _TYPED_CODE
    codes = ("".join(_WORD.findall(run)) for run in _RUN_OF_CAPITALS.findall(text))
    return next((code for code in codes if len(code) == CODE_LENGTH and pattern.fullmatch(code)), None)


def _link(bot: NamedBot, payload: str, app: bool) -> str:
    return f"https://t.me/{bot.username}?{'startapp' if app else 'start'}={payload}"
