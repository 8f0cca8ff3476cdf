"""Render the section of bench/README.md that compares the bot with a minimal aiogram bot."""

from __future__ import annotations

from bench.baseline.bots import AIOGRAM, OURS
from bench.page.crowd import POLL_SIZE
from bench.page.markdown import blocks, format_rate, medians, table
from bench.page.ratio import Ratio
from bench.records import Raw
from codemojex.monitoring.monitor import FIRST_DELAY_S, HEALTHY_INTERVAL_S

TITLE = "## Compared with a minimal bot"

# The label, the run, the result's key and its format.
_ROWS = (
    ("Quiet: median latency, ms", "quiet", "p50_ms", ",.0f"),
    ("Quiet: CPU time per guess, ms", "quiet", "cpu_ms_per_guess", ".1f"),
    ("Quiet: Bot API calls per guess", "quiet", "calls_per_guess", ".2f"),
    ("Quiet: Bot API calls until the result appears", "quiet", "calls_until_result", ".2f"),
    ("Quiet: memory, MiB", "quiet", "mib", ",.0f"),
    ("Peak: guesses/s", "polling", "rate", ",.0f"),
    ("Peak: CPU time per guess, ms", "polling", "cpu_ms_per_guess", ".2f"),
    ("Peak: memory, MiB", "polling", "mib", ",.0f"),
    ("Idle: share of a core", "quiet", "idle_cpu_share", ".2%"),
    ("Idle: wake-ups per second", "quiet", "idle_wakeups_per_s", ".1f"),
)
_AIOGRAM_NOTES = """
**aiogram is tuned.** It has no limit on connections, no state storage and no filter that needs a thread. Like ours,
it parses JSON in native code, and collects garbage less often.
Its handlers wait 1 ms, so that the next poll leaves first.

**Its cost depends on the keyboard,** which it encodes in each result, and parses again in Telegram's reply.
"""


def section(data: Raw) -> str:
    """Render this section from the "baseline" benchmark's results."""
    plan, latency_ms = data["plan"], data["latency_ms"]
    rows = []
    for label, run, key, spec in _ROWS:
        ours, theirs = (medians(data[run])[name][key] for name in (OURS, AIOGRAM))
        # An idle aiogram bot uses next to nothing, so a ratio would be noise.
        ratio = (
            "" if key.startswith("idle") else Ratio.of(key, data[run][OURS], data[run][AIOGRAM]).describe()
        )
        rows.append([label, format(ours, spec), format(theirs, spec), ratio])
    return blocks(
        TITLE,
        f"The [other bot](baseline/drivers/aiogram_bot.py) uses aiogram {data['aiogram']} and uvloop, keeps its games "
        "in memory, and sends one message per guess.\n"
        "Ours is `codemojex up` with its defaults, on SQLite; its CPU time and memory include Valkey. "
        f"Each result is the median of {plan['rounds']} rounds, and each ratio is [computed within a round](#method).",
        table(("", OURS, AIOGRAM, "Ratio"), rows),
        f"In the quiet run, {plan['quiet_players']} players type {plan['quiet_rate']} guesses/s for "
        f"{plan['quiet_s']} s, with Telegram {latency_ms} ms away. Latency cannot fall below that round trip.\n"
        f"At the peak, {plan['peak_players']:,} players guess as fast as they are answered for {plan['peak_s']} s. "
        "Both bots poll. In one run with a webhook, ours answered "
        f"{format_rate(data['webhook'][OURS]['rate'])} a second.\n"
        f"At {latency_ms} ms, Telegram delivers at most {POLL_SIZE * 1000 / latency_ms:,.0f} updates/s, "
        "and fewer to a bot that commits them first; "
        "see [Throughput limits](../docs/operating/scale.md#throughput-limits). "
        "The ratio of the peak rates mostly reflects that ceiling. The CPU times compare the bots themselves.",
        f"The idle rows cover {plan['idle_s']} s, from {plan['settle_s']} s after the start. "
        f"Our bot checks its health {FIRST_DELAY_S:g} s after it starts, and then every {HEALTHY_INTERVAL_S:g} s.",
        _AIOGRAM_NOTES,
    )
