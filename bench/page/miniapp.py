"""Render the Mini App section of bench/README.md."""

from __future__ import annotations

from bench import checks
from bench.page import capacity, summary
from bench.page.markdown import blocks, table
from bench.page.summary import Headline
from bench.records import Raw

TITLE = "## The Mini App"
_COLUMNS = (
    "Database",
    "Connected",
    "Re-sent",
    "Lost",
    "Doubled",
    "Bot peak, MiB",
    "Bot CPU",
    "Total CPU",
)


def headlines(data: Raw) -> list[Headline]:
    """Return the summary's rows for the "miniapp" benchmark."""
    return capacity.headlines("Mini App", data)


def section(data: Raw) -> str:
    """Render this section from the "miniapp" benchmark's results."""
    runs, first_load = data["runs"], data["first_load"]
    options = runs[0]["options"]
    apps = [run["report"]["miniapp"] for run in runs]
    endings = sum(sum(app["endings"].values()) for app in apps) / sum(
        run["report"]["seconds"] for run in runs
    )
    return blocks(
        TITLE,
        f"In the runs of the {summary.LINK}, each player holds an event stream and guesses "
        f"for {options['seconds']} s, after a ramp-up. The bot has its production defaults.\n"
        f"About {endings:.0f} games end each second; the player then loads the stats and session, "
        "and starts the next game on a new stream. Players take no notes and ask for no reviews.",
        table(_COLUMNS, map(_row, runs)),
        f"{capacity.verdict(data)} The bot sent {sum(app['chat_messages'] for app in apps):,} chat messages.",
        *(
            f"In the run that measured the capacity on {run['database']}, {shed:,} requests were still refused "
            "with 503 when their client stopped retrying. Any guess among them fails the checks, as neither admitted "
            "nor refused. Unlike that client, the app's page keeps retrying a guess."
            for run in data["overload"]
            if (shed := checks.shed_requests(run))
        ),
        "The load is open-loop: latency runs from the moment a guess is due until its result arrives on the stream, "
        "so it includes any wait for a free player.\n"
        "Players connect over loopback, without a TLS proxy. CPU is the share of one core; the total includes the "
        "simulated players and the servers.",
        f"**First load.** The page, all its assets and one language are {first_load['bytes'] / 1000:,.1f} kB "
        f"compressed, in {first_load['files']} files.",
    )


def _row(run: Raw) -> list[str]:
    report = run["report"]
    app = report["miniapp"]
    counts = (app["resends"], report["lost"], app["doubled"])
    return [run["database"], *(f"{count:,.0f}" for count in (app["connected"], *counts)), *_usage(app)]


def _usage(app: Raw) -> list[str]:
    if app["bot_peak_mib"] is None:  # measured only on Linux
        return ["", "", ""]
    shares = app["cpu_share"]
    return [f"{app['bot_peak_mib']:,.0f}", f"{shares['bot']:.0%}", f"{sum(shares.values()):.0%}"]
