"""Measure the CPU time to handle worst-case player text.

Each row shows the most expensive filler (a pattern repeated up to the size limit) for one parser or one kind of update.
The time for an update includes its SQLite transaction. The exit code is 1 if a row exceeds the budget.
"""

from __future__ import annotations

import argparse
import asyncio
import sys
import tempfile
import time
from collections.abc import Awaitable, Callable
from functools import partial

from bench.text_inputs import (
    FILLERS,
    MAX_MESSAGE_CHARS,
    TYPICAL_TEXT,
    Entry,
    Fill,
    entries,
    filler_text,
    setup_updates,
)
from codemojex.bot.handlers import command_table
from codemojex.game import overheard, parsing, words
from codemojex.game.calendar import read_clock
from codemojex.game.keyboards import DEFAULT_THEME, Level, keyboard
from codemojex.play.outbox.buttons import read_tap
from codemojex.store import revision
from codemojex.store.engine import open_store
from codemojex.texts import deep_links, markup, options, texts_in, times, zones
from codemojex.texts.symbols import vocabulary
from tests.support.intake import IntakeHarness

BUDGET_MS = 20.0
_RUNS = 3

Run = Callable[[Fill], Awaitable[float]]
"""A function that processes one generated text and returns the CPU time that took, in seconds."""


def _parsers() -> dict[str, Callable[[str], object]]:
    keys, known_words, texts = keyboard(DEFAULT_THEME, Level.HARD), vocabulary(), texts_in("en")
    return {
        "parsing.emojis": parsing.extract_emojis,
        "words.read": lambda text: words.read(text, keys.chars, [keys.places], known_words),
        "words.symbol": lambda text: words.parse_symbol(text, keys.chars, known_words),
        "overheard.overhear": lambda text: overheard.extract_group_guess(text[:256], keys, known_words),
        "calendar.read_clock": read_clock,
        "times.read_time": lambda text: times.read_time(times.translate_keywords(text.split())),
        "zones.find": zones.find,
        "options.option": options.option,
        "options.closest_name": options.closest_name,
        "suggest_command": lambda text: texts.suggest_command(f"/{text}", command_table().listed()),
        "deep_links.pasted_code": deep_links.pasted_code,
        "buttons.read_tap": read_tap,
        # These render names and titles. Bypass their caches, which would hide the cost.
        "markup.sanitize": markup.sanitize.__wrapped__,
        "markup.short_name": markup.short_name.__wrapped__,
        "markup.looks_blank": markup.looks_blank.__wrapped__,
        "screen reader": lambda text: texts_in("en-x-words").adapt_text(markup.sanitize(text)),
    }


async def _time_parser(parser: Callable[[str], object], fill: Fill) -> float:
    text = fill(MAX_MESSAGE_CHARS)
    started_at = time.process_time()
    parser(text)
    return time.process_time() - started_at


async def _time_update(harness: IntakeHarness, entry: Entry, fill: Fill) -> float:
    update = entry.update(harness, fill)
    started_at = time.process_time()
    await harness.take(update)
    return time.process_time() - started_at


async def _report(name: str, run: Run) -> float:
    """Time ``run`` with every filler, print the slowest result, and return its time in milliseconds."""

    async def best_ms(fill: Fill) -> float:
        return 1_000 * min([await run(fill) for _ in range(_RUNS)])

    ordinary_ms = await best_ms(lambda _: TYPICAL_TEXT)
    worst_ms, filler = max(
        [(await best_ms(partial(filler_text, candidate)), candidate) for candidate in FILLERS]
    )
    print(f"{name:<36}{worst_ms:8.2f} ms {worst_ms / max(ordinary_ms, 0.001):8.1f}x  {filler}")
    return worst_ms


async def _measure(database_url: str) -> float:
    print(f"{'':<36}{'worst':>11} {'ordinary':>9}  filler")
    timings_ms = [await _report(name, partial(_time_parser, parser)) for name, parser in _parsers().items()]
    harness = IntakeHarness(open_store(database_url))
    try:
        for entry in entries():
            await harness.take(*setup_updates(harness))
            timings_ms.append(await _report(entry.name, partial(_time_update, harness, entry)))
    finally:
        await harness.store.aclose()
    return max(timings_ms)


def main() -> int:
    """Print the table, and return the exit code."""
    argparse.ArgumentParser("python -m bench.worst_text", description=__doc__).parse_args()
    with tempfile.TemporaryDirectory() as folder:
        database_url = f"sqlite:///{folder}/game.sqlite3"
        revision.upgrade(database_url)
        worst_ms = asyncio.run(_measure(database_url))
    print(f"The worst case takes {worst_ms:.1f} ms; the budget is {BUDGET_MS:g} ms.")
    return int(worst_ms > BUDGET_MS)


if __name__ == "__main__":
    sys.exit(main())
