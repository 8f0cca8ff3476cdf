"""Render the section of bench/README.md on a bot-wide rate limit and a broadcast."""

from __future__ import annotations

from collections.abc import Sequence

from bench import checks
from bench.crowd.subjects import DAILY_LEVEL
from bench.crowd.visitors import THINK_S
from bench.page.markdown import blocks, table
from bench.records import Raw

TITLE = "## Rate limits and buttons"

_TAPPING_S = DAILY_LEVEL.places + 1  # the emojis and ✅, at one tap a second
_COLUMNS = ("Scenario", "Seconds", "Answered/s", "p50, ms", "p99, ms", "429 responses", "Lost")


def section(data: Raw) -> str:
    """Render this section from the "scenarios" benchmark's results."""
    verdict = "Every guess was answered, no request exceeded a per-chat limit, and every audit was clean."
    if failures := list(checks.swarm_failures(data)):
        verdict = f"**Some runs failed their checks:** {'; '.join(failures)}."
    return blocks(TITLE, table(_COLUMNS, map(_row, data["runs"])), verdict, _notes(data["runs"]))


def limited_run(runs: Sequence[Raw]) -> Raw:
    """Return the first of the scenarios in which Telegram has a bot-wide limit on messages."""
    return next(run for run in runs if "global-limit" in run["options"])


def people_at_once(run: Raw) -> str:
    """Return how many tapping people would guess at the rate that this run answered."""
    return f"{round(run['report']['rate_in_window'] * (THINK_S + _TAPPING_S), -1):,.0f}"


def _label(run: Raw) -> str:
    options = run["options"]
    if "global-limit" in options:
        senders = options.get("notifiers", 1)
        return f"Telegram accepts {options['global-limit']} messages/s, {senders} sender{'s' * (senders > 1)}"
    return f"{options['players']:,} players tap once a second, during a broadcast"


def _row(run: Raw) -> list[str]:
    report = run["report"]
    latency, calls = report["latencies"]["answer"], report["telegram"]["overall"]
    numbers = (report["seconds"], report["rate_in_window"], latency["p50"], latency["p99"])
    return [
        _label(run),
        *(f"{number:,.0f}" for number in numbers),
        f"{calls['refused_share']:.1%}",
        f"{report['lost']:,}",
    ]


def _notes(runs: Sequence[Raw]) -> str:
    capped_runs = [run for run in runs if "global-limit" in run["options"]]
    settled_calls = [run["report"]["telegram"]["settled"] for run in capped_runs]
    accepted_rates = " and ".join(f"{calls['accepted_per_second']:.1f}" for calls in settled_calls)
    refused_shares = " and ".join(f"{calls['refused_share']:.1%}" for calls in settled_calls)
    broadcast = next(run["report"] for run in runs if "broadcast" in run["options"])
    options = capped_runs[0]["options"]
    return blocks(
        f"**A bot-wide limit.** The bot is not told the limit, and players offer {options['rate']} "
        "guesses/s, so results "
        f"queue up.\nAfter the first {options['settle']} s, Telegram accepted {accepted_rates} messages/s in "
        "those two rows, "
        f"and refused {refused_shares} of the requests.\n"
        f"These players type. About {people_at_once(limited_run(runs))} people would guess at the answered rate, "
        f"if each thought for {THINK_S:g} s and tapped for {_TAPPING_S} s.",
        "**Buttons.** A guess takes one tap per symbol and one to submit; latency runs from that last tap.\n"
        f"The broadcast reached {broadcast['broadcast_delivered']:,} people during its run.",
    )
