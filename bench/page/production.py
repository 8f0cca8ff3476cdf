"""Render the first section of bench/README.md: the game's performance with production defaults."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from bench.page.chart import Point, render_svg
from bench.page.markdown import blocks, format_failure_warning, not_measured_note, table
from bench.records import Raw

CHART_PATH = "results/latency.svg"

_COLUMNS = ("Scenario", "Seconds", "Answered/s", "p50, ms", "p99, ms", "429 responses", "Lost")
_POLL_SIZE = 100  # the most updates that getUpdates returns


def section(data: Mapping[str, Raw]) -> str:
    """Render this section from the results of the "load", "soak", "scenarios" and "groups" benchmarks."""
    load, soak, scenarios, groups = (
        data[name]["runs"] if name in data else [] for name in ("load", "soak", "scenarios", "groups")
    )
    headline = [run for run in load if run["options"]["rate"] == data["load"]["target"]]
    table_runs, all_runs = [*soak, *headline, *scenarios], [*soak, *load, *scenarios, *groups]
    return blocks(
        "## The game with production defaults",
        _setup(table_runs) if table_runs else "",
        table(_COLUMNS, map(_row, table_runs)) if table_runs else "",
        _checks(all_runs) if all_runs else "",
        _scenarios(scenarios)
        if scenarios
        else not_measured_note("Play with buttons or under a bot-wide limit", "scenarios"),
        _stages(soak[0]["report"]) if soak else "",
        _memory(soak[0]["report"]) if soak else not_measured_note("Memory under sustained load", "soak"),
        _groups(groups) if groups else not_measured_note("A lively group", "groups"),
        "### Latency against load",
        _load(load) if load else not_measured_note("This", "load"),
    )


def chart(load: Raw) -> str:
    """Return the SVG latency chart for the "load" benchmark's results."""
    series: dict[str, list[Point]] = {}
    for run in load["runs"]:
        latency = run["report"]["latencies"]["answer"]
        series.setdefault(run["database"], []).append(
            Point(run["options"]["rate"], latency["p50"], latency["p99"])
        )
    return render_svg(series)


def _setup(runs: Sequence[Raw]) -> str:
    return (
        f"Players guess in private chats. Every Bot API request takes {runs[0]['options']['latency-ms']} ms, "
        "the bot's rate limits are on, and Telegram enforces its per-chat limits.\n"
        "The database is SQLite unless the row says otherwise."
    )


def _label(run: Raw) -> str:
    options = run["options"]
    if "global-limit" in options:
        senders = options.get("notifiers", 1)
        return f"Telegram accepts {options['global-limit']} messages/s, {senders} sender{'s' * (senders > 1)}"
    if "taps" in options:
        return f"{options['players']:,} players tap once a second" + ", during a broadcast" * (
            "broadcast" in options
        )
    database = "" if run["database"] == "SQLite" else f", {run['database']}"
    return f"{options['players']:,} players type {options['rate']:,} guesses/s{database}"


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


def _checks(runs: Sequence[Raw]) -> str:
    violations = sum(run["report"]["telegram"]["chat_violations"] for run in runs)
    count = f"**{violations:,}** requests" if violations else "No request"
    limits = f"{count} exceeded a per-chat limit."
    return (
        f"{limits} {format_failure_warning(runs) or 'Every guess was answered, and every audit was clean.'}"
    )


def _scenarios(runs: Sequence[Raw]) -> str:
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
        f"and refused {refused_shares} of the requests.",
        "**Buttons.** A guess takes one tap per symbol and one to submit; latency runs from that last tap.\n"
        f"The broadcast reached {broadcast['broadcast_delivered']:,} people during its run.",
    )


def _stages(report: Raw) -> str:
    admit_ms, score_ms, send_ms = (
        report["latencies"][stage]["p50"]
        for stage in ("sent to admitted", "admitted to scored", "scored to told")
    )
    return (
        f"**Where the time goes.** In the longest run, the median guess took {admit_ms:,.0f} ms to be polled and "
        f"admitted, {score_ms:,.0f} ms to be scored, and {send_ms:,.0f} ms until Telegram confirmed its result."
    )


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
    return f"**Memory.** Resident memory in MiB after {times} s of the longest run: {roles}."


def _groups(runs: Sequence[Raw]) -> str:
    options, reports = runs[0]["options"], [run["report"]["groups"] for run in runs]
    sent, lost = (sum(run["report"][key] for run in runs) for key in ("sent", "lost"))
    return (
        f"**A lively group.** {options['members']} members chat and guess for {options['seconds']} s, "
        f"in {len(runs)} runs that cover privacy mode on and off. Of {sent:,} guesses, {lost} were lost.\n"
        f"At most {max(report['distance_max'] or 0 for report in reports)} messages separated a guess from its result, "
        f"and the bot sent, edited or pinned at most {max(report['most_per_minute'] for report in reports)} "
        "messages in any minute."
    )


def _load(runs: Sequence[Raw]) -> str:
    latency_ms = runs[0]["options"]["latency-ms"]
    return blocks(
        f"![Median and 99th percentile latency against the offered load]({CHART_PATH})",
        "Latency cannot fall below one round trip: half to fetch the guess and half to send the result.\n"
        f"Polling also limits throughput. A request returns at most {_POLL_SIZE} updates, and the bot "
        "commits them before it asks for more,\n"
        f"so at this latency it can never receive more than {_POLL_SIZE * 1000 / latency_ms:,.0f} updates/s. "
        "Commands such as `/new` count toward that.\n"
        "See [Throughput limits](../docs/operating/scale.md#throughput-limits) for the remedies.",
    )
