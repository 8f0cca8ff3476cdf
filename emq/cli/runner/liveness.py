"""The endpoint of ``--liveness``."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from http import HTTPStatus

from ...http import server
from ...http.budget import PLAIN_TEXT_HEADERS, Budget, Refusal

MAX_CONNECTIONS = 16

log: logging.Logger = logging.getLogger("emq.worker")


@contextlib.contextmanager
def serving_liveness(address: tuple[str, int] | None, problem: Callable[[], str | None]) -> Iterator[None]:
    """Answer ``/live`` for the duration of the block: with 200, or with 503 if ``problem`` returns a reason.

    The server has its own thread, so that it answers while a handler blocks the worker's event loop.

    Raises:
        MalformedArgument: the address is unavailable.
    """
    if address is None:
        yield
        return
    bound_port, finished = Future[int](), Future[None]()

    async def handle(exchange: server.Exchange) -> None:
        if exchange.url.path != "/live":
            raise Refusal(HTTPStatus.NOT_FOUND, "the liveness endpoint is /live")
        if (reason := problem()) is not None:
            raise Refusal(HTTPStatus.SERVICE_UNAVAILABLE, f"the worker is stuck: {reason}")
        await exchange.send(HTTPStatus.OK, b"ok\n", PLAIN_TEXT_HEADERS)

    async def serve() -> None:
        try:
            async with server.serving(handle, *address, Budget(MAX_CONNECTIONS), {}) as port:
                bound_port.set_result(port)
                await asyncio.wrap_future(finished)
        except Exception as error:
            bound_port.set_exception(error)

    thread = threading.Thread(target=lambda: asyncio.run(serve()), name="emq-liveness", daemon=True)
    thread.start()
    log.info(
        "serving /live on port %d", bound_port.result(), extra={"event_key": "emq.work.liveness_listening"}
    )
    try:
        yield
    finally:
        finished.set_result(None)
        thread.join()
