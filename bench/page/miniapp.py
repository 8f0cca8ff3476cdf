"""Render the Mini App section of bench/README.md."""

from __future__ import annotations

from bench.page.markdown import blocks, format_failure_warning, not_measured_note, table
from bench.records import Raw

_TITLE = "## The Mini App"
_COLUMNS = (
    "Database",
    "Connected",
    "Answered/s",
    "p50, ms",
    "p99, ms",
    "Re-sent",
    "Lost",
    "Doubled",
    "Bot peak, MiB",
    "Bot CPU",
)


def section(data: Raw | None) -> str:
    """Render this section from the "miniapp" benchmark's results."""
    if data is None:
        return blocks(_TITLE, not_measured_note("The Mini App", "miniapp"))
    runs, first_load = data["runs"], data["first_load"]
    options = runs[0]["options"]
    apps = [run["report"]["miniapp"] for run in runs]
    endings = sum(sum(app["endings"].values()) for app in apps) / sum(
        run["report"]["seconds"] for run in runs
    )
    return blocks(
        _TITLE,
        f"{options['players']:,} players each hold an event stream, and together offer {options['rate']:,} guesses/s "
        f"for {options['seconds']} s, after a ramp-up. The bot has its production defaults.\n"
        f"About {endings:.0f} games end each second; the player then loads the stats and session, "
        "and starts the next game on a new stream. Players take no notes and ask for no reviews.",
        table(_COLUMNS, map(_row, runs)),
        (format_failure_warning(runs) or "Every guess was answered, and every audit was clean.")
        + f" The bot sent {sum(app['chat_messages'] for app in apps):,} chat messages.",
        "The load is open-loop: latency runs from the moment a guess is due until its result arrives on the stream, "
        "so it includes any wait for a free player.\n"
        "Players connect over loopback, without a TLS proxy. Bot CPU is the share of one core.",
        f"**First load.** The page, all its assets and one language are {first_load['bytes'] / 1000:,.1f} kB "
        f"compressed, in {first_load['files']} files, not counting Telegram's script.",
    )


def _row(run: Raw) -> list[str]:
    report = run["report"]
    app, latency = report["miniapp"], report["latencies"]["answer"]
    counts = (
        report["rate_in_window"],
        latency["p50"],
        latency["p99"],
        app["resends"],
        report["lost"],
        app["doubled"],
    )
    has_process_metrics = app["bot_peak_mib"] is not None  # only on Linux
    return [
        run["database"],
        *(f"{count:,.0f}" for count in (app["connected"], *counts)),
        *(
            (f"{app['bot_peak_mib']:,.0f}", f"{app['cpu_share']['bot']:.0%}")
            if has_process_metrics
            else ("", "")
        ),
    ]
