"""`Burst`: the calls that a buffer sends together, and what is known about each of them."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from typing import Any

from ...errors import EmqError, HandshakeRefused, NotSent, Uncertain, reason_of
from ...queue.connector import Connector
from ...queue.ordering import ordered_parts, superseded_ids
from ...queue.outgoing import RESEND_WITHIN_S, Batch, batch_refusal, send_batch
from ...queue.resending import send_until_landed
from ...results import DUPLICATE, Refused, Verdict
from ...support.clock import now
from ..call import Call, as_batch


class Burst:
    """Prepared calls that are sent, and resent, until each has landed.

    Args:
        calls: the calls, in the order in which they were added.
        connect: returns the connector. It is called for each attempt, so that the first connection is retried too.

    Attributes:
        refusals: the server's latest refusal of each call that has not landed since, by the call's id.
    """

    def __init__(self, calls: Sequence[Call[Any]], connect: Callable[[], Awaitable[Connector]]) -> None:
        self.refusals: dict[str, Refused] = {}
        self._calls = calls
        self._connect = connect
        self._landed_ids: set[str] = set()
        self._superseded_ids: set[str] = set()
        self._uncertain_since: dict[str, float] = {}

    @property
    def remaining_calls(self) -> list[Call[Any]]:
        """The calls that must still be sent, in order."""
        finished_ids = self._landed_ids | self._superseded_ids
        return [call for call in self._calls if call.id not in finished_ids]

    @property
    def uncertain_ids(self) -> frozenset[str]:
        """The ids of the remaining calls that may be on the server all the same."""
        return frozenset(self._uncertain_since.keys() - self._landed_ids - self._superseded_ids)

    async def land(self, within_s: float | None) -> None:
        """Return once every call is on the server.

        Raises:
            NotSent, Uncertain: ``within_s`` seconds have passed.
            ServerRefused: the server refused a call, or the connection, permanently.
            EmqError: it is too late to resend a call that has a single attempt.
        """
        verdicts = await send_until_landed(self, self._calls, within_s=within_s)
        if Refused in map(type, verdicts):
            index = [*map(type, verdicts)].index(Refused)
            raise batch_refusal([self._calls[index].id], [verdicts[index]])

    async def enqueue_many(self, calls: Sequence[Call[Any]], /) -> list[Verdict]:
        """Make one attempt to send these calls, for `send_until_landed`, and return a verdict for each."""
        if not (superseded := self._superseded_ids.copy()):
            return await self._attempt(calls)

        def for_all_calls(verdicts: Sequence[Any]) -> list[Any]:
            answers = iter(verdicts)
            return [DUPLICATE if call.id in superseded else next(answers) for call in calls]

        try:
            return for_all_calls(await self._attempt([call for call in calls if call.id not in superseded]))
        except Uncertain as error:
            raise Uncertain(error.cause, verdicts=for_all_calls(error.verdicts)) from error

    async def _attempt(self, calls: Sequence[Call[Any]]) -> list[Verdict]:
        """Send the calls part by part, and stop after a part that has not landed, so that no call overtakes it."""
        batch, verdicts = as_batch(calls), list[Verdict]()
        for part in ordered_parts(batch) if calls else ():
            try:
                answers = await self._send(calls[part], Batch._make(column[part] for column in batch))
            except (NotSent, Uncertain) as error:
                if isinstance(error, HandshakeRefused) and not Refused(error.code).transient:
                    answers = [Refused(error.code, error.message)] * len(calls[part])
                    self._record(batch.ids[part], answers)
                elif isinstance(error, NotSent) and not verdicts:
                    raise
                else:
                    unknown = [None] * (len(calls) - len(verdicts))
                    raise Uncertain(cause_text(error), verdicts=[*verdicts, *unknown]) from error
            verdicts += answers
            if Refused in map(type, answers):
                refusals = [answer for answer in answers if isinstance(answer, Refused)]
                # The calls that were held back share the fate of the refused ones: a resend, or the burst's end.
                blocker = min(refusals, key=lambda refusal: refusal.transient)
                return verdicts + [blocker] * (len(calls) - len(verdicts))
        return verdicts

    async def _send(self, calls: Sequence[Call[Any]], batch: Batch) -> Sequence[Verdict]:
        conn = await self._connect()
        await conn.link.require_no_eviction()
        self._require_safe_resend(calls)
        sent_at = now()
        try:
            verdicts, _ = await send_batch(conn, batch)
        except NotSent:
            raise
        except (Exception, asyncio.CancelledError):
            self._note_uncertain(batch.ids, sent_at)
            self._superseded_ids |= superseded_ids(batch)
            raise
        self._record(batch.ids, verdicts)
        if self.refusals:
            # A large flow is sent in steps, so some of a refused flow's jobs may be on the server.
            flow_ids = [id for id, children in zip(batch.ids, batch.children, strict=True) if children]
            self._note_uncertain(flow_ids, sent_at)
            self._superseded_ids |= superseded_ids(batch)
        return verdicts

    def _require_safe_resend(self, calls: Sequence[Call[Any]]) -> None:
        for call in calls if self._uncertain_since else ():
            sent_at = self._uncertain_since.get(call.id)
            if sent_at is not None and now() - sent_at >= RESEND_WITHIN_S and call.has_single_attempt():
                raise EmqError(
                    f"job {call.id} has a single attempt and may have been enqueued {RESEND_WITHIN_S:g} s ago, "
                    "so a resend could run it twice"
                )

    def _note_uncertain(self, ids: Sequence[str], sent_at: float) -> None:
        self._uncertain_since = dict.fromkeys(ids, sent_at) | self._uncertain_since

    def _record(self, ids: Sequence[str], verdicts: Sequence[Verdict]) -> None:
        if not self.refusals and Refused not in map(type, verdicts):
            self._landed_ids.update(ids)
            return
        for id, verdict in zip(ids, verdicts, strict=True):
            if isinstance(verdict, Refused):
                self.refusals[id] = verdict
            else:
                self.refusals.pop(id, None)
                self._landed_ids.add(id)


def cause_text(error: BaseException) -> str:
    """Return an error's message, without the count of known outcomes and the advice that `Uncertain` adds."""
    return error.cause if isinstance(error, Uncertain) else reason_of(error)
