"""The game's benchmarks. Each run is one `codemojex swarm --json` in a new process, on a new database."""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from bench import checks, first_load
from bench.databases import SQLITE, available_kinds, empty_database
from bench.records import ROOT, Raw, git

LATENCY_MS = 150
GLOBAL_LIMIT = 30
CAPACITY_SHARE = 0.5
"""The share of the measured capacity at which latency is reported."""

PLAYERS_PER_RATE = 3
"""The ratio of players to guesses per second: on average, each player guesses every three seconds."""

_OVERLOAD_PLAYERS_PER_RATE = 2  # the fewest players who can offer a rate within their rate limits
_PRODUCTION_OPTIONS: Raw = {"limits": True, "latency-ms": LATENCY_MS, "daily": 0}
_PRIVATE_CHAT_OPTIONS: Raw = _PRODUCTION_OPTIONS | {"groups": 0}


class RunFailed(Exception):
    """A run produced no report."""


@dataclass(frozen=True, slots=True)
class Plan:
    """The size of each run.

    Attributes:
        capacity_rates: the guesses per second that are offered in turn, until the bot falls behind.
        overload_s: the length of each of those runs in chats.
        load_s: the length of a chat run below capacity. It must exceed the length of a game (about 36 s), so that the
            run includes the cost of starting new games.
        app_s: the length of every Mini App run. Under overload, it must outlast the games that are open at its start.
        capped_s: the length of a run under a bot-wide limit. It must span several backoffs to show their cost.
        steady_rate, overload_rate: the rates at which two versions' latency and peak throughput are compared.
        overload_players: the number of players in the overload runs.
    """

    capacity_rates: Sequence[int] = (600, 1_200, 2_400, 4_800)
    overload_s: int = 15
    soak_rate: int = 500
    load_s: int = 45
    scenario_s: int = 25
    capped_s: int = 60
    settle_s: int = 10
    tappers: int = 200
    audience: int = 800
    pairs: int = 3
    pair_s: int = 10
    steady_rate: int = 200
    overload_rate: int = 2_500
    overload_players: int = 1_500
    soak_s: int = 600
    group_s: int = 300
    app_s: int = 25


SMOKE = Plan(
    capacity_rates=(20,),
    overload_s=3,
    soak_rate=30,
    load_s=6,
    scenario_s=8,
    capped_s=8,
    settle_s=2,
    tappers=10,
    audience=10,
    pairs=1,
    pair_s=2,
    steady_rate=20,
    overload_rate=100,
    overload_players=60,
    soak_s=6,
    group_s=8,
    app_s=6,
)


def swarm(options: Raw, database: str = SQLITE, python: str | None = None) -> Raw:
    """Run a swarm with these command-line options, and return the options, the database kind and the report.

    Raises:
        RunFailed: the swarm could not run. A run that loses guesses or fails its audit still has a report.
    """
    flags = [f"--{name}" if value is True else f"--{name}={value}" for name, value in options.items()]
    print(f"  {database}{', release' if python else ''}: codemojex swarm {' '.join(flags)}", flush=True)
    with empty_database(database) as url:
        command = [sys.executable, "-m", "codemojex", "swarm", "--json", f"--database={url}", *flags]
        command += [f"--python={python}"] if python else []
        result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    if not result.stdout.strip():
        raise RunFailed(result.stderr.strip() or f"the swarm exited with {result.returncode}")
    report = json.loads(result.stdout)
    if "sent" not in report:
        raise RunFailed(result.stdout.strip())
    if report["latencies"]["answer"] is None:
        raise RunFailed("no guess was answered")
    print(
        f"    {report['rate_in_window']}/s, p99 {report['latencies']['answer']['p99']} ms, {report['lost']} lost",
        *report["broken"],
        flush=True,
    )
    return {"options": options, "database": database, "report": report}


def load(plan: Plan) -> Raw:
    """Measure the capacity in private chats with production defaults, and the latency at a share of it."""
    return _at_share_of_capacity(_PRIVATE_CHAT_OPTIONS, plan.capacity_rates, plan.overload_s, plan.load_s)


def scenarios(plan: Plan) -> Raw:
    """Run a bot-wide rate limit with one sender and with three, and players who tap during a broadcast."""
    timing = {"seconds": plan.scenario_s, "settle": plan.settle_s}
    capped_options = (
        _PRIVATE_CHAT_OPTIONS
        | timing
        | {"global-limit": GLOBAL_LIMIT, "rate": 2 * GLOBAL_LIMIT, "players": 100}
    )
    capped_options["seconds"] = plan.capped_s
    tap_options = _PRIVATE_CHAT_OPTIONS | timing | {"taps": True, "players": plan.tappers}
    with ThreadPoolExecutor() as pool:  # these two use little CPU, so they run concurrently
        capped_runs = list(pool.map(swarm, (capped_options, capped_options | {"notifiers": 3})))
    return {"runs": [*capped_runs, swarm(tap_options | {"broadcast": plan.audience})]}


def miniapp(plan: Plan) -> Raw:
    """Measure the Mini App's capacity, its latency at a share of that, and the size of its first page load."""
    runs = _at_share_of_capacity({"miniapp": True}, plan.capacity_rates, plan.app_s, plan.app_s)
    return runs | {"first_load": first_load.measure()}


def soak(plan: Plan) -> Raw:
    """Run a soak test near the peak rate for ten minutes."""
    return {"runs": [swarm(_PRIVATE_CHAT_OPTIONS | _offer(plan.soak_rate, plan.soak_s))]}


def groups(plan: Plan) -> Raw:
    """Simulate a busy group for five minutes, with privacy mode on and off.

    The runs use little CPU, so they run concurrently.
    """
    options = _PRODUCTION_OPTIONS | {"private": 0, "players": 12, "members": 12, "rate": 0.3, "chatter": 1}
    options |= {"seconds": plan.group_s}
    variants = (
        options | {"privacy": True},
        options | {"privacy": True, "supergroups": True},
        options | {"admin": True, "supergroups": True},
    )
    with ThreadPoolExecutor(len(variants)) as pool:
        return {"runs": list(pool.map(swarm, variants))}


def release(plan: Plan, python: str) -> Raw:
    """Compare this version with the release installed for ``python``, in alternating runs with rate limits off."""
    overload_options = {"rate": plan.overload_rate, "players": plan.overload_players, "seconds": plan.pair_s}
    steady_options = {"rate": plan.steady_rate, "seconds": plan.pair_s}
    cases = [
        ("peak", overload_options, SQLITE),
        *(("steady", steady_options, database) for database in available_kinds()),
    ]
    versions = [("release", python), ("current", None)]
    name, pairs = _release_name(python), []
    for _ in range(plan.pairs):
        for case, options, database in cases:
            pairs.append(
                {
                    "case": case,
                    **{key: swarm(options, database, interpreter) for key, interpreter in versions},
                }
            )
        versions.reverse()
    return {"release": name, "pairs": pairs}


def _at_share_of_capacity(options: Raw, rates: Sequence[int], overload_s: int, seconds: int) -> Raw:
    """On each database, overload the bot, and then offer it a share of the rate that it answered."""
    overloads, runs = [], []
    for database in available_kinds():
        overloads.append(overload := _overload(options, rates, overload_s, database))
        rate = max(1, round(CAPACITY_SHARE * overload["report"]["rate_in_window"]))
        runs.append(swarm(options | _offer(rate, seconds), database))
    return {"overload": overloads, "runs": runs}


def _overload(options: Raw, rates: Sequence[int], seconds: int, database: str) -> Raw:
    """Return the first run in which the bot falls behind, or else the one at the highest rate."""
    for rate in rates:
        run = swarm(options | _offer(rate, seconds, _OVERLOAD_PLAYERS_PER_RATE), database)
        if not checks.kept_up(run):
            break
    return run


def _offer(rate: int, seconds: int, players_per_rate: int = PLAYERS_PER_RATE) -> Raw:
    return {"rate": rate, "players": players_per_rate * rate, "seconds": seconds}


def _release_name(python: str) -> str:
    """Name the release installed for ``python``: its commit if it is a Git checkout, or else its version."""
    code = "import codemojex, importlib.metadata as m; print(codemojex.__path__[0], m.version('codemojex'), sep='\\n')"
    try:
        result = subprocess.run([python, "-I", "-c", code], capture_output=True, text=True, check=True)
    except (OSError, subprocess.CalledProcessError):
        raise RunFailed(f"--release must be a Python with codemojex installed, not {python}") from None
    package, version = result.stdout.splitlines()
    checkout = Path(package).parent
    return git(checkout, "rev-parse", "--short=7", "HEAD") if (checkout / ".git").exists() else version
