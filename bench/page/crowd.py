"""Render the crowd benchmark: a section of bench/README.md, which can also compare this version with a commit."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from statistics import median
from typing import Any

from bench import checks
from bench.baseline.bots import AIOGRAM
from bench.crowd import app, chat, measuring, rush, search
from bench.crowd.bounded import GENERATOR
from bench.crowd.subjects import CURRENT, LATENCY_MS
from bench.crowd.visitors import EXTRAS_EVERY, GROUP_SIZE, THINK_S
from bench.databases import SQLITE
from bench.page.markdown import blocks, table
from bench.page.ratio import Ratio
from bench.records import Raw

Runs = Sequence[Raw]
Column = Callable[[Runs], str]

POLL_SIZE = 100
"""The most updates that getUpdates returns."""

_METHOD = f"""
- **The system** is one process with all the roles of `codemojex up` and its production defaults, on a new database for each run. The daily always has a weekday's level. Every Bot API request takes {LATENCY_MS} ms, and Telegram enforces its per-chat limits.
  A relay adds the distance to PostgreSQL. The simulated people, Telegram and all servers share one machine, so only ratios from one run carry over to another. The bots take turns.
- **In a rush,** new people arrive at a fixed rate, whatever the bot does. Each thinks for about {THINK_S:g} s before a guess, wins with the last one, shares the result, and leaves after waiting {rush.PATIENCE_S:g} s for anything.
  They read the code from the database, because solving it would take CPU time from the bot.
- **In chat,** they make {chat.GUESSES} guesses by tapping a key a second. Of ten people, {chat.MIX.count(chat.LINK)} follow the daily's link, and {chat.MIX.count(chat.GREETING)} press Play on the greeting, which opens a first solo game.
  The rest are in groups of {GROUP_SIZE}: {chat.MIX.count(chat.POST)} press Play on the daily post, and {chat.MIX.count(chat.RACE)} race on the shared board. One in {EXTRAS_EVERY} of those who play in private takes a hint, and one in {EXTRAS_EVERY} of the daily's players sets a reminder.
- **In the Mini App,** they make {app.GUESSES} guesses in the daily, and one in {app.POST_EVERY} comes from a group's post. Hints and reminders come at the end of a visit, which people reach only in the rush that is followed to its end.
  They send the requests, timeouts, retries, long polls and fallback reads of that version's page. They connect over loopback, and do not download the page's files.
  Each holds one of the bot's connections, so a rush has at most about {measuring.MAX_APP_PEOPLE:,} people. On a fast machine, that shortens the overload, and the bot's event streams limit the search's rate.
- **A search's rush ends once its question is answered,** which is before the last people have finished. A longer rush holds a lower rate, because the bot's backlog has more time to grow.
- **A result's latency** runs from the tap on ✅, or from sending the guess, until the result is shown. A guess without a result counts with the time that it had waited.
- **Every run is checked.** At its end, the updates that still wait at Telegram are withdrawn. Any other guess in a chat, and any guess that the app accepted, is lost unless it is scored and delivered. The full audit follows.
"""  # noqa: E501


def section(results: Raw) -> str:
    """Render the section of bench/README.md for the "crowd" benchmark."""
    return blocks("## A crowd", *_parts(results), "### How the crowd is measured", _METHOD)


def _parts(results: Raw) -> Iterator[str]:
    for part, (title, text, columns) in _PARTS.items():
        cells = [
            (version, database, runs)
            for version, by_database in results.get(part, {}).items()
            for database, runs in by_database.items()
            if runs
        ]
        if cells:
            cells.sort(key=lambda cell: (cell[0] == AIOGRAM, cell[1] != SQLITE, cell[1], cell[0] == CURRENT))
            rows = (
                [version, database or "None", *(column(runs) for column in columns.values())]
                for version, database, runs in cells
            )
            yield blocks(
                f"### {title}",
                text.format(rounds=len(cells[0][2]), **cells[0][2][0]),
                table(("Bot", "Database", *columns), rows, labels=2),
                "\n".join(_ratios(results[part])) if part in measuring.COMPARED_PARTS else "",
            )
    if failures := list(checks.crowd_failures(results)):
        yield f"**Some runs failed their checks:** {'; '.join(failures)}."
    else:
        yield "No guess was lost in any run, and every audit was clean."


def _ratios(by_version: Raw) -> Iterator[str]:
    """Compare this version's rate with that of each other bot that ran as many rounds."""
    for database, ours in by_version.get(CURRENT, {}).items():
        for version, by_database in by_version.items():
            theirs = by_database.get("" if version == AIOGRAM else database, [])
            is_paired = version != CURRENT and 0 < len(ours) == len(theirs)
            if is_paired and all(run["guesses_per_s"] for run in theirs):
                ratio = Ratio.of("guesses_per_s", ours, theirs).describe(f"that of {version}")
                yield f"- With {database}, the rate is {ratio}."


def _median(runs: Runs, path: str) -> float | None:
    """Return the median of a value such as ``result_ms.p50``, or None unless every run has it."""
    name, _, key = path.partition(".")
    values: list[Any] = [(run.get(name) or {}).get(key) if key else run.get(name) for run in runs]
    return None if not values or None in values else float(median(values))


def _column(path: str, spec: str = ",.0f", missing: str = "") -> Column:
    return lambda runs: missing if (value := _median(runs, path)) is None else format(value, spec)


def _at_limit(path: str, spec: str = ",.0f", *, held: bool = True) -> Column:
    """Return a column for the search's highest rate that held, or else for its lowest that did not."""
    return lambda runs: _column(path, spec, "none")(_bound(runs, held=held))


def _bound(runs: Runs, *, held: bool = True) -> Runs:
    run = search.bounds(runs)[not held]
    return [run] if run else []


def people_at_once(runs: Runs) -> str:
    """Return the number of people who can tap at once, as the page prints it."""
    people = median(run["guesses_per_s"] * (THINK_S + run["taps_per_guess"]) for run in runs)
    return f"{'over ' * any(run['ran_out_of_players'] for run in runs)}{round(people, -1):,.0f}"


def result_s(runs: Runs) -> str:
    """Return the median latency of a result, in seconds."""
    return f"{median(run['result_ms']['p50'] for run in runs) / 1_000:.1f}"


def held_rate(runs: Runs) -> str:
    """Return the highest rate of arrivals that a search held, as the page prints it."""
    return _at_limit("rate")(runs)


_RESULT = {"Result p50, ms": _column("result_ms.p50"), "Result p95, ms": _column("result_ms.p95")}
_ANSWERED = {"Guesses": _column("sent"), "Answered": _column("answered")}
_TAP = {"Toast p50, ms": _column("tap_ms.p50")}
_MEMORY = {"Bot, MiB": _column("bot_mib")}
_SEARCH = {
    "Held, people/s": _at_limit("rate"),
    "Not held, people/s": _at_limit("rate", held=False),
    "Most playing at once": _at_limit("most_playing"),
    "Result p50, ms": _at_limit("result_ms.p50"),
    "Result p95, ms": _at_limit("result_ms.p95"),
    "Generator's CPU": _at_limit(f"cpu_share.{GENERATOR}", ".0%"),
}
_SEARCH_TEXT = (
    f"People arrive for {{seconds:g}} s. A rate is held if everyone gets a board within {rush.PROMPT_S:g} s. "
    "The limit lies between the two rates, and the other columns describe the run that held. "
    'If the second rate is "none", the search ended before it reached the limit.'
)

# Each part's title, its introduction, which can quote the values of its first run, and its columns.
_PARTS: Mapping[str, tuple[str, str, Mapping[str, Column]]] = {
    "capacity": (
        "How many people can play at once, by tapping",
        "Players of the daily tap once a second, and more join until the bot falls behind. A guess is "
        "{taps_per_guess} taps, and the rate is that of the answered taps divided by that number.\n"
        f"**People at once** is calculated from it, for people who also think for {THINK_S:g} s before each guess. "
        "It is the limit, so plan for about half of it.\n"
        "The [aiogram bot](#compared-with-a-minimal-bot) answers a key with a toast, and ✅ with a message. "
        "Our CPU time includes the servers. Each result is the median of {rounds} runs.\n\n"
        "**Polling sets a ceiling for both bots.** "
        f"A poll returns at most {POLL_SIZE} updates and takes {LATENCY_MS} ms, "
        f"which allows {POLL_SIZE * 1000 / LATENCY_MS:,.0f} taps a second, or fewer if the bot commits them first. "
        "A ratio near 1 therefore shows that both bots are near that ceiling, not that they cost the same.\n"
        "This Telegram has no [bot-wide limit](#rate-limits-and-buttons) on messages.",
        {
            "People at once": people_at_once,
            "Tapped guesses/s": _column("guesses_per_s", ".1f"),
            "CPU per guess, ms": _column("cpu_ms_per_guess", ".1f"),
            "Result p50, ms": _column("result_ms.p50"),
        },
    ),
    "tappers": (
        "Tapping players, with groups",
        "{players} players tap once a second, and start together. Three in ten share the boards of groups of 20.",
        _ANSWERED | _RESULT | _TAP,
    ),
    "chat": ("A rush in chat", _SEARCH_TEXT, _SEARCH),
    "long": (
        "A long rush in chat",
        "People arrive for {seconds:g} s, at half of the rate that held, and the run lasts until all have finished.",
        {"People/s": _column("rate", "g"), "Arrived": _column("arrived"), "Finished": _column("finished")}
        | {"Board p95, ms": _column("board_ms.p95")}
        | _RESULT,
    ),
    chat.LINK: ("A rush through the daily's link", _SEARCH_TEXT, _SEARCH),
    chat.GREETING: ("A rush through the greeting", _SEARCH_TEXT, _SEARCH),
    "app": ("A rush in the Mini App", _SEARCH_TEXT, _SEARCH),
    "followed": (
        "A rush in the Mini App, to its end",
        "People arrive for {seconds:g} s, at half of the rate that held, and the run lasts until all have finished. "
        "It fails if anyone gives up after getting a board. A guess counts as refused if the app never accepted it.",
        {
            "People/s": _column("rate", "g"),
            "Arrived": _column("arrived"),
            "Finished": _column("finished"),
            "Gave up": _column("gave_up"),
            "Hints": _column("hints"),
            "Joined from a post": _column("joins"),
            "Refused guesses": _column("refused_guesses"),
            "Lost guesses": _column("lost"),
            **_RESULT,
        },
    ),
    "overload": (
        "More people than the Mini App can hold",
        f"People arrive at {measuring.OVERLOAD_FACTOR:g} times the rate that held, and the run continues for up to "
        f"{rush.RECOVERY_S:g} s after the last. **Refused** counts those who were turned away at least once.\n"
        f"After the rush, one newcomer arrives each second. Service is normal from the first of {rush.NORMAL_COUNT} "
        f"in a row who get a board within {rush.NORMAL_S:g} s without a refusal.",
        {
            "Rush, s": _column("seconds", "g"),
            "Arrived": _column("arrived"),
            "Got a board": _column("boards"),
            f"Within {rush.PROMPT_S:g} s": _column("prompt_boards"),
            "Refused": _column("refused"),
            **_RESULT,
            "Normal after, s": _column("normal_after_s", missing="not yet"),
            "Generator's CPU": _column(f"cpu_share.{GENERATOR}", ".0%"),
        },
    ),
    "typed": (
        "Typed guesses at capacity",
        "{players} players type in private chats, each as soon as their last guess is answered.",
        {"Guesses/s": _column("guesses_per_s")} | _MEMORY,
    ),
    "quiet": ("A quiet bot", "{players} players type a few guesses a second.", _RESULT | _MEMORY),
    "quiet-taps": ("A quiet bot, with taps", "{players} players tap once a second.", _RESULT | _TAP),
}
