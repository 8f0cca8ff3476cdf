"""Render the part of bench/README.md that measures enqueueing in a database transaction."""

from __future__ import annotations

from bench.page.markdown import blocks, format_rate, medians, table
from bench.page.summary import Standing
from bench.peers.installing import version
from bench.records import Raw
from bench.transactions.measuring import ALONE, BACKLOG_COSTS, OUTBOX, PEERS

TITLE = "### Enqueueing in a transaction"


def standings(data: Raw) -> list[Standing]:
    """Compare the outbox with the peers. The enqueue rate is the rate of commits."""
    results = data["runs"]
    if OUTBOX.name not in results:
        return []
    peers = {peer.name: results[peer.name] for peer in PEERS if peer.name in results}
    return [
        Standing(
            "[In a transaction](#enqueueing-in-a-transaction)", "on PostgreSQL", results[OUTBOX.name], peers
        )
    ]


def section(data: Raw) -> str:
    """Render this section from the "transactions" benchmark's results."""
    missing = [f"**{name} is missing:** {reason}" for name, reason in data["absent"].items()]
    if not (results := medians(data["runs"])):
        return blocks(TITLE, *missing)
    rows = [
        [
            f"{one.name} {version(one.pins)}" if one in PEERS else one.name,
            one.settings,
            format_rate(results[one.name]["enqueue"]),
            format_rate(results[one.name]["drain"]) if one.worker else "",
            f"{results[one.name]['pickup_ms']:.1f}" if one.worker else "",
        ]
        for one in (ALONE, OUTBOX, *PEERS)
        if one.name in results
    ]
    return blocks(
        TITLE,
        f"One connection commits {data['transactions']:,} transactions on PostgreSQL, each with an order and its job. "
        "One worker process then drains the jobs with an empty async handler. "
        f"PostgreSQL and emq's {data['server']} are on loopback. "
        f"Each result is the median of {data['rounds']} runs with Python {data['python']}.",
        "Every row writes the order with SQLAlchemy Core on async psycopg, in `engine.begin()`. "
        "emq writes its job through SQLAlchemy too. "
        "The peers write theirs directly on the psycopg connection beneath it.",
        table(("", "Worker", "Commits/s", "Drain, jobs/s", "Commit to start, ms"), rows, labels=2),
        "A peer's drain runs from its first job to its last. emq's starts at the relay's first query, and ends "
        "when the last row and receipt are deleted. For that, its relay gathers finished jobs for 20 ms, not 1 s. "
        "The peers record each finished job in PostgreSQL; emq's queue server runs without persistence.\n"
        "The time to start is measured on an idle worker, and includes the commit itself.",
        *missing,
        _relay(data["relay"]) if data["relay"] else "",
    )


def _relay(relay: Raw) -> str:
    rows = [
        [f"{run['rows']:,}", *(f"{run[name]:.3g}" for name in BACKLOG_COSTS)] for run in relay["backlogs"]
    ]
    costs = (
        "Send, µs per row",
        "Waiting, % of a core",
        "Waiting, MiB of WAL an hour",
        "Restore, s",
        "Peak MiB",
    )
    return blocks(
        f"An idle emq worker reads the table {relay['idle_queries']:.1f} times a second. "
        "With a backlog and no tasks running, one relay has these costs, in one run each.",
        table(("Rows in the outbox", *costs), rows),
        "The cost of waiting applies once the checks have backed off. It is scaled from the elapsed time of one hourly "
        "check and a minute's patrols, so it includes both servers, but not vacuuming. "
        "A restore is timed from `FLUSHALL`, and includes noticing the loss.",
    )
