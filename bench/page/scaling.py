"""Render the section of bench/README.md on the gain from more processes."""

from __future__ import annotations

from statistics import median

from bench.page.markdown import blocks, format_rate, table
from bench.page.ratio import Ratio
from bench.records import Raw
from bench.scaling import loads, players

TITLE = "## More processes"
_MEASURES = {
    "worker": "Guesses scored",
    "bot": "Guesses admitted from the Mini App",
    "notifier": "Messages sent, if each has a core",
}


def section(data: Raw) -> str:
    """Render this section from the "scaling" benchmark's results."""
    if not (roles := data["roles"]):
        return blocks(TITLE, "Not measured, because PostgreSQL was not available.")
    rows = [
        [
            f"{runs['count']} {role}s",
            _MEASURES[role],
            *(format_rate(median(run["per_s"] for run in runs[name])) for name in ("one", "many")),
            Ratio.of("per_s", runs["many"], runs["one"]).describe(),
        ]
        for role, runs in roles.items()
    ]
    violations = ", ".join(data["violations"])
    return blocks(
        TITLE,
        f"Everyone plays one daily. A relay puts PostgreSQL {loads.ROUND_TRIP_MS} ms away, so that the workers and "
        "bots wait instead of computing, and only the locks that they share limit them.\n"
        "**Their gains carry over to a near database with enough cores, but their rates do not.** "
        f"Each result is the median of {len(roles['worker']['one'])} rounds.",
        table(("Processes", "Measure", "One, per second", "All, per second", "Gain"), rows, labels=2),
        f"- **Workers** score a backlog in which one guess in {players.FINISH_EVERY} is the code. "
        f"One of those finishers in {players.MEMBER_EVERY} is in a group's contest.\n"
        f"- **Bots** each have {loads.REQUESTS_PER_BOT} requests in flight.\n"
        "- **Notifiers** send a backlog of results, as after an outage. Their rate is calculated from their CPU time.",
        f"**The audit failed:** {violations}." if violations else "The audit was clean.",
    )
