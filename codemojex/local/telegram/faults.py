"""Fault injection for tests: errors, lost responses, delays and hanging requests."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from enum import StrEnum
from typing import Any

from codemojex.local.telegram.refusals import (
    Refusal,
    chat_migrated_error,
    default_description,
    too_many_requests,
)


class FaultKind(StrEnum):
    REFUSE = "refuse"
    """Respond with an error without carrying out the request."""
    LOSE = "lose"
    """Carry out the request, then close the connection without a response."""
    DROP = "drop"
    """Close the connection without carrying out the request."""
    HANG = "hang"
    """Leave the request unanswered until it is released, the client gives up or the server stops."""
    INTERCEPT = "intercept"
    """Respond with an arbitrary body, as a proxy might, without carrying out the request."""
    DELAY = "delay"
    """Wait, then handle the request normally."""
    HOLD = "hold"
    """Wait, then carry out the request even if the client has disconnected."""
    FAIL_AFTER = "fail_after"
    """Carry out the request, then respond with an error."""


@dataclass(slots=True)
class Fault:
    """A fault to apply to the next ``times`` matching requests.

    A ``method`` of None matches every method, and a ``chat_id`` of None matches every chat.
    """

    kind: FaultKind
    method: str | None = None
    chat_id: int | None = None
    times: int = 1
    status: int = 500
    description: str | None = None
    retry_after_s: int | None = None
    migrate_to_chat_id: int | None = None
    seconds: float = 0.0
    body: str = ""
    hits: int = field(default=0, init=False)

    def refusal(self) -> Refusal:
        """Return the error that this fault responds with."""
        if self.migrate_to_chat_id is not None:
            refusal = chat_migrated_error(self.migrate_to_chat_id)
        elif self.status == 429:
            refusal = too_many_requests(1 if self.retry_after_s is None else self.retry_after_s)
        else:
            refusal = Refusal(self.status, default_description(self.status))
        return Refusal(refusal.status, self.description or refusal.description, refusal.parameters)

    def matches(self, method: str, chat_id: Any) -> bool:
        if self.method is not None and self.method.lower() != method.lower():
            return False
        return self.chat_id is None or str(self.chat_id) == str(chat_id)


class Faults:
    """The pending faults, in the order they were added."""

    def __init__(self, faults: Iterable[Fault] = ()) -> None:
        self._faults = list(faults)

    def add(self, fault: Fault) -> Fault:
        self._faults.append(fault)
        return fault

    def heal(self) -> None:
        """Remove all pending faults."""
        self._faults.clear()

    def unfired(self) -> list[str]:
        """Describe each pending fault that no request has matched."""
        lines = []
        for fault in self._faults:
            if not fault.hits:
                line = f"no {fault.method or 'Bot API'} request"
                if fault.chat_id is not None:
                    line += f" for chat {fault.chat_id}"
                if fault.chat_id in range(400, 600):
                    line += f"; if that is an HTTP status, pass status={fault.chat_id}"
                lines.append(line)
        return lines

    def next(self, method: str, chat_id: Any) -> Fault | None:
        """Return the first fault that matches this request, if any, and count one use of it."""
        if not self._faults:
            return None
        for fault in self._faults:
            if fault.matches(method, chat_id):
                fault.hits += 1
                if fault.hits >= fault.times:
                    self._faults.remove(fault)
                return fault
        return None


class FaultInjector:
    """The fault injection methods of `LocalTelegram`."""

    faults: Faults

    def fail_next(
        self,
        method: str | None = None,
        chat_id: int | None = None,
        status: int = 429,
        *,
        retry_after: int | None = None,
        description: str | None = None,
        migrate_to_chat_id: int | None = None,
        times: int = 1,
    ) -> Fault:
        """Answer the next ``times`` matching requests with an error, without carrying them out."""
        return self.faults.add(
            Fault(
                FaultKind.REFUSE,
                method,
                chat_id,
                times,
                status,
                description,
                retry_after,
                migrate_to_chat_id,
            )
        )

    def lose_answer(self, method: str | None = None, chat_id: int | None = None, times: int = 1) -> Fault:
        """Carry out the next matching requests, but close the connection without a response."""
        return self.faults.add(Fault(FaultKind.LOSE, method, chat_id, times))

    def fail_after_delivery(
        self, method: str | None = None, chat_id: int | None = None, status: int = 504, *, times: int = 1
    ) -> Fault:
        """Carry out the next matching requests, then answer with ``status``, as a gateway that timed out does."""
        return self.faults.add(Fault(FaultKind.FAIL_AFTER, method, chat_id, times, status))

    def hold(
        self, seconds: float, method: str | None = None, chat_id: int | None = None, times: int = 1
    ) -> Fault:
        """Delay the next matching requests by ``seconds``, then carry them out even if the client has timed out."""
        return self.faults.add(Fault(FaultKind.HOLD, method, chat_id, times, seconds=seconds))

    def drop_next(self, method: str | None = None, chat_id: int | None = None, times: int = 1) -> Fault:
        """Close the connection of the next matching requests without carrying them out."""
        return self.faults.add(Fault(FaultKind.DROP, method, chat_id, times))

    def hang(self, method: str = "getUpdates", chat_id: int | None = None, times: int = 1) -> Fault:
        """Leave the next matching requests unanswered until ``release()`` is called."""
        return self.faults.add(Fault(FaultKind.HANG, method, chat_id, times))

    def intercept(
        self,
        body: str,
        method: str | None = None,
        chat_id: int | None = None,
        *,
        status: int = 200,
        times: int = 1,
    ) -> Fault:
        """Answer the next matching requests with ``body``, as a proxy might, without carrying them out."""
        return self.faults.add(Fault(FaultKind.INTERCEPT, method, chat_id, times, status=status, body=body))

    def delay(
        self, seconds: float, method: str | None = None, chat_id: int | None = None, times: int = 1
    ) -> Fault:
        """Delay the next matching requests by ``seconds``, then handle them normally."""
        return self.faults.add(Fault(FaultKind.DELAY, method, chat_id, times, seconds=seconds))
