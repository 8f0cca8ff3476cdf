"""`AppContext`: what an app shares with its tasks, their handles and its workers."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import cached_property
from typing import Protocol

from .. import sync
from ..errors import EmqError
from ..keys import require_queue_name
from ..redirection import application_url
from ..support.stamps import with_stamp
from .carry import Carrier


class _Task(Protocol):
    queue_name: str


class _AppProducer(sync.Producer):
    _is_of_application = True


class AppContext:
    """An app's connection, and the queues that it has used or named.

    Args:
        url: the URL that the app was given, if any.
        tasks: the app's tasks, which it adds to later.

    Attributes:
        stamp: names the app's project in its payloads; see `emq.support.stamps`.
        carrier: the context variables that the app's calls carry.
        with_stamp: adds a stamp to a call's payload, after the values of any such variables.
        chosen_names: the queues that ``using(queue=...)`` has chosen.
    """

    def __init__(self, url: str | None, stamp: str, tasks: Mapping[str, _Task], carrier: Carrier) -> None:
        self.stamp = stamp
        self.carrier = carrier
        self.with_stamp: Callable[[str, str], str] = (
            carrier.with_values_and_stamp if carrier.variables else with_stamp
        )
        self.chosen_names: set[str] = set()
        self._url = url
        self._tasks = tasks
        self._queues: dict[str, sync.Queue] = {}
        self._declared_names: set[str] = set()

    @property
    def url(self) -> str:
        """The server's URL."""
        return application_url(self._url)

    def set_url(self, url: str | None) -> None:
        """Change the server. Raise `emq.EmqError` if another one is already in use."""
        new_url = application_url(url)
        if new_url != self.url and "producer" in vars(self) and not self.producer._point_at(new_url):  # noqa: SLF001
            raise EmqError(
                f"url must be set before the app's first use, but it already uses {self.producer.address}; "
                "set it earlier, or move the enqueue out of the import"
            )
        self._url = url

    @cached_property
    def producer(self) -> sync.Producer:
        """The app's connection, which is created at first use."""
        return _AppProducer(self.url)

    def queue(self, name: str) -> sync.Queue:
        """Return the queue with this name. Raise ``MalformedQueue`` if the name is invalid."""
        if (queue := self._queues.get(name)) is None:
            require_queue_name(name)
            queue = self._queues.setdefault(name, self.producer.queue(name))
        return queue

    def declare(self, name: str) -> sync.Queue:
        """Like `queue`, and have handles search that queue too."""
        queue = self.queue(name)
        self._declared_names.add(name)
        return queue

    def searched_names(self) -> set[str]:
        """Return the queues that a handle searches.

        A queue that only ``using`` has chosen is left out. There may be one for each customer, and a handle's answer
        must not depend on what its own process happens to have sent.
        """
        return {task.queue_name for task in self._tasks.values()} | self._declared_names

    def used_names(self) -> set[str]:
        """Return the queues that this process has used, declared or chosen."""
        return {*self._queues, *self.chosen_names}
