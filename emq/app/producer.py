"""The producer through which an app reaches its server."""

from __future__ import annotations

import functools
from collections.abc import Callable
from typing import ClassVar

from ..sync import Producer
from ..sync.loop_thread import LoopThread


class AppProducer(Producer):
    """Uses a test server in place of its own while a framework's tests are running.

    It decides at each call, because an application may create its queues and handles before the tests begin.

    Attributes:
        find_test_url: returns the test server's URL during tests, and otherwise ``None``. `emq.django` replaces it.
        check_send: is given a task's name before a blocking send, and may raise. `emq.django` replaces it too.
    """

    find_test_url: ClassVar[Callable[[], str | None]] = lambda: None
    check_send: ClassVar[Callable[[str], None]] = lambda _: None

    def line(self) -> LoopThread:
        """Return the background thread that is connected to the server in use."""
        test_url = AppProducer.find_test_url()
        return super().line() if test_url is None else _test_producer(test_url).line()


@functools.cache
def _test_producer(url: str) -> Producer:
    return Producer(url)
