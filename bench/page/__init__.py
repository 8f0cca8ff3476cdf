"""Writes bench/README.md and its chart from the raw results. Every measured number on the page comes from them."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

from bench.page import cpu, miniapp, production, queues, release
from bench.page.markdown import blocks
from bench.records import Record

_INTRO = """# Benchmarks

How fast the game answers its players, and how the emq job queue compares with others.
`make bench` writes this page from the raw results in [results](results)."""

_METHOD = Path(__file__).with_name("method.md.in").read_text("utf-8")


def render(records: Mapping[str, Record]) -> str:
    """Return the Markdown of bench/README.md. A section that has no results shows a placeholder."""
    data = {name: record.data for name, record in records.items()}
    sections = (
        production.section(data),
        miniapp.section(data.get("miniapp")),
        release.section(data.get("release"), records["release"].commit if "release" in records else ""),
        cpu.section(data.get("profile")),
        queues.section(data.get("queues")),
    )
    return blocks(_INTRO, describe_provenance(records), *sections, _METHOD) + "\n"


def write(folder: Path, records: Mapping[str, Record]) -> None:
    """Write the page and its chart into ``folder``."""
    (folder / "README.md").write_text(render(records), "utf-8")
    if "load" in records:
        (folder / production.CHART_PATH).write_text(production.chart(records["load"].data), "utf-8")


def describe_provenance(records: Mapping[str, Record]) -> str:
    """Describe where the results come from, with a warning unless they all come from one commit and machine."""
    sources: dict[str, list[str]] = {}
    for name, record in records.items():
        sources.setdefault(f"commit {record.commit} on {record.machine}", []).append(name)
    smoke_warning = (
        "**This was a smoke run; its numbers mean nothing.** "
        if any(record.smoke for record in records.values())
        else ""
    )
    if len(sources) <= 1:
        return smoke_warning + "".join(f"Measured at {source}." for source in sources)
    source_list = "; ".join(f"{', '.join(names)} at {source}" for source, names in sources.items())
    return (
        f"{smoke_warning}**Warning: these results come from different commits or machines:** {source_list}."
    )
