"""A role in a test deployment: its proxied connections, its fault orders and its current process."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

from tests.support.forks import Program
from tests.support.proxy import FaultProxy


@dataclass
class Proxies:
    """The proxies through which one process connects.

    Attributes:
        database: None for SQLite, which has no connection.
    """

    queue: FaultProxy
    telegram: FaultProxy
    database: FaultProxy | None

    @property
    def all(self) -> list[FaultProxy]:
        return [proxy for proxy in (self.queue, self.telegram, self.database) if proxy is not None]

    def cut(self) -> None:
        """Cut every connection of this process, now."""
        for proxy in self.all:
            proxy.cut()

    def heal(self) -> None:
        """Remove all injected faults."""
        for proxy in self.all:
            proxy.heal()


@dataclass
class Actor:
    """A slot for a process. Its proxies and orders outlive a restart."""

    name: str
    words: list[str]
    proxies: Proxies
    orders: Path
    clock_s: float = 0.0
    child: Program | None = None

    @property
    def now(self) -> Program:
        assert self.child is not None, f"{self.name} was not started"
        return self.child

    def order(self, step: str, act: str, nth: int = 1) -> None:
        """Make the process ``kill`` or ``stop`` itself the ``nth`` time that it reaches ``step`` from now on."""
        temporary = self.orders.with_suffix(".new")
        temporary.write_text(f"{step} {nth} {act}")
        temporary.rename(self.orders)

    def cancel_order(self) -> None:
        """Cancel the pending order."""
        self.orders.unlink(missing_ok=True)
