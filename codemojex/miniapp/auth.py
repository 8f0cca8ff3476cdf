"""Authentication by initData, the launch data that Telegram signs with a key derived from the bot's token.

Anyone who has a player's initData can act as that player until it expires. It is therefore never stored or logged,
and the library's exceptions, which quote it, never leave this module.
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import datetime, timedelta

import init_data_py
from init_data_py.errors import InvalidInitDataError

from codemojex.miniapp.errors import ApiError
from codemojex.play.actions.types import Person

LIFETIME = timedelta(hours=48)
"""Telegram's clients reuse initData for up to a day, and the app may then stay open for another."""

CLOCK_SKEW = timedelta(minutes=10)
"""How far ``auth_date`` may lie in the future."""

MAX_BYTES = 8 * 1024
"""The ``Authorization`` header. Real ones are shorter than 4 KiB."""

_MAX_REMEMBERED = 10_000  # launches; verifying each request again took a twelfth of the bot's CPU time
_MAX_ID = 2**53 - 1  # Telegram's ids have at most 52 bits
_UNSTORABLE = re.compile("[\0\ud800-\udfff]")


@dataclass(frozen=True, slots=True)
class Launch:
    """The verified facts about one launch of the app.

    Attributes:
        start_param: from the link that opened the app; empty if there was none. Anyone can write such a link.
        reachable: the user allows the bot to message them.
        expires_at: when requests with this launch data stop being accepted.
    """

    person: Person
    start_param: str = field(repr=False)
    reachable: bool
    expires_at: datetime


class Authenticator:
    """Verifies ``Authorization: tma INIT_DATA`` headers for one bot.

    Args:
        clock: the game's clock.
    """

    def __init__(self, token: str, clock: Callable[[], datetime]) -> None:
        self._key = init_data_py.hash_token(token)
        self._clock = clock
        self._launches: dict[bytes, Launch] = {}  # by the digest of their initData

    def authenticate(self, header: str | None) -> Launch:
        """Return the launch that an ``Authorization`` header proves.

        Raises:
            ApiError: ``auth_missing``, ``auth_invalid``, ``auth_expired`` or ``headers_too_large``.
        """
        if header is not None and len(header) > MAX_BYTES:
            raise ApiError("headers_too_large", f"Authorization must be at most {MAX_BYTES} bytes")
        scheme, _, raw = (header or "").partition(" ")
        if scheme.lower() != "tma" or not raw.strip():
            raise ApiError("auth_missing", "send the header Authorization: tma INIT_DATA")
        launch = self._launch(raw.strip())
        if launch.expires_at < self._clock():
            raise ApiError("auth_expired")
        return launch

    def _launch(self, raw: str) -> Launch:
        """Verify launch data, except for its expiry. A client sends the same data with every request."""
        digest = hashlib.sha256(raw.encode(errors="surrogatepass")).digest()
        if digest not in self._launches:
            data = self._verified(raw)
            if data is None:
                raise ApiError("auth_invalid", "initData is malformed, or was not signed for this bot")
            if data.issued_at > self._clock() + CLOCK_SKEW:
                raise ApiError("auth_invalid", "auth_date is in the future; check the server's clock")
            if len(self._launches) >= _MAX_REMEMBERED:
                self._launches.clear()
            self._launches[digest] = _launch_of(data)
        return self._launches[digest]

    def _verified(self, raw: str) -> init_data_py.InitData | None:
        try:
            # The library checks the age first, and so would report forged data as merely expired.
            data = init_data_py.validate_by_hash(raw, self._key, token_hashed=True, expires_in=None)
        except (InvalidInitDataError, RecursionError, UnicodeError):
            return None
        # Fields are signed as lines, so a line break would let one field swallow the next.
        return None if any("\n" in key or "\n" in value for key, value in data.pairs) else data


def _launch_of(data: init_data_py.InitData) -> Launch:
    user = data.user
    if user is None or user.is_bot or not 0 < user.id <= _MAX_ID:
        raise ApiError("auth_invalid", "initData must name a user who is not a bot")
    reachable = user.allows_write_to_pm is True
    return Launch(_person(user), data.start_param or "", reachable, data.issued_at + LIFETIME)


def _person(user: init_data_py.User) -> Person:
    first_name = _text(user.first_name) or ""
    return Person(user.id, first_name, _text(user.last_name), _text(user.username), _text(user.language_code))


def _text(value: object) -> str | None:
    """Return an optional field as text that the database can store. Telegram sends an unset one as empty."""
    return _UNSTORABLE.sub("\ufffd", value) if isinstance(value, str) and value else None
