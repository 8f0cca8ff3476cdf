"""Profile the CPU time of a guess and find the bottleneck: `python -m bench.profile`.

During a swarm, the bot and the worker sample their own stacks every few milliseconds of CPU time.
Time spent outside Python is attributed to the next function that runs.
"""

from __future__ import annotations

import argparse
import json
import os
import signal
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Iterable, Mapping
from pathlib import Path
from types import CodeType, FrameType
from typing import NamedTuple
from unittest.mock import patch

from codemojex.concurrency import runtime
from codemojex.swarm import member, system
from codemojex.swarm.options import SwarmOptions
from codemojex.swarm.report import Report, Snapshot
from codemojex.swarm.running import swarm

ROOT = Path(__file__).parents[1]
_SAMPLE_INTERVAL_S = 0.005
_ROLES = ("bot", "worker", "notifier")
_MIN_SHARE = 0.02  # rows below this fraction of a process's CPU time are merged into one row
_TRANSACTION_PATHS = ("codemojex/store/engine.py", "codemojex/store/sqlite.py", "codemojex/store/postgres")
# Infrastructure code is on almost every stack, so it is skipped when choosing the step that a sample belongs to.
_INFRASTRUCTURE_PATHS = (
    *_TRANSACTION_PATHS,
    "codemojex/concurrency",
    "codemojex/process/",
    "codemojex/swarm/",
)
_DRIVER_FUNCTIONS = ("do_execute", "do_executemany", "do_commit", "fetchone", "fetchall", "fetchmany")

Stack = tuple[str, ...]


class Sampler:
    """Samples this process's stack at intervals of CPU time.

    Attributes:
        cpu_s_by_stack: CPU seconds, keyed by (second on the monotonic clock, stack). Innermost function last.
    """

    def __init__(self) -> None:
        self.cpu_s_by_stack: Counter[tuple[int, tuple[CodeType, ...]]] = Counter()
        self._last_sample_at = time.process_time()

    def __enter__(self) -> Sampler:
        signal.signal(signal.SIGPROF, self._sample)
        signal.setitimer(signal.ITIMER_PROF, _SAMPLE_INTERVAL_S, _SAMPLE_INTERVAL_S)
        return self

    def __exit__(self, *_: object) -> None:
        signal.setitimer(signal.ITIMER_PROF, 0)

    def _sample(self, _: int, frame: FrameType | None) -> None:
        codes = []
        while frame is not None:
            codes.append(frame.f_code)
            frame = frame.f_back
        now = time.process_time()
        self.cpu_s_by_stack[int(time.monotonic()), tuple(reversed(codes))] += now - self._last_sample_at  # type: ignore[assignment]
        self._last_sample_at = now

    def stacks(self) -> list[tuple[int, float, Stack]]:
        """Return the samples with function names, as in ``codemojex/bot/intake.py::Intake.handle``."""
        return [
            (second, cpu_s, tuple(map(_function_name, codes)))
            for (second, codes), cpu_s in self.cpu_s_by_stack.items()
        ]


def _function_name(code: CodeType) -> str:
    path = code.co_filename.removeprefix(f"{ROOT}/").rpartition("site-packages/")[2]
    return f"{path}::{code.co_qualname.partition('.<locals>')[0]}"


def step_name(stack: Stack) -> str:
    """Return the step that a stack belongs to: its outermost project function that is not infrastructure."""
    project_frames = (
        frame
        for frame in stack
        if frame.startswith(("emq/", "codemojex/")) and not frame.startswith(_INFRASTRUCTURE_PATHS)
    )
    in_transaction = any(frame.startswith(_TRANSACTION_PATHS) for frame in stack)
    return next(project_frames, "begin and commit" if in_transaction else "the event loop")


def package_name(stack: Stack) -> str:
    """Return where the stack's innermost function comes from: a package of this project, a library, or Python."""
    path, _, function = (stack or ("/::",))[-1].partition("::")
    if path.startswith("sqlalchemy/") and function.rpartition(".")[2] in _DRIVER_FUNCTIONS:
        return "the database, or its driver"
    if path.startswith(("emq/", "codemojex/")):
        return "/".join(path.split("/")[:2])
    return "Python" if path.startswith(("/", "<")) else path.partition("/")[0]


class Costs(NamedTuple):
    """A process's CPU time per guess in microseconds, by step and by package."""

    by_step: Mapping[str, float]
    by_package: Mapping[str, float]

    @property
    def total(self) -> float:
        """The total CPU time per guess, in microseconds."""
        return sum(self.by_step.values())

    @classmethod
    def of(cls, stacks: Iterable[tuple[float, Stack]], guesses: int) -> Costs:
        """Sum up (seconds, stack) samples and divide them by ``guesses``."""
        by_step: Counter[str] = Counter()
        by_package: Counter[str] = Counter()
        for cpu_s, stack in stacks:
            by_step[step_name(stack)] += 1e6 * cpu_s / guesses  # type: ignore[assignment]
            by_package[package_name(stack)] += 1e6 * cpu_s / guesses  # type: ignore[assignment]
        return cls(by_step, by_package)


class _ProgressRecorder:
    """A swarm display that records each time the number of answered guesses increases."""

    def __init__(self) -> None:
        self.progress: list[tuple[int, int]] = []

    def say(self, text: str) -> None:
        """Ignore status messages."""

    def show(self, snapshot: Snapshot) -> None:
        if not self.progress or snapshot.answered > self.progress[-1][1]:
            self.progress.append((int(time.monotonic()), snapshot.answered))


def _read_samples(folder: Path) -> dict[str, list[tuple[int, float, list[str]]]]:
    return {path.stem: json.loads(path.read_text("utf-8")) for path in sorted(folder.glob("*.json"))}


async def play(options: SwarmOptions) -> tuple[Report, dict[str, Costs]]:
    """Run a swarm, and return its report and each process's costs while guesses were being answered."""
    recorder = _ProgressRecorder()
    with (
        tempfile.TemporaryDirectory(prefix="cmx-profile-") as folder,
        patch.dict(os.environ, TMPDIR=folder),  # one of the few variables that swarm processes inherit
        patch.object(system, "PROGRAM", "bench.profile"),
    ):
        report = await swarm(options, recorder)
        samples = _read_samples(Path(folder))
    (begin, answered_before), (end, answered_after) = recorder.progress[0], recorder.progress[-1]
    return report, {
        name: Costs.of(
            ((cpu_s, tuple(stack)) for second, cpu_s, stack in stacks if begin <= second < end),
            answered_after - answered_before,
        )
        for name, stacks in samples.items()
    }


async def profile(options: SwarmOptions) -> str:
    """Run a swarm and return the Markdown section with its profile."""
    report, costs = await play(options)
    database = "SQLite" if options.database is None else "PostgreSQL"
    return "\n".join(
        [
            f"## CPU profile, {database}",
            "",
            f"CPU time per guess, from `python -m bench.profile` at {report.rate_answered:,.0f} guesses/s on "
            f"{os.cpu_count()} cores.",
            "",
            markdown(report, costs),
        ]
    )


def markdown(report: Report, costs: Mapping[str, Costs]) -> str:
    """Return the table of costs and a paragraph on the bottleneck."""
    lines = ["| | µs per guess | share |", "|---|---:|---:|"]
    for name, role_costs in costs.items():
        lines.append(f"| **{name}** | **{role_costs.total:,.0f}** | |")
        for breakdown in (role_costs.by_step, role_costs.by_package):
            large_costs = {
                step: cost_us
                for step, cost_us in breakdown.items()
                if cost_us >= _MIN_SHARE * role_costs.total
            }
            rows = sorted(large_costs.items(), key=lambda row: -row[1])
            rows.append(("the rest", role_costs.total - sum(large_costs.values())))
            lines += [
                f"| {_label(step)} | {cost_us:,.0f} | {cost_us / role_costs.total:.0%} |"
                for step, cost_us in rows
            ]
            lines += ["| *the same time, by package* | | |"] if breakdown is role_costs.by_step else []
    name, busiest_costs = max(costs.items(), key=lambda item: item[1].total)
    part, cost_us = max(busiest_costs.by_step.items(), key=lambda item: item[1])
    others = ", ".join(
        f"{process} {us:,.0f}" for process, us in report.processor_us.items() if process not in costs
    )
    return "\n".join(
        [
            *lines,
            "",
            f"The {name} is the bottleneck. At this load one core could run it "
            f"at up to {1e6 / busiest_costs.total:,.0f} "
            f"guesses/s, or {1e6 / (busiest_costs.total - cost_us):,.0f} guesses/s without {_label(part)}. "
            "At higher rates the batches are larger, which lowers the cost per guess. "
            "CPU time of the other processes, in µs per guess: "
            f"{others}.",
        ]
    )


def _label(step: str) -> str:
    return f"`{step}`" if "/" in step else step


def _run_as_member() -> None:
    """Run as a swarm process, and write the samples to a file on exit."""
    with Sampler() as sampler:
        member.main()
    Path(tempfile.gettempdir(), f"{sys.argv[1]}.json").write_text(json.dumps(sampler.stacks()), "utf-8")


def main() -> None:
    """Run a swarm and print its profile."""
    parser = argparse.ArgumentParser("python -m bench.profile", description=(__doc__ or "").split("\n")[0])
    parser.add_argument("--rate", type=float, default=200.0, help="guesses per second")
    parser.add_argument("--seconds", type=float, default=20.0)
    parser.add_argument("--database", help="a local DATABASE_URL; the default is a SQLite file")
    args = parser.parse_args()
    options = SwarmOptions(rate=args.rate, seconds=args.seconds, database=args.database)
    print(runtime.run(lambda: profile(options)))


if __name__ == "__main__":
    (_run_as_member if sys.argv[1:2] and sys.argv[1] in _ROLES else main)()
