"""Formats the sections of bench/results/peers.md."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

from bench.page.markdown import blocks, format_rate, table
from bench.peers.driver import DriverError, UnsupportedOperation
from bench.peers.installing import version
from bench.peers.measuring import LEASES, RAW, TARGET_RUN_S, TASKS, Contender
from bench.peers.roster import EMQ, PEERS, Peer

HEAD = """# emq compared with other job queues

Measured with {machine}. This command wrote the page:

```sh
{command}
```

## Method

- The libraries take turns on one server without persistence, which is emptied before each run. A result is the median
  of {rounds} runs after a warm-up. Only the ratios carry over to another machine. The range spans the slowest
  and the fastest run; where it is wide, other load disturbed the measurement and the ratios are approximate.
- Each library runs in one process of its own, with hiredis and uvloop if it supports them. All Python libraries use
  the same interpreter. ArdiQ and BlitzQ need 3.12; `PEERS_PYTHON` selects one.
- Payloads are 100 bytes, and the handler only counts its calls. Real handlers narrow the differences.
- emq has its default options. The other libraries have the [settings](#settings) listed below.
- Typed tasks use `task.prepare`, `app.enqueue_many` and an app's worker.
  They encode and check their arguments, so compare their row with task frameworks.
- The baseline sends emq's own batched script calls, packed in advance, over a bare socket. It shows the rate at
  which the server runs them when the client costs nothing.
- A slow library gets only as many jobs as it handles in about {run_s} s.
"""

MAIN_PAGE = (
    "The [main page](../README.md#emq-compared-with-other-job-queues) has the results for enqueueing, draining and "
    "extending leases."
)
ENQUEUE = (
    "Each library uses its bulk call if it has one. The time includes creating ids and encoding payloads."
)
DRAIN = """One worker processes a full queue, timed from the first handler call to the last. There is one call per job,
except in the batch handler's row. The last column is the server memory still in use afterwards: emq keeps a marker for
each completed job for five minutes (`remember_ms`), so that enqueueing it again is a duplicate."""
FLOWS = "A flow is a parent with ten children. Both count as jobs."
DRAIN_FLOWS = "One worker processes the same flows, with one handler call per job."


def head(machine: str, command: str, rounds: int) -> str:
    """Return the report's title and its description of how the libraries were measured."""
    return HEAD.format(machine=machine, command=command, rounds=rounds, run_s=TARGET_RUN_S)


def render_rates(title: str, text: str, contenders: Sequence[Contender], *, memory: bool = False) -> str:
    """Return a table of jobs per second, fastest first, with the ratio of emq's rates to each contender's."""
    ranking = sorted(
        (contender for contender in contenders if contender.error is None),
        key=lambda contender: -contender.rate,
    )
    emq_contenders = [contender for name in (RAW, TASKS) for contender in ranking if contender.name == name]
    columns = [
        "Jobs per run",
        "Jobs/s",
        "Range",
        *(f"{contender.name} ÷ this" for contender in emq_contenders),
    ]
    rows = [
        [
            contender.name,
            f"{contender.jobs:,}",
            format_rate(contender.rate),
            f"{format_rate(contender.jobs / max(contender.times_s))} to "
            f"{format_rate(contender.jobs / min(contender.times_s))}",
            *(
                "" if emq_contender is contender else f"{emq_contender.rate / contender.rate:.2f}"
                for emq_contender in emq_contenders
            ),
            *([f"{contender.bytes_per_job:.0f}"] if memory else []),
        ]
        for contender in ranking
    ]
    listing = _table([*columns, *(["Bytes left per job"] if memory else [])], rows)
    return _section(title, text, listing, *_failures(contenders))


def render_leases(contenders: Sequence[Contender], rounds: int) -> str:
    """Return a table of the time to extend many leases, in milliseconds."""
    ranking = sorted(
        (contender for contender in contenders if contender.error is None),
        key=lambda contender: contender.seconds,
    )
    text = (
        f"The time to extend {LEASES:,} leases through the library's own call, as the median of {rounds} runs.\n"
        "[Native commands](../../docs/contributing/emq/native.md) need a server module. "
        "Their first extension writes to each job.\n"
        "pydocket does not check that the worker still owns the jobs."
    )
    listing = _table(["ms"], [[contender.name, f"{contender.seconds * 1000:.2f}"] for contender in ranking])
    unsupported_names = ", ".join(
        contender.name for contender in contenders if isinstance(contender.error, UnsupportedOperation)
    )
    notes = [f"These have no such call: {unsupported_names}."] if unsupported_names else []
    return _section("Lease extension", text, listing, *notes, *_failures(contenders))


def settings(peers: Sequence[Peer], skip_reasons: Mapping[str, str]) -> str:
    """Return how each library was used, and why any was skipped."""
    rows = [[peer.name, peer.enqueue, peer.worker] for peer in (EMQ, *peers) if peer.name not in skip_reasons]
    skip_notes = [f"{name} was skipped: {reason}." for name, reason in skip_reasons.items()]
    return _section("Settings", _table(["Enqueue", "Worker"], rows, labels=3), *skip_notes)


def guarantees() -> str:
    """Return what each library guarantees, including those that were not measured."""
    text = "The libraries do different amounts of work for a job. This table follows the source of the pinned versions."
    columns = ["Result per item of a bulk call", "Duplicate id", "Recovery after a worker dies", "Fencing"]
    rows = [
        [peer.name if peer is EMQ else f"{peer.name} {version(peer.pins)}", *peer.guarantees]
        for peer in (EMQ, *PEERS)
    ]
    return _section("Guarantees", text, _table(columns, rows, labels=5))


def _failures(contenders: Iterable[Contender]) -> list[str]:
    return [
        f"{contender.name} failed: {contender.error}"
        for contender in contenders
        if isinstance(contender.error, DriverError)
    ]


def _table(columns: Sequence[str], rows: Iterable[Sequence[str]], labels: int = 1) -> str:
    return table(["", *columns], rows, labels)


def _section(title: str, *paragraphs: str) -> str:
    return blocks(f"## {title}", *paragraphs)
