"""`send_until_landed`: resends a batch until each of its items has a final verdict."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Iterable, Sequence
from typing import Generic, Protocol, TypeVar, cast

from ..backoff import Outage
from ..durations import Duration, as_seconds
from ..errors import Closed, NotSent, ServerRefused, Uncertain, reason_of
from ..results import Refused, Verdict

log: logging.Logger = logging.getLogger("emq.sending")

Item = TypeVar("Item")
ItemContra = TypeVar("ItemContra", contravariant=True)


class Enqueues(Protocol[ItemContra]):
    """Anything with ``enqueue_many``: a queue, its lanes or its flows."""

    async def enqueue_many(self, items: Sequence[ItemContra], /) -> list[Verdict]: ...


async def send_until_landed(
    queue: Enqueues[Item], items: Iterable[Item], *, within_s: Duration | None = None
) -> list[Verdict]:
    """Enqueue a batch, and retry its unresolved items until each has a final verdict.

    An item is retried while its outcome is unknown, and while the server is unreachable, full, loading or failing
    over. The delay between retries increases up to 2 seconds. It is safe to cancel the call and send the same items
    later.

    Args:
        queue: a queue, if the items are (JOB id, payload) pairs, or a queue's lanes, if they are (group, JOB id,
            payload) triples.
        items: the items to pass to ``enqueue_many``. Do not modify them until this function returns.
        within_s: the number of seconds after which to give up. By default, there is no time limit.

    Returns:
        A verdict per item, in input order: ``ENQUEUED``, ``DUPLICATE`` (also a success) or a permanent ``Refused``.

    Raises:
        EmptyPipeline, MalformedArgument: as for ``enqueue_many``; nothing was sent.
        Closed: the connector was closed.
        NotSent: the time limit expired, and nothing was sent.
        Uncertain: the time limit expired. ``.verdicts`` contains ``None`` for an unknown outcome, and a ``transient``
            ``Refused`` for an item that the server rejected.
    """
    within_s = as_seconds(within_s)
    burst = _RetriedBatch(queue, list(items))
    outage = Outage(f"a burst of {len(burst.items)} jobs", log)
    try:
        async with asyncio.timeout(within_s):
            while not await burst.send():
                pause_s = outage.failed("sending", burst.last_error)
                await asyncio.sleep(pause_s)
    except TimeoutError:
        raise burst.timeout_error(f"after {within_s:g} s") from burst.last_error
    outage.succeeded("sending")
    return cast("list[Verdict]", burst.verdicts)


class _RetriedBatch(Generic[Item]):
    """A batch that is being retried: its items and their latest verdicts."""

    def __init__(self, queue: Enqueues[Item], items: Sequence[Item]) -> None:
        self.items = items
        self.verdicts: list[Verdict | None] = [None] * len(items)
        self.last_error: Exception = NotSent("no server has answered")
        self._queue = queue
        self._was_sent = False

    async def send(self) -> bool:
        """Send the unresolved items. Return whether all are resolved; if not, ``last_error`` says why."""
        indexes = self._unresolved_indexes()
        known_verdicts = [self.verdicts[index] for index in indexes]
        was_sent, self._was_sent = self._was_sent, True
        # Mark the outcomes as unknown first, so that they stay unknown if the call is cancelled.
        self._record(indexes, [None] * len(indexes))
        try:
            answers: Sequence[Verdict | None] = await self._queue.enqueue_many(
                [self.items[index] for index in indexes]
            )
        except Closed:
            raise
        except NotSent as error:
            answers, self._was_sent, self.last_error = known_verdicts, was_sent, error
        except Uncertain as error:
            answers, self.last_error = error.verdicts, error
        else:
            for answer in answers:
                if isinstance(answer, Refused) and answer.transient:
                    self.last_error = ServerRefused(answer.code, answer.message)
        self._record(indexes, answers)
        return not self._unresolved_indexes()

    def timeout_error(self, when: str) -> NotSent | Uncertain:
        """Return the error to raise when the time limit has expired."""
        reason = reason_of(self.last_error)
        if not self._was_sent:
            return NotSent(f"{when}, nothing has been sent: {reason}; send the same items again")
        cause = (
            f"{when}, {len(self._unresolved_indexes())} of {len(self.items)} items are unconfirmed: {reason}"
        )
        return Uncertain(cause, verdicts=self.verdicts)

    def _unresolved_indexes(self) -> list[int]:
        return [
            index
            for index, verdict in enumerate(self.verdicts)
            if verdict is None or (isinstance(verdict, Refused) and verdict.transient)
        ]

    def _record(self, indexes: Sequence[int], answers: Sequence[Verdict | None]) -> None:
        for index, answer in zip(indexes, answers, strict=True):
            self.verdicts[index] = answer
