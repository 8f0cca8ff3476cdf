"""Render the part of bench/README.md that measures emq with a distant server."""

from __future__ import annotations

from bench.distant import measuring
from bench.distant.measuring import APP, DJANGO, PEERS
from bench.page.markdown import blocks, format_rate, medians, table
from bench.page.summary import Standing
from bench.peers.installing import version
from bench.records import Raw

TITLE = "### With a hosted server"
_PATH = "[Hosted](#with-a-hosted-server)"


def standings(data: Raw) -> list[Standing]:
    """Compare `emq.App` and the Django backend with the peers."""
    results = data["runs"]
    peers = {peer.name: results[peer.name] for peer in PEERS if peer.name in results}
    return [
        Standing(f"{_PATH}: {label}", "all", results[ours.name], peers)
        for ours, label in ((APP, "`emq.App`"), (DJANGO, "Django backend"))
        if ours.name in results
    ]


def section(data: Raw) -> str:
    """Render this section from the "distant" benchmark's results."""
    results = medians(data["runs"])
    rows = [
        [
            f"{one.name} {version(one.pins)}" if one in PEERS else one.name,
            *(format_rate(results[one.name][measure]) for measure in ("enqueue", "drain", "busy")),
            f"{results[one.name]['pickup_ms']:.1f}",
        ]
        for one in (APP, DJANGO, *PEERS)
        if one.name in results
    ]
    return blocks(
        TITLE,
        f"The everyday path, with {data['server']} behind TLS and a relay that adds {measuring.ROUND_TRIP_MS} ms "
        f"to each round trip. Every worker has one process and {measuring.THREADS} threads; emq has its defaults, "
        "including Django's two log lines per task.\n"
        "A busy task waits 10 ms, and then enqueues a follow-up in another queue. "
        f"Each result is the median of {data['rounds']} runs with Python {data['python']}, after a warm-up. "
        "mayu cannot connect with TLS.",
        table(("", "Enqueue, calls/s", "Empty tasks/s", "Busy tasks/s", "Idle pickup, ms"), rows),
        "A job costs an `emq.App` worker no round trip of its own: claims are made ahead, and completions go in "
        "batches.\n"
        "**The peers record no task start, but Django's results need one.** A Django task therefore waits for one "
        "round trip before it runs. Beyond that, the CPU limits its worker.",
        *(f"**{name} is missing:** {reason}" for name, reason in data["absent"].items()),
    )
