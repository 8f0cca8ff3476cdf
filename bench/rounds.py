"""Runs the contenders of a benchmark in alternating rounds."""

from __future__ import annotations

import contextlib
from collections.abc import Awaitable, Callable, Iterator
from dataclasses import dataclass, field

from bench.peers.driver import DriverError
from bench.peers.installing import NotInstalled
from bench.records import Raw


@dataclass(slots=True)
class Rounds:
    """The contenders of one benchmark, by name.

    Attributes:
        contenders: the function that measures each of them once.
        absent: why each of the others could not be measured.
    """

    contenders: dict[str, Callable[[], Awaitable[Raw]]] = field(default_factory=dict)
    absent: dict[str, str] = field(default_factory=dict)

    @contextlib.contextmanager
    def preparing(self, name: str) -> Iterator[None]:
        """Record a contender as absent if the block cannot install or run it."""
        print(f"{name} ...", flush=True)
        try:
            yield
        except (NotInstalled, DriverError) as error:
            self.absent[name] = str(error)

    async def run(self, rounds: int) -> Raw:
        """Measure each contender once per round. One that fails loses its runs, and is listed under "absent"."""
        runs: dict[str, list[Raw]] = {name: [] for name in self.contenders}
        for _ in range(rounds):
            for name in list(runs):
                try:
                    runs[name].append(await self.contenders[name]())
                except DriverError as error:
                    self.absent[name] = str(error)
                    del runs[name]
        return {"rounds": rounds, "absent": self.absent, "runs": runs}
