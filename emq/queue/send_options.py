"""Where and when one job is enqueued."""

from __future__ import annotations

import contextlib
import hashlib
from dataclasses import dataclass
from datetime import datetime
from functools import cached_property
from typing import TYPE_CHECKING, TypeAlias

from ..durations import Duration, optional_ms, remaining
from ..errors import MalformedArgument
from ..ids import is_valid
from ..limits import KEY_CHARS
from ..support.digits import short_repr
from .validation import encode_payload, require_keys, to_unix_ms

if TYPE_CHECKING:
    from uuid import UUID

Key: TypeAlias = "str | int | UUID"
"""A task's deduplication key. An integer or a UUID means its text."""


@dataclass(frozen=True)
class SendOptions:
    """Where and when a job is enqueued; see `emq.AppTask.using`. ``key`` has the form that the server stores."""

    id: str | None = None
    delay_ms: int | None = None
    at_ms: int | None = None
    key: str | None = None
    ttl_ms: int | None = None
    debounce_ms: int | None = None
    lane: str | None = None

    def __post_init__(self) -> None:
        if self.id is not None and not is_valid(self.id, "JOB"):
            raise MalformedArgument(
                f"id must be the id of a prepared call, or one from emq.mint('JOB'), not {self.id!r:.60}; "
                "for a name of your own, use key"
            )
        if self.lane is not None and not is_valid(self.lane):
            raise MalformedArgument(
                f"lane must be a group such as emq.group('USR', 7), not {self.lane!r:.60}"
            )
        if self.delay_ms is not None and self.at_ms is not None:
            raise MalformedArgument("delay and at cannot be used together")
        if self.key is None and (self.ttl_ms, self.debounce_ms) != (None, None):
            raise MalformedArgument("ttl and debounce need a key")
        if self.debounce_ms is not None and (self.delay_ms, self.at_ms) != (None, None):
            raise MalformedArgument(
                "debounce cannot be used with delay or at, because it is a delay that each call starts again; "
                "omit debounce to keep the first call's time"
            )

    @classmethod
    def parse(
        cls,
        task: str,
        delay: Duration | None,
        at: datetime | None,
        id: str | None,
        key: Key | None,
        ttl: Duration | None,
        debounce: Duration | None,
        lane: str | None,
    ) -> SendOptions:
        """Convert the arguments that were passed to ``using`` on the task with this name."""
        if not isinstance(at, datetime | None):
            raise MalformedArgument(f"at must be a datetime with a time zone, not {at!r:.60}")
        delay_ms = optional_ms(remaining(delay), "delay")
        debounce_ms = optional_ms(remaining(debounce), "debounce")
        at_ms = None if at is None else to_unix_ms(at)
        ttl_ms = optional_ms(ttl, "ttl", allow_zero=False)
        if key is not None:
            require_keys([key := _as_text(key)], ttl_ms, debounce_ms)
            key = _key_of_task(task, key)
        return cls(id, delay_ms, at_ms, key, ttl_ms, debounce_ms, lane)

    @property
    def is_delayed(self) -> bool:
        """Whether the job is scheduled for a given time or after a delay."""
        return self.at_ms is not None or bool(self.delay_ms)

    @cached_property
    def is_plain(self) -> bool:
        """Whether the job has no delay, key or lane."""
        return not self.is_delayed and self.key is None and self.lane is None


def _as_text(key: object) -> str:
    if isinstance(key, str):
        return key
    if isinstance(key, int) and not isinstance(key, bool):
        with contextlib.suppress(ValueError):  # Python refuses to convert thousands of digits
            return str(int(key))  # a member of an enum stands for its value
    from uuid import UUID  # deferred, because the module is slow to import

    if isinstance(key, UUID):
        return str(key)
    raise MalformedArgument(f"a key must be a non-empty string, an integer or a UUID, not {short_repr(key)}")


def _key_of_task(task: str, key: str) -> str:
    """Return the form in which the server stores a task's key. It differs for any two pairs of a task and a key."""
    # The escaped name has no colon, so the first colon after it marks the start of the key.
    stored = "task:" + task.replace("%", "%25").replace(":", "%3A") + ":" + key
    encoded = encode_payload(stored)
    # The prefix must not count toward the limit, which every worker applies when it sends the rows of an outbox.
    return stored if len(stored) <= KEY_CHARS else f"task-sha256:{hashlib.sha256(encoded).hexdigest()}"
