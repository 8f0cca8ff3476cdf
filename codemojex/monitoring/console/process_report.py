"""Fetch and render the readiness and enqueue counts of the process at OPS_LISTEN."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass

import aiohttp

from emq.console.markup import Html, table, tag

_TIMEOUT_S = 4.0  # longer than the two seconds that `/ready` takes while a server hangs
_VERDICT_METRIC_PATTERN = re.compile(
    r'^codemojex_guesses_enqueued_total\{verdict="(\w+)"\} (\S+)', re.MULTILINE
)


@dataclass(frozen=True, slots=True)
class ProcessReport:
    """The readiness and enqueue counts of the process at OPS_LISTEN.

    Attributes:
        parts: each part's name, state and reason, as `/ready` reports them, and whether it is ready.
        verdicts: each enqueue verdict and its count.
    """

    parts: Sequence[tuple[str, str, str, bool]]
    verdicts: Sequence[tuple[str, int]]


async def fetch_process_report(host: str, port: int) -> ProcessReport:
    """Query a process's `/ready` and `/metrics`. The report is empty if it does not respond."""
    address = f"http://[{host}]:{port}" if ":" in host else f"http://{host}:{port}"
    try:
        async with aiohttp.ClientSession(timeout=aiohttp.ClientTimeout(total=_TIMEOUT_S)) as http:
            async with http.get(f"{address}/ready") as response:
                parts = (await response.json())["parts"]
            async with http.get(f"{address}/metrics") as response:
                verdicts = _VERDICT_METRIC_PATTERN.findall(await response.text())
    except (aiohttp.ClientError, TimeoutError, ValueError, KeyError):
        return ProcessReport((), ())
    return ProcessReport(
        [(name, part["state"], part["reason"], part["ready"]) for name, part in parts.items()],
        [(verdict, int(float(count))) for verdict, count in verdicts],
    )


def process_section(report: ProcessReport) -> Html:
    rows = [
        (tag("code", name, class_="id"), tag("span", state, class_=None if ready else "bad"), reason)
        for name, state, reason, ready in report.parts
    ]
    verdicts = ", ".join(f"{count:,} {verdict}" for verdict, count in report.verdicts if count)
    return tag(
        "section",
        tag("h2", "The process at OPS_LISTEN"),
        table(("Part", "State", "Reason"), rows, "No report. The process is starting, or does not answer."),
        tag("p", f"Enqueue verdicts: {verdicts}.", class_="empty") if verdicts else None,
    )
