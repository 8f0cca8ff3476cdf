"""Writes bench/README.md from the raw results. Every measured number on the page comes from them."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path

from bench.page import (
    baseline,
    batches,
    crowd,
    distant,
    everyday,
    idle,
    queues,
    scaling,
    scenarios,
    summary,
    transactions,
)
from bench.page.markdown import blocks
from bench.page.summary import Standing
from bench.records import Raw, Record

_INTRO = """# Benchmarks

How many people the game [can serve](#a-crowd), and how the emq job queue [compares with others](#summary).
`make bench` writes this page from the raw results in [results](results)."""

_LOSSES = Path(__file__).with_name("losses.md.in").read_text("utf-8")
_METHOD = Path(__file__).with_name("method.md.in").read_text("utf-8")

MEASURED_APART = {
    "idle": "Idle commands were counted",
    "crowd": "The crowd was measured",
    "scaling": "More processes were measured",
    "batches": "Batches were measured",
}
"""The sections that may come from another commit, because no other section is compared with them."""


class MixedResults(Exception):
    """The results come from several commits or machines, so they cannot share a page."""


@dataclass(frozen=True, slots=True)
class _Section:
    """How one benchmark's results are shown.

    Attributes:
        title: the heading of a section that every page has, which other pages may link to. Empty for the others.
    """

    render: Callable[[Raw], str]
    title: str = ""
    standings: Callable[[Raw], list[Standing]] = lambda _: []


_SECTIONS = {
    "crowd": _Section(crowd.section),
    "scaling": _Section(scaling.section, scaling.TITLE),
    "baseline": _Section(baseline.section, baseline.TITLE),
    "scenarios": _Section(scenarios.section, scenarios.TITLE),
    "queues": _Section(queues.section, queues.TITLE, standings=queues.standings),
    "everyday": _Section(everyday.section, everyday.TITLE, standings=everyday.standings),
    "distant": _Section(distant.section, distant.TITLE, standings=distant.standings),
    "transactions": _Section(transactions.section, transactions.TITLE, standings=transactions.standings),
    "batches": _Section(batches.section, batches.TITLE),
    "idle": _Section(idle.section, idle.TITLE),
}


def render(records: Mapping[str, Record]) -> str:
    """Return the Markdown of bench/README.md.

    Raises:
        MixedResults: the timed results do not all come from one commit and machine.
    """
    timed = [record for name, record in records.items() if name not in MEASURED_APART]
    sources = {f"commit {record.commit} on {record.machine}" for record in timed}
    if len(sources) > 1:
        raise MixedResults(f"the results must come from one commit, not from {' and '.join(sorted(sources))}")
    provenance = "".join(f"Measured at {source}." for source in sources)
    for name, sentence in MEASURED_APART.items():
        if name in records and all(record.commit != records[name].commit for record in timed):
            provenance += f" {sentence} at commit {records[name].commit}."
    if any(record.smoke for record in records.values()):
        provenance += " **This was a smoke run; its numbers mean nothing.**"
    sections = (
        section.render(records[name].data)
        if name in records
        else section.title and blocks(section.title, "Not measured yet. Run `make bench`.")
        for name, section in _SECTIONS.items()
    )
    return blocks(_INTRO, provenance, _summary(records), *sections, _LOSSES, _METHOD) + "\n"


def render_part(records: Mapping[str, Record]) -> str:
    """Return only the summary and the sections of these results."""
    sections = (section.render(records[name].data) for name, section in _SECTIONS.items() if name in records)
    return blocks(_summary(records), *sections)


def _summary(records: Mapping[str, Record]) -> str:
    measured = [(section, records[name].data) for name, section in _SECTIONS.items() if name in records]
    return summary.section([standing for section, data in measured for standing in section.standings(data)])
