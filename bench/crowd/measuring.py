"""The parts of the crowd benchmark, and the order of their runs."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from bench.baseline.bots import AIOGRAM
from bench.crowd import search
from bench.crowd.chat import GREETING, LINK, MIX
from bench.crowd.rush import Rush, Until
from bench.crowd.steady import DAILY, PRIVATE, Steady
from bench.crowd.subjects import CURRENT, FAR, Subject
from bench.crowd.visitors import THINK_S
from bench.databases import POSTGRES, SQLITE, available_kinds
from bench.records import Raw
from codemojex.concurrency import runtime
from codemojex.swarm.options import Shares

CROWD_PARTS = ("tappers", "capacity", "chat", "long", "app", "followed", "overload")
"""The parts that `make bench` runs. Its section "baseline" measures typed guesses and a quiet bot."""

DEFAULT_PARTS = (*CROWD_PARTS, "typed", "quiet")
PARTS = (*DEFAULT_PARTS, "quiet-taps", LINK, GREETING)

MAX_APP_PEOPLE = 9_500
"""The most people in one rush in the app. Each holds a connection, of which a bot accepts 10,000."""

OVERLOAD_FACTOR = 2.5
SEARCH_BEFORE = {"long": "chat", "followed": "app", "overload": "app"}
"""The parts whose rate follows from that of a search."""

COMPARED_PARTS = ("capacity", "typed")
"""The parts whose rates of guesses are divided by another bot's."""

_AIOGRAM_PARTS = ("capacity", "quiet-taps")
_SQLITE_PARTS = ("quiet", "quiet-taps")


@dataclass(frozen=True, slots=True)
class Plan:
    """The size of each run.

    Attributes:
        steady: the parts whose players already have their boards.
        rounds: the runs of each of those parts, and of the overload. `COMPARED_PARTS` have ``compared_rounds``.
        rush_s: how long people arrive. In the mixed rush in chat, ``chat_s`` is longer than a visit, so that the first
            people are leaving. The rush at half of the rate that held there lasts ``long_s``.
        first_rates: the arrival rate at which each search starts on SQLite. On PostgreSQL, it starts a third lower.
        search_runs: the runs after which a search stops, if it has found both bounds.
        extra_search_runs: the further runs that it may make to find them.
    """

    steady: dict[str, Steady] = field(
        default_factory=lambda: {
            "tappers": Steady(200, 20, Shares(), grace_s=10),
            "capacity": Steady(900, 12, DAILY, warm_up_s=9),
            "typed": Steady(700, 10, PRIVATE, rate=700),
            "quiet": Steady(30, 8, PRIVATE, rate=5, grace_s=5),
            "quiet-taps": Steady(30, 8, DAILY, grace_s=5),
        }
    )
    rounds: int = 1
    compared_rounds: int = 3
    rush_s: float = 20
    chat_s: float = 60
    long_s: float = 300
    think_s: float = THINK_S
    first_rates: dict[str, int] = field(
        default_factory=lambda: {"chat": 24, "app": 90, LINK: 72, GREETING: 48}
    )
    search_runs: int = 3
    extra_search_runs: int = 3


SMOKE = Plan(
    steady={
        "tappers": Steady(10, 8, Shares(), grace_s=10),
        "capacity": Steady(20, 6, DAILY, warm_up_s=1),
        "typed": Steady(30, 2, PRIVATE, rate=20),
        "quiet": Steady(10, 2, PRIVATE, rate=5, grace_s=5),
        "quiet-taps": Steady(5, 8, DAILY, grace_s=5),
    },
    compared_rounds=1,
    rush_s=2,
    chat_s=2,
    long_s=2,
    think_s=0.5,
    first_rates=dict.fromkeys(("chat", "app", LINK, GREETING), 3),
    search_runs=1,
    extra_search_runs=0,
)


def subjects(part: str, versions: Sequence[str], databases: Sequence[str]) -> list[Subject]:
    """Return those of these versions and databases that a part measures, with the versions alternating."""
    if part in _SQLITE_PARTS and SQLITE in databases:
        databases = [SQLITE]
    found = [
        Subject(version, database) for database in databases for version in versions if version != AIOGRAM
    ]
    return [*found, Subject(AIOGRAM, "")] if AIOGRAM in versions and part in _AIOGRAM_PARTS else found


def runs_of(results: Raw, part: str, subject: Subject) -> list[Raw]:
    """Return the list in ``results`` that holds a subject's runs in one part. It is added if it is missing."""
    runs: list[Raw] = (
        results.setdefault(part, {}).setdefault(subject.version, {}).setdefault(subject.database, [])
    )
    return runs


def next_run(plan: Plan, results: Raw, part: str, subject: Subject) -> Rush | Steady | None:
    """Return a subject's next run in one part, or None if it needs no more."""
    runs = runs_of(results, part, subject)
    if part in plan.first_rates:
        first_rate = plan.first_rates[part] if subject.database == SQLITE else plan.first_rates[part] * 2 // 3
        max_rate = int(MAX_APP_PEOPLE / plan.rush_s) if part == "app" else None
        rate = search.next_rate(runs, first_rate, plan.search_runs, plan.extra_search_runs, max_rate)
        seconds, ways = plan.chat_s if part == "chat" else plan.rush_s, (part,) if part in MIX else MIX
        return None if rate is None else Rush(part == "app", rate, seconds, Until.DECIDED, plan.think_s, ways)
    if len(runs) >= (plan.compared_rounds if part in COMPARED_PARTS else plan.rounds):
        return None
    if part in plan.steady:
        return plan.steady[part]
    held, _ = search.bounds(runs_of(results, SEARCH_BEFORE[part], subject))
    if held is None:
        return None
    if part == "long":
        return Rush(False, held["rate"] / 2, plan.long_s, Until.EMPTY, plan.think_s)
    if part == "followed":
        return Rush(True, held["rate"] / 2, held["seconds"], Until.EMPTY, plan.think_s)
    overload_rate = OVERLOAD_FACTOR * held["rate"]
    seconds = min(held["seconds"], MAX_APP_PEOPLE // overload_rate)
    return Rush(True, overload_rate, seconds, Until.RECOVERED, plan.think_s)


def measure(
    plan: Plan,
    results: Raw,
    parts: Sequence[str] = CROWD_PARTS,
    versions: Sequence[str] = (CURRENT, AIOGRAM),
    databases: Sequence[str] = (SQLITE, FAR),
    on_run: Callable[[], None] = lambda: None,
) -> Raw:
    """Add the runs that ``results`` lacks, and return it. In each part, the subjects take turns."""
    for part in parts:
        waiting = subjects(part, versions, databases)
        while waiting:
            for subject in list(waiting):
                if (run := next_run(plan, results, part, subject)) is None:
                    waiting.remove(subject)
                else:
                    runs_of(results, part, subject).append(measure_once(part, run, subject))
                    on_run()
            waiting.reverse()
    return results


def measure_once(part: str, run: Rush | Steady, subject: Subject) -> Raw:
    """Make one run, print its result, and return it."""
    rate = f", {run.rate:g} a second" if isinstance(run, Rush) else ""
    print(f"{part}: {subject.version}, {subject.database or 'in memory'}{rate}", flush=True)
    started_at = time.monotonic()
    result = runtime.run(lambda: run.measure(subject)) | {"took_s": round(time.monotonic() - started_at)}
    print(
        " ",
        ", ".join(f"{name} {value}" for name, value in result.items() if value not in (None, {})),
        flush=True,
    )
    return result


def measure_current(plan: Plan) -> Raw:
    """Measure the working tree and the aiogram bot, on the databases that are available."""
    return measure(plan, {}, databases=(SQLITE, FAR) if POSTGRES in available_kinds() else (SQLITE,))
