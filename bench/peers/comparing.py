"""Compares emq with other job queues on a dedicated, temporary server."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import emq
from bench import records
from bench.page.markdown import blocks
from bench.peers import page
from bench.peers.installing import DRIVERS, Program, interpreter
from bench.peers.measuring import JOBS, LEASES, PAYLOAD, start_lineup
from bench.peers.roster import EMQ, HEADLINE_PEERS, Peer
from bench.records import Raw
from bench.rig import server_name, tcp_server
from tests.support.servers import Kind

_LEASE_ROUNDS_FACTOR = (
    3  # lease extensions are measured in this many times more rounds, because each takes only milliseconds
)
_MAIN_PAGE_OPERATIONS = ("enqueue", "drain", "extend")
_RATE_SECTIONS = (
    ("enqueue", "Enqueue", page.ENQUEUE),
    ("drain", "Drain", page.DRAIN),
    ("flows", "Enqueue flows", page.FLOWS),
    ("drain_flows", "Drain flows", page.DRAIN_FLOWS),
)


@dataclass(frozen=True, slots=True)
class ComparisonOptions:
    """The options of a comparison: which libraries to measure, on which server, and with how many jobs.

    Attributes:
        jobs: the maximum number of jobs in a run.
        rounds: the number of runs for each contender.
        release: the interpreter of an environment with another release of emq, to measure as well.
    """

    peers: Sequence[Peer] = HEADLINE_PEERS
    jobs: int = JOBS
    rounds: int = 5
    server: Kind = Kind.VALKEY
    leases_only: bool = False
    release: str | None = None


async def compare(
    options: ComparisonOptions, command: str, report: Path | None, *, is_appendix: bool = False
) -> Raw:
    """Install and measure the peers, print the tables, and return every run's time.

    Args:
        command: the command to name in the report.
        report: where to write the tables, with each library's settings and guarantees.
        is_appendix: leave out of the report the tables that bench/README.md has.
    """
    operations, tables = {}, {}
    release = Program((options.release, str(DRIVERS / EMQ.driver)), {}) if options.release else None
    with tcp_server(options.server, native=True) as url:
        setup = f"Python {interpreter().version} and {await server_name(url)} on loopback TCP"
        async with emq.connect(url) as conn, start_lineup(conn, options.peers, release) as lineup:
            for operation, title, text in () if options.leases_only else _RATE_SECTIONS:
                operations[operation] = await lineup.compare(operation, options.jobs, options.rounds)
                tables[operation] = page.render_rates(
                    title, text, operations[operation], memory=operation == "drain"
                )
                print(tables[operation], "\n", flush=True)
            rounds = options.rounds * _LEASE_ROUNDS_FACTOR
            operations["extend"] = await lineup.compare("extend", LEASES, rounds)
            tables["extend"] = page.render_leases(operations["extend"], rounds)
            print(tables["extend"], "\n", flush=True)
    if report is not None:
        head = page.head(f"{setup}, at commit {records.commit()}", command, options.rounds)
        if is_appendix:
            head = blocks(head, page.MAIN_PAGE)
            tables = {name: text for name, text in tables.items() if name not in _MAIN_PAGE_OPERATIONS}
        parts = [head, *tables.values(), page.settings(options.peers, lineup.absent), page.guarantees()]
        await asyncio.to_thread(report.write_text, blocks(*parts) + "\n", "utf-8")
    return {
        "setup": setup,
        "rounds": options.rounds,
        "payload_bytes": len(PAYLOAD),
        "leases": LEASES,
        "absent": lineup.absent,
        "operations": {
            name: {contender.name: contender.raw() for contender in contenders}
            for name, contenders in operations.items()
        },
    }
