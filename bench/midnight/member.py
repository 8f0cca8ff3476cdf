"""One process of the midnight benchmark: `codemojex.swarm.member` with a shifted clock and timed transactions."""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Iterator
from dataclasses import replace
from datetime import datetime, timedelta
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple
from unittest.mock import patch

from codemojex.game import calendar
from codemojex.outbound.limits.rate_limits import Budgets
from codemojex.play.daily import daily
from codemojex.process.wiring import Overrides
from codemojex.store.clock import machine_time
from codemojex.store.engine import Store
from codemojex.swarm import member

FOLDER_VARIABLE, OFFSET_VARIABLE = "MIDNIGHT_FOLDER", "MIDNIGHT_OFFSET_S"
GRACE_PERIOD = timedelta(seconds=2)
"""Replaces the ten minutes for which a daily stays open after midnight, in which nothing happens to it."""


class Transaction(NamedTuple):
    """A transaction of one of the processes. ``started_at`` is in Unix seconds on the machine's clock."""

    seconds: float
    started_at: float
    name: str


def shifted_time(offset_s: float) -> datetime:
    """Return the game's time."""
    return machine_time() + timedelta(seconds=offset_s)


def read_transactions(folder: Path) -> Iterator[Transaction]:
    """Yield the transactions that the processes have logged in ``folder``."""
    for path in folder.glob("*.transactions"):
        for line in path.read_text("utf-8").splitlines():
            seconds, started_at, name = line.split(" ", 2)
            yield Transaction(float(seconds), float(started_at), name)


def _name_of(work: Any) -> str:
    return _name_of(work.func) if isinstance(work, partial) else getattr(work, "__qualname__", "unknown")


def main() -> None:
    """Run the process's roles, and log how long each transaction takes, including its wait for locks."""
    path = Path(os.environ[FOLDER_VARIABLE], f"{os.getpid()}.transactions")
    clock = partial(shifted_time, float(os.environ[OFFSET_VARIABLE]))
    commit = Store._commit

    def timed_commit(store: Store, work: Callable[..., Any], *arguments: Any) -> Any:
        started_at = time.time()
        try:
            return commit(store, work, *arguments)
        finally:
            log.write(f"{time.time() - started_at:.4f} {started_at:.3f} {_name_of(work)}\n")

    def overrides(budgets: Budgets, **others: Any) -> Overrides:
        # Live players exceed Telegram's limits, so those are lifted. Midnight's messages keep their production rate.
        return Overrides(budgets=replace(budgets, bulk=Budgets().bulk), clock=clock, **others)

    with (
        path.open("w", encoding="utf-8", buffering=1) as log,  # by lines, so that SIGKILL loses none
        patch.object(Store, "_commit", timed_commit),
        patch.object(member, "Overrides", overrides),
        patch.object(daily, "GRACE_PERIOD", GRACE_PERIOD),
        patch.object(calendar, "GRACE_PERIOD", GRACE_PERIOD),
    ):
        member.main()


if __name__ == "__main__":
    main()
