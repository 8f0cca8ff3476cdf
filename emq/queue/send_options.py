"""Where and when one job is enqueued, and the single resend after a lost reply."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from datetime import datetime
from typing import Any, TypeVar

from ..clock import now
from ..durations import Duration, optional_ms
from ..errors import EmqError, MalformedArgument, Uncertain
from ..ids import is_valid, mint
from ..results import DUPLICATE
from .jobs import Queue
from .settling import MIN_KEPT_ID_MS
from .validation import to_unix_ms

R = TypeVar("R")

RESEND_WITHIN_S = MIN_KEPT_ID_MS / 2_000
"""A later resend of a task with a single attempt might arrive after the job has run and its id has expired."""


@dataclass(frozen=True, slots=True)
class SendOptions:
    """Where and when a job is enqueued; see `emq.Task.using`."""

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
        if self.key is not None and (self.delay_ms, self.at_ms) != (None, None):
            raise MalformedArgument(
                "key cannot be used with delay or at; to delay a job with a key, use debounce"
            )

    @classmethod
    def parse(
        cls,
        delay: Duration | None,
        at: datetime | None,
        id: str | None,
        key: str | None,
        ttl: Duration | None,
        debounce: Duration | None,
        lane: str | None,
    ) -> SendOptions:
        """Convert the arguments of ``using``."""
        if not isinstance(at, datetime | None):
            raise MalformedArgument(f"at must be a datetime with a time zone, not {at!r:.60}")
        delay_ms, debounce_ms = optional_ms(delay, "delay"), optional_ms(debounce, "debounce")
        at_ms = None if at is None else to_unix_ms(at)
        return cls(id, delay_ms, at_ms, key, optional_ms(ttl, "ttl", allow_zero=False), debounce_ms, lane)

    @property
    def is_delayed(self) -> bool:
        """Whether the job waits for a time."""
        return self.at_ms is not None or bool(self.delay_ms)

    async def send_with_retry(self, queue: Queue, payload: str, attempts: int | None) -> tuple[str, bool]:
        """Like `send`, but if the reply is lost, resend once with the same id. ``attempts`` is the task's limit."""
        id, sent_at = self.id or mint("JOB"), now()
        try:
            return await self.send(queue, payload, id)
        except Uncertain as error:
            holder_id, duplicate = await resend(
                lambda: self.send(queue, payload, id), error, sent_at, attempts == 1
            )
        return holder_id, duplicate and holder_id != id  # it is no duplicate of its own first send

    async def send(self, queue: Queue, payload: str, id: str | None = None) -> tuple[str, bool]:
        """Enqueue a payload. Return the id of the job that will run, and whether that job already existed."""
        id = id or self.id or mint("JOB")
        target: Any = queue if self.lane is None else queue.lanes
        job = (id, payload) if self.lane is None else (self.lane, id, payload)
        try:
            if self.key is not None:
                verdict, id = await target.enqueue(
                    *job, key=self.key, ttl_ms=self.ttl_ms, debounce_ms=self.debounce_ms
                )
            elif self.at_ms is not None:
                verdict = await target.enqueue_at(*job, self.at_ms)
            elif self.delay_ms:
                verdict = await target.enqueue_in(*job, self.delay_ms)
            else:
                verdict = await target.enqueue(*job)
        except Uncertain as error:
            error.add_note(f"To retry without creating a second job, enqueue with .using(id={id!r}).")
            raise
        return id, verdict is DUPLICATE


async def resend(
    send: Callable[[], Awaitable[R]], first_error: Uncertain, sent_at: float, has_single_attempt: bool
) -> R:
    """Repeat an enqueue whose reply was lost. Raise ``first_error`` if that fails, or could run a job twice."""
    if has_single_attempt and now() - sent_at >= RESEND_WITHIN_S:
        raise first_error
    try:
        return await send()
    except EmqError as error:
        first_error.add_note(f"Resending failed: {error}")
        raise first_error from error
