"""Benchmark emq against other job queues, and write bench/peers.md."""

from __future__ import annotations

import argparse
import asyncio
import contextlib
import platform
import shlex
import sys
import tempfile
from collections.abc import AsyncIterator, Iterator
from pathlib import Path

import emq
from bench.peers import page, scripts
from bench.peers.driver import Broken
from bench.peers.installing import interpreter
from bench.peers.measuring import JOBS, LEASES, WARM_UP, Lineup, started
from bench.peers.roster import PEERS
from bench.rig import machine
from codemojex.background import runtime
from emq.cli.native import NoNative, compile_module
from tests.emq.core.constellations import free_ports
from tests.servers import Kind, ServerProcess

PAGE = Path(__file__).parents[1] / "peers.md"

_LEASE_ROUNDS = 5  # times --rounds, because an extension takes only milliseconds


async def main() -> None:
    """Install the peers, measure them, and print and write the results."""
    options = _options()
    peers = [peer for peer in PEERS if not options.only or peer.pins in options.only]
    command = "make bench-peers" + (f' ARGS="{shlex.join(sys.argv[1:])}"' if sys.argv[1:] else "")
    with _server(options.server) as url:
        parts = [page.head(await _machine(url), command, options.rounds)]
        async with emq.connect(url) as conn, started(conn, peers) as lineup:
            async for part in _sections(lineup, options):
                print(part, "\n", flush=True)
                parts.append(part)
    parts += [page.settings(peers, lineup.absent), page.guarantees()]
    if options.write:
        PAGE.write_text("\n\n".join(part.strip() for part in parts) + "\n", encoding="utf-8")


async def _sections(lineup: Lineup, options: argparse.Namespace) -> AsyncIterator[str]:
    if not options.leases:
        for operation, title, text in (
            ("enqueue", "Enqueue", page.ENQUEUE),
            ("drain", "Drain", page.DRAIN),
            ("flows", "Enqueue flows", page.FLOWS),
            ("drain_flows", "Drain flows", page.DRAIN_FLOWS),
        ):
            contenders = await lineup.compare(operation, options.jobs, options.rounds)
            yield page.rates(title, text, contenders, memory=operation == "drain")
    rounds = options.rounds * _LEASE_ROUNDS
    yield page.leases(await lineup.compare("extend", LEASES, rounds), rounds)
    if bullmq := lineup.drivers.get("BullMQ for Node"):
        with contextlib.suppress(Broken):  # the tables above report it
            text = await bullmq.text("script")
            yield page.scripts(await asyncio.to_thread(scripts.compare, lineup.conn.url, text))


async def _machine(url: str) -> str:
    described = (await machine(url)).replace("a unix socket", "loopback TCP")
    return described.replace(f"Python {platform.python_version()}", f"Python {interpreter().version}")


@contextlib.contextmanager
def _server(kind: Kind) -> Iterator[str]:
    """Run a server on loopback TCP, without persistence and with the native module if it compiles. Yield its URL."""
    (port,) = free_ports(1)
    with tempfile.TemporaryDirectory(prefix="emq-peers-") as folder:
        options = ["--port", str(port), "--bind", "127.0.0.1", "--appendonly", "no"]
        module = Path(folder, "emq.so")
        with contextlib.suppress(NoNative):
            compile_module(module)
            options += ["--loadmodule", str(module)]
        server = ServerProcess(kind, Path(folder, "s"), *options).start()
        try:
            yield f"redis://127.0.0.1:{port}/0"
        finally:
            server.stop()


def _options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m bench.peers", description=__doc__)
    names = [peer.pins for peer in PEERS]
    parser.add_argument("--rounds", type=int, default=5, help="runs of each contender")
    parser.add_argument("--jobs", type=int, default=JOBS, help="the most jobs in a run")
    parser.add_argument("--only", nargs="*", choices=names, metavar="PEER", help=f"any of {', '.join(names)}")
    parser.add_argument("--leases", action="store_true", help="measure only lease extension")
    parser.add_argument("--server", type=Kind, default=Kind.VALKEY, choices=[Kind.VALKEY, Kind.REDIS7])
    parser.add_argument("--no-write", dest="write", action="store_false", help="only print the results")
    options = parser.parse_args()
    if options.rounds < 1 or options.jobs < 1:
        parser.error("--rounds and --jobs must be at least 1")
    if options.jobs > WARM_UP:
        options.jobs -= options.jobs % WARM_UP
    return options


if __name__ == "__main__":
    sys.exit(runtime.run(main))
