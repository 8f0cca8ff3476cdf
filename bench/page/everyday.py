"""Render the part of bench/README.md that compares emq with other job queues on the everyday path."""

from __future__ import annotations

from bench.everyday.measuring import LIST_FLOOR, SCRIPT_FLOOR
from bench.everyday.roster import APP, CONTENDERS, DJANGO, DJANGO_WITH_LOG, Contender
from bench.page.markdown import blocks, format_rate, medians, table
from bench.page.summary import Standing
from bench.peers.installing import version
from bench.records import Raw

TITLE = "### The everyday path"
_PATH = "[Everyday](#the-everyday-path)"
_PEERS = [contender for contender in CONTENDERS if contender not in (APP, DJANGO, DJANGO_WITH_LOG)]


def standings(data: Raw) -> list[Standing]:
    """Compare `emq.App` with all peers, and the Django backend, with its defaults, with the other backends."""
    results = data["runs"]
    peers = {peer.name: results[peer.name] for peer in _PEERS if peer.name in results}
    backends = {peer.name: peers[peer.name] for peer in _PEERS if peer.backend and peer.name in peers}
    rows = (
        (APP, "`emq.App`", "all", peers),
        (DJANGO_WITH_LOG, "Django backend", "Django backends", backends),
    )
    return [
        Standing(f"{_PATH}: {label}", among, results[ours.name], others)
        for ours, label, among, others in rows
        if ours.name in results
    ]


def section(data: Raw) -> str:
    """Render this section from the "everyday" benchmark's results."""
    results = medians(data["runs"])
    measured = sorted(
        (contender for contender in CONTENDERS if contender.name in results),
        key=lambda contender: (bool(contender.backend), -results[contender.name]["drain"]),
    )
    rows = [
        [_label(one), _settings(one, data), one.after_kill, *_cells(results[one.name])] for one in measured
    ]
    rows += [[name, "", "", *_cells(results[name])] for name in (SCRIPT_FLOOR, LIST_FLOOR)]
    columns = ("Enqueue, calls/s", "Drain, jobs/s", "Idle pickup, ms", "Worker, MiB")
    return blocks(
        TITLE,
        f"Blocking code enqueues one call at a time, with an argument of {data['payload_bytes']} bytes. "
        "The library's command-line worker runs a plain `def` task, which only counts its calls, in one process.\n"
        f"Each result is the median of {data['rounds']} runs with Python {data['python']} and {data['server']} "
        "on loopback TCP, without persistence.",
        table(("", "Settings", "A killed worker's job", *columns), rows, labels=3),
        "- **Idle pickup** runs from the enqueue call until the task starts, with about 50 ms between jobs. "
        "dramatiq polls, and takes longer after a longer pause.\n"
        "- **Worker** is the resident memory of all its processes after the run, including any supervisor.\n"
        "- **The floors** send commands, packed in advance, over a bare socket: "
        "emq's enqueue and claim scripts, or the least that any queue on this server must do.\n"
        "- emq and the Django backends record each job's outcome; the other peers store no results. "
        "No peer logs each job. hiredis and uvloop are installed where a library can use them.\n"
        f"- The Django project has {'a PostgreSQL' if data['postgres'] else 'no'} database. "
        "With SQLite, emq's backend would run one task at a time, as the other two backends always do.",
        *(f"**{name} is missing:** {reason}" for name, reason in data["absent"].items()),
    )


def _label(contender: Contender) -> str:
    return f"{contender.name} {version(contender.pins)}" if contender in _PEERS else contender.name


def _settings(contender: Contender, data: Raw) -> str:
    python = data["pythons"][contender.name]
    if python == data["python"]:
        return contender.settings
    build = "free-threaded Python" if python.endswith("t") else "Python"
    return f"{contender.settings}, {build} {python.removesuffix('t')}"


def _cells(result: dict[str, float]) -> list[str]:
    return [
        format_rate(result["enqueue"]),
        format_rate(result["drain"]) if "drain" in result else "",
        f"{result['pickup_ms']:.2f}",
        f"{result['mib']:.0f}" if "mib" in result else "",
    ]
