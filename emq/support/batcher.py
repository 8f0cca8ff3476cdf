"""Sends the requests of concurrent jobs together, because a round trip for each takes longer than a short job."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from contextvars import Context
from typing import Generic, TypeVar

from .background import start_task

Request = TypeVar("Request")
Answer = TypeVar("Answer")

MAX_IN_FLIGHT = 4
"""With only one, a request to a distant server would wait for up to two round trips."""


class Batcher(Generic[Request, Answer]):
    """Has a few batches in flight at a time. The requests that arrive while it has the most form the next.

    Args:
        send: returns an answer for each request of a batch. What it raises is raised for each of them.
    """

    def __init__(self, send: Callable[[list[Request]], Awaitable[Sequence[Answer]]]) -> None:
        self._send = send
        self._next: tuple[list[Request], asyncio.Task[Sequence[Answer]]] | None = None
        self._in_flight = asyncio.Semaphore(MAX_IN_FLIGHT)

    async def submit(self, request: Request) -> Answer:
        """Return the answer to a request. If the caller is cancelled, the request is still sent."""
        if self._next is None:
            requests: list[Request] = []
            self._next = requests, start_task(self._send_next(requests), context=Context())
        requests, sending = self._next
        index = len(requests)
        requests.append(request)
        return (await asyncio.shield(sending))[index]

    async def _send_next(self, requests: list[Request]) -> Sequence[Answer]:
        async with self._in_flight:
            self._next = None
            return await self._send(requests)
