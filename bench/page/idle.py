"""Render the part of bench/README.md that counts an idle worker's commands."""

from __future__ import annotations

from bench.idle.measuring import CONTENDERS
from bench.page.markdown import blocks, format_rate, table
from bench.peers.installing import version
from bench.records import Raw

TITLE = "### An idle worker"


def section(data: Raw) -> str:
    """Render this section from the "idle" benchmark's results."""
    rows = [
        [
            f"{one.name} {version(one.pins)}" if one.pins else one.name,
            format_rate(counts["sent"] + counts["in_scripts"]),
            format_rate(counts["sent"]),
        ]
        for one in CONTENDERS
        if (counts := data["counts"].get(one.name))
    ]
    return blocks(
        TITLE,
        "Some hosted servers bill by the command, and count those that a script runs, so the total includes them. "
        "Each worker has one process and otherwise its defaults; a peer has one queue. "
        f"`MONITOR` counted their commands for {data['seconds']:g} s, including heartbeats.",
        table(("Commands a day", "Total", "Sent by the worker"), rows),
        *(f"**{name} is missing:** {reason}" for name, reason in data["absent"].items()),
        "These counts do not depend on the machine, so `python -m bench idle` updates this table alone.",
    )
