"""The Guesses pages: the newest guesses, and the steps of one guess."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from codemojex.config.settings import Settings
from codemojex.monitoring.console.parts import (
    FETCH_LIMIT,
    age_ms,
    capped_table,
    game_link,
    guess_link,
    player_link,
    unix_ms,
)
from codemojex.monitoring.queries import reports
from codemojex.monitoring.queries.reports import GuessTimes, Step
from codemojex.store.engine import Store
from emq import is_valid
from emq.console.markup import Content, Html, ago, join, table, tag
from emq.console.routing import Answer, Page, Request
from emq.monitoring.display import format_age
from emq.queue.search import extract_job_id


async def answer(store: Store, settings: Settings, request: Request) -> Answer:
    """Answer a request for the newest guesses, or for one guess (``id``)."""
    id = extract_job_id(request.query.get("id", ""))
    if id:
        steps = await store.read(lambda tx: reports.trace_guess(tx, id)) if is_valid(id) else []
        return Page(id, trace(id, steps, settings.guess_queue if settings.guess_shards == 1 else ""))
    latest_guesses = await store.read(lambda tx: reports.latest_guesses(tx, FETCH_LIMIT))
    return Page("Guesses", guesses(latest_guesses))


def _latency_cell(guess: GuessTimes, at: datetime | None) -> Content:
    return tag("em", "pending") if at is None else format_age(age_ms(guess.admitted_at, at))


def _reply_cell(guess: GuessTimes) -> Content:
    if guess.in_app:
        return tag("em", "in the app")
    if guess.dropped_at and not guess.told_at:
        return tag("em", "dropped", class_="bad")
    return _latency_cell(guess, guess.told_at)


def guess_table(times: Sequence[GuessTimes]) -> Html:
    """Render guesses with their latency from admission to each stage."""
    rows = [
        (
            guess_link(guess.id),
            player_link(guess.player_id),
            game_link(guess.game_id),
            ago(unix_ms(guess.admitted_at)),
            _latency_cell(guess, guess.scored_at),
            _reply_cell(guess),
        )
        for guess in times
    ]
    columns = ("Guess", "Player", "Game", "Admitted", "Scored after", "Replied after")
    return capped_table(columns, rows, "There are no guesses.")


def guesses(latest_guesses: Sequence[GuessTimes]) -> Html:
    """Render the newest guesses and a search form."""
    id_input = tag(
        "input", name="id", placeholder="JOB…", aria_label="Find a guess by ID", required=True, size=16
    )
    form = tag("form", id_input, tag("button", "Trace"), class_="find")
    return join(
        [
            tag("header", tag("h1", "Guesses"), form, class_="title"),
            guess_table(latest_guesses),
        ]
    )


def trace(id: str, steps: Sequence[Step], queue: str) -> Html:
    """Render a guess's steps from update to reply. ``queue`` is the queue that holds its job, if known."""
    if not steps:
        return tag("p", f"There is no guess {id} in this database.", class_="empty")
    started_at = next((step.at for step in steps if step.at), None)
    is_scored = any(step.what == "scored" and step.at for step in steps)
    rows = [
        (
            step.label.capitalize(),
            tag("time", f"{step.at:%H:%M:%S.%f}"[:-3], title=f"{step.at:%Y-%m-%d} UTC")
            if step.at
            else tag("em", "not yet"),
            f"+{format_age(age_ms(started_at, step.at))}" if step.at else None,
            tag("p", step.about) if step.about else None,
        )
        for step in steps
    ]
    return join(
        [
            tag("h1", id),
            table(("Step", "Time (UTC)", "Elapsed", "Details"), rows),
            None
            if is_scored or not queue
            else tag("p", tag("a", "View the job in the queue", href=f"/queue/{queue}/job?id={id}")),
        ]
    )
