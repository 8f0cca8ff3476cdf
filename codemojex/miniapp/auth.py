"""Authentication by initData, the launch data that Telegram signs with a key derived from the bot's token.

Anyone who has a player's initData can act as that player until it expires. It is therefore never stored or logged,
and no exception quotes it.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from typing import Any

from codemojex.miniapp.errors import ApiError
from codemojex.miniapp.init_data import secret_key, verified_fields
from codemojex.play.actions.types import Person

INIT_DATA_LIFETIME = timedelta(hours=48)
"""How long initData is accepted. Telegram's clients reuse it for up to a day, and the app may stay open for another."""

MAX_CLOCK_SKEW = timedelta(minutes=10)
"""How far ``auth_date`` may lie in the future."""

MAX_BYTES = 8 * 1024
"""The maximum size of the ``Authorization`` header. Real headers are shorter than 4 KiB."""

CHECK_AUTHORIZATION = "tma check"
"""The header with which the `mini app` check tests a proxy. It is refused like any invalid one, but is not counted."""

_MAX_CACHED_LAUNCHES = 10_000  # without the cache, verification took a twelfth of the bot's CPU time
_MAX_ID = 2**53 - 1  # Telegram's ids have at most 52 bits
_UNIX_TIME = re.compile("[0-9]{1,11}")
_UNSTORABLE_CHARS = re.compile("[\0\ud800-\udfff]")


class LaunchFromFuture(ApiError):
    """Telegram signed the launch data at a time that this server has not reached, so the server's clock is slow."""

    def __init__(self, person_id: int) -> None:
        super().__init__("auth_invalid", "auth_date is in the future; check the server's clock")
        self.person_id = person_id


@dataclass(frozen=True, slots=True)
class Launch:
    """The verified facts about one launch of the app.

    Attributes:
        start_param: the parameter of the link that opened the app, or empty. It is untrusted: anyone can write a link.
        reachable: the user allows the bot to message them.
        expires_at: when requests with this launch data stop being accepted.
        chat_instance: identifies the chat in which a link opened the app; None for other launches.
        digest: a hash of the launch data, which tells this launch from others and cannot be used to authenticate.
    """

    person: Person
    start_param: str = field(repr=False)
    reachable: bool
    expires_at: datetime
    chat_instance: str | None = field(default=None, repr=False)
    digest: str = field(default="", repr=False)


class Authenticator:
    """Verifies ``Authorization: tma INIT_DATA`` headers for one bot.

    Args:
        clock: the game's clock.
        confirm_time: receives each verified ``auth_date``, as evidence that a jump in the system clock was correct.
    """

    def __init__(
        self,
        token: str,
        clock: Callable[[], datetime],
        confirm_time: Callable[[datetime], None] = lambda _: None,
    ) -> None:
        self._key = secret_key(token)
        self._clock = clock
        self._confirm_time = confirm_time
        self._launches: dict[str, Launch] = {}  # keyed by `Launch.digest`

    def authenticate(self, header: str | None) -> Launch:
        """Verify an ``Authorization`` header and return its launch data.

        Raises:
            ApiError: ``auth_missing``, ``auth_invalid``, ``auth_expired`` or ``headers_too_large``.
        """
        if header is not None and len(header) > MAX_BYTES:
            raise ApiError("headers_too_large", f"Authorization must be at most {MAX_BYTES} bytes")
        scheme, _, raw = (header or "").partition(" ")
        if scheme.lower() != "tma" or not raw.strip():
            raise ApiError("auth_missing", "send the header Authorization: tma INIT_DATA")
        launch = self._verify_launch(raw.strip())
        if launch.expires_at < self._clock():
            raise ApiError("auth_expired")
        return launch

    def _verify_launch(self, raw: str) -> Launch:
        """Verify launch data, except for its expiry. The result is cached, because every request repeats the data."""
        digest = hashlib.sha256(raw.encode(errors="surrogatepass")).hexdigest()
        if digest not in self._launches:
            fields = verified_fields(raw, self._key)
            if fields is None:
                raise ApiError("auth_invalid", "initData is malformed, or was not signed for this bot")
            issued_at = _parse_auth_date(fields.get("auth_date", ""))
            self._confirm_time(issued_at)
            launch = _parse_launch(fields, issued_at, digest)
            if issued_at > self._clock() + MAX_CLOCK_SKEW:
                raise LaunchFromFuture(launch.person.id)
            if len(self._launches) >= _MAX_CACHED_LAUNCHES:
                self._launches.clear()
            self._launches[digest] = launch
        return self._launches[digest]


def _parse_launch(fields: Mapping[str, str], issued_at: datetime, digest: str) -> Launch:
    user = _parse_json_object(fields.get("user", ""))
    id, first_name = user.get("id"), user.get("first_name")
    if type(id) is not int or not 0 < id <= _MAX_ID or not isinstance(first_name, str) or user.get("is_bot"):
        raise ApiError("auth_invalid", "initData must name a user who is not a bot")
    optional_fields = (_storable_text(user.get(name)) for name in ("last_name", "username", "language_code"))
    person = Person(id, _storable_text(first_name) or "", *optional_fields)
    is_reachable = user.get("allows_write_to_pm") is True
    return Launch(
        person,
        fields.get("start_param", ""),
        is_reachable,
        issued_at + INIT_DATA_LIFETIME,
        fields.get("chat_instance"),
        digest,
    )


def _parse_auth_date(text: str) -> datetime:
    if not _UNIX_TIME.fullmatch(text):
        raise ApiError("auth_invalid", "auth_date must be a Unix time")
    return datetime.fromtimestamp(int(text), UTC)


def _parse_json_object(text: str) -> dict[str, Any]:
    """Parse ``text`` as a JSON object. Return an empty dict if it is not one."""
    with contextlib.suppress(ValueError, RecursionError):
        if isinstance(value := json.loads(text), dict):
            return value
    return {}


def _storable_text(value: object) -> str | None:
    """Return an optional field as text that the database can store. Telegram sends an unset field as ""."""
    return _UNSTORABLE_CHARS.sub("\ufffd", value) if isinstance(value, str) and value else None
