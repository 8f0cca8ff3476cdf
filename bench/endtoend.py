"""End-to-end latency, with the bot, worker, queue server, local Telegram and players on one machine.

python -m bench.endtoend     # a twenty-minute soak test for leaks
"""

from __future__ import annotations

import argparse
import asyncio
import dataclasses
import os

import psycopg

from bench.admission import databases
from bench.footprint import resident_mib
from bench.rig import Line, Section
from codemojex.background import runtime
from codemojex.swarm.options import SwarmOptions
from codemojex.swarm.players import Players
from codemojex.swarm.report import Latency, Report, Snapshot
from codemojex.swarm.running import swarm
from codemojex.swarm.system import System

RATES = (50, 200, 500, 1_000, 1_500)
SECONDS = 20.0
# The rate at which the stages of an answer are told, too.
_LOOKED_INTO = 200
_FALLEN_BEHIND = 0.7  # of what was asked for: more would tell nothing new
# More players than that would only wait in a longer line.
_MOST_PLAYERS = 1_500


class _Nobody:
    def say(self, words: str) -> None:
        """Nobody looks."""

    def show(self, now: Snapshot) -> None:
        """Nobody looks."""


async def endtoend() -> list[Section]:
    """For each database: how long an answer takes at several rates, and how many a second there are at most."""
    with databases() as found:
        names = list(found)
    return [await _on(name) for name in names]


async def _on(name: str) -> Section:
    reports = []
    for rate in RATES:
        reports.append(await _run(name, rate))
        if reports[-1].rate_answered < _FALLEN_BEHIND * rate:
            break
    most = max(reports, key=lambda report: report.rate_answered)
    lines = []
    for report in reports:
        asked = f"{report.rate:,.0f} guesses/s offered"
        lines.append(
            Line(f"{asked}, {report.rate_answered:,.0f} answered, p99", *_p99(report, reports, "answer"))
        )
        if report.rate == _LOOKED_INTO:
            stages = [stage for stage in report.latencies if stage != "answer"]
            lines += [Line(f"{asked}, {stage}, p99", *_p99(report, reports, stage)) for stage in stages]
    used = ", ".join(
        f"{who} {spent:,.0f} ({spent * most.rate_answered / 1e6:.0%} of a core)"
        for who, spent in most.processor_us.items()
    )
    whole = sum(most.processor_us.values())
    return Section(
        f"End to end, {name}",
        f"Latency from a guess to its reply, measured for {SECONDS:.0f} s at each rate on {os.cpu_count()} cores.",
        "ms",
        lines,
        f"Peak throughput was {most.rate_answered:,.0f} guesses/s. "
        f"At that rate a guess took {whole:,.0f} µs of CPU time. By process, in µs: {used}. "
        f"All cores would be saturated at {(os.cpu_count() or 1) * 1e6 / whole:,.0f} guesses/s; "
        "see [Throughput limits](../docs/operating/scale.md#throughput-limits). " + _sound(reports),
    )


def _p99(report: Report, reports: list[Report], stage: str) -> tuple[float, float]:
    pairs = ((report, stage), (reports[0], "answer"))
    waits = [found.p99 if (found := each.latencies[name]) else 0.0 for each, name in pairs]
    return waits[0], waits[0] / (waits[1] or 1.0)


def _sound(reports: list[Report]) -> str:
    broken = [sentence for report in reports for sentence in report.broken]
    return "Every audit was clean." if not broken else f"BROKEN: {'; '.join(broken)}."


async def _run(name: str, rate: int) -> Report:
    options = SwarmOptions(rate=rate, seconds=SECONDS, players=min(_MOST_PLAYERS, max(300, 2 * rate)))
    with databases() as found:  # empty ones for each run
        return await swarm(dataclasses.replace(options, database=found[name]), _Nobody())


STAGES = 10
_DEAD = """
SELECT sum(n_dead_tup), sum(n_live_tup) FILTER (WHERE relname = 'guesses') FROM pg_stat_user_tables
"""


async def steady(name: str, rate: float, minutes: float) -> str:
    """The section: what each process holds, and what is left lying, while people play at one rate."""
    rows: list[str] = []
    with databases() as found:
        url = found[name]

        async def look(system: System, players: Players) -> None:
            seen = 0
            for stage in range(1, STAGES + 1):
                await asyncio.sleep(60 * minutes / STAGES)
                latest, seen = players.latencies[seen:], len(players.latencies)
                waited = Latency.of(latest)
                depth = (await system.monitor.counts()).depth
                held = [
                    f"{resident_mib(pid):.1f} | {len(os.listdir(f'/proc/{pid}/fd'))}"
                    for pid in (member.process.pid for member in sorted(system.members, key=lambda m: m.role))
                ]
                dead = "" if name == "SQLite" else f" | {await asyncio.to_thread(_dead, url):.2f}"
                rows.append(
                    f"| {minutes * stage / STAGES:g} | {seen:,} | {waited.p99 if waited else 0:,.0f} | "
                    f"{' | '.join(held)} | {depth}{dead} |"
                )
                print(rows[-1], flush=True)

        options = SwarmOptions(rate=rate, seconds=60 * minutes, database=url)
        report = await swarm(options, _Nobody(), look)
    head = "| minutes | answered | p99, ms | bot, MiB | open files | worker, MiB | open files | jobs |"
    head += "" if name == "SQLite" else " dead rows per guess |"
    return "\n".join(
        [
            f"## {minutes:g} minutes at {rate:g} guesses a second, {name}",
            "",
            "This soak test checks for resource leaks. It was run with `python -m bench.endtoend`.",
            "",
            head,
            "|" + "---:|" * (head.count("|") - 1),
            *rows,
            "",
            f"{report.answered:,} of {report.sent:,} guesses were scored, and the rest were refused. "
            f"{_sound([report])}",
        ]
    )


def _dead(url: str) -> float:
    """Dead rows of all tables for each guess, as PostgreSQL counts them and its autovacuum leaves them."""
    with psycopg.connect(url) as connection:
        dead, kept = connection.execute(_DEAD).fetchone() or (0, 0)
    return float(dead or 0) / max(float(kept or 0), 1)


def main() -> None:
    """Play, and print the section."""
    words = argparse.ArgumentParser(
        "python -m bench.endtoend", description="Does anything grow but the past?"
    )
    words.add_argument("--rate", type=float, default=400.0, help="guesses a second")
    words.add_argument("--minutes", type=float, default=20.0)
    words.add_argument("--only", default="SQLite", help="SQLite or PostgreSQL")
    asked = words.parse_args()
    print(runtime.run(lambda: steady(asked.only, asked.rate, asked.minutes)))


if __name__ == "__main__":
    main()
