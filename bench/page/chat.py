"""Render the sections of bench/README.md on play in chats, with production defaults."""

from __future__ import annotations

from collections.abc import Sequence

from bench.crowd.subjects import DAILY_LEVEL
from bench.crowd.visitors import THINK_S
from bench.page import capacity, summary
from bench.page.markdown import blocks, table
from bench.page.summary import Headline
from bench.records import Raw

LOAD_TITLE = "## The game with production defaults"
SCENARIOS_TITLE = "## Rate limits and buttons"

_TAPPING_S = DAILY_LEVEL.places + 1  # the emojis and ✅, at one tap a second
_COLUMNS = ("Scenario", "Seconds", "Answered/s", "p50, ms", "p99, ms", "429 responses", "Lost")


def headlines(data: Raw) -> list[Headline]:
    """Return the summary's rows for the "load" benchmark."""
    return capacity.headlines("Chat", data)


def load(data: Raw) -> str:
    """Render the section for the "load" benchmark."""
    runs = data["runs"]
    options = runs[0]["options"]
    return blocks(
        LOAD_TITLE,
        f"The first rows of the {summary.LINK} are {options['seconds']} s of play in private chats, with a bot "
        f"process and a worker process.\nEvery Bot API request takes {options['latency-ms']} ms, "
        f"the bot's rate limits are on, and Telegram enforces its per-chat limits.\n{capacity.verdict(data)}",
        "These are the medians of a guess's three stages. They add up to more than its latency, because Telegram's "
        "confirmation arrives after the player has seen the result.",
        table(
            ("", "Sent to admitted, ms", "Admitted to scored, ms", "Scored to confirmed, ms"),
            map(_stages, runs),
        ),
        "### Overload in chats",
        f"These runs of {data['overload'][0]['options']['seconds']} s measured the capacity. Updates wait at Telegram, "
        "so the latency is that of the backlog. A guess is skipped if every player is waiting for a result.",
        capacity.overload_table(
            data,
            {"Skipped": lambda run: run["report"]["held_back"], "Lost": lambda run: run["report"]["lost"]},
        ),
    )


def scenarios(data: Raw) -> str:
    """Render the section for the "scenarios" benchmark."""
    runs = data["runs"]
    return blocks(
        SCENARIOS_TITLE, table(_COLUMNS, map(_row, runs)), capacity.verdict(data), _scenario_notes(runs)
    )


def soak(data: Raw) -> str:
    """Render the section for the "soak" benchmark."""
    runs = data["runs"]
    return blocks(
        "## Sustained load",
        table(_COLUMNS, map(_row, runs)),
        capacity.verdict(data),
        _memory(runs[0]["report"]),
    )


def groups(data: Raw) -> str:
    """Render the section for the "groups" benchmark."""
    return blocks("## A lively group", _group_activity(data["runs"]), capacity.verdict(data))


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
    if "taps" in options:
        return f"{options['players']:,} players tap once a second" + ", during a broadcast" * (
            "broadcast" in options
        )
    return f"{options['players']:,} players type {options['rate']:,} guesses/s"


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


def _scenario_notes(runs: Sequence[Raw]) -> str:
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


def _stages(run: Raw) -> list[str]:
    stages = ("sent to admitted", "admitted to scored", "scored to told")
    return [run["database"], *(f"{run['report']['latencies'][stage]['p50']:,.0f}" for stage in stages)]


def _memory(report: Raw) -> str:
    samples = report["memory"]
    if not samples:
        return ""
    moments = [samples[len(samples) // 5], samples[len(samples) // 2], samples[-1]]
    times = ", ".join(f"{sample['second']:.0f}" for sample in moments)
    roles = "; ".join(
        f"{role} " + ", ".join(f"{sample['mib'][role]:.0f}" for sample in moments)
        for role in ("bot", "worker", "Valkey")
    )
    return f"**Memory.** Resident memory in MiB after {times} s: {roles}."


def _group_activity(runs: Sequence[Raw]) -> str:
    options, reports = runs[0]["options"], [run["report"]["groups"] for run in runs]
    sent, lost = (sum(run["report"][key] for run in runs) for key in ("sent", "lost"))
    return (
        f"{options['members']} members chat and guess for {options['seconds']} s, "
        f"in {len(runs)} runs that cover privacy mode on and off. Of {sent:,} guesses, {lost} were lost.\n"
        f"At most {max(report['distance_max'] or 0 for report in reports)} messages separated a guess from its result, "
        f"and the bot sent, edited or pinned at most {max(report['most_per_minute'] for report in reports)} "
        "messages in any minute."
    )
