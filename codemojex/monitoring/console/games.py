"""The Games pages: the games in progress, and one game."""

from __future__ import annotations

from collections.abc import Sequence

import emq
from codemojex.config.settings import Settings
from codemojex.monitoring.console.guesses import guess_table
from codemojex.monitoring.console.parts import FETCH_LIMIT, capped_table, game_link, player_link, unix_ms
from codemojex.monitoring.queries import reports
from codemojex.monitoring.queries.reports import FinishedGame, GuessTimes, OpenGame
from codemojex.play.lifecycle.votes import end
from codemojex.play.rooms.rooms import RoomKind
from codemojex.store.clock import SharedClock
from codemojex.store.engine import Store
from emq.console.markup import Content, Html, ago, button, definition_list, join, tag
from emq.console.routing import Answer, Failed, Page, Request, not_found

_OUTCOMES = {"clock": "out of time", "gave_up": "given up, or ended by an operator"}


async def answer(store: Store, settings: Settings, request: Request) -> Answer:
    """Answer a request for the games in progress, or for one game (``id``)."""
    if "id" not in request.query:
        return Page("Games", games(await store.read(lambda tx: reports.open_games(tx, FETCH_LIMIT))))
    number = int(request.query["id"]) if request.query["id"].isdecimal() else 0
    if request.form is not None:
        now, tz = (await SharedClock.of(store))(), settings.daily_tz
        ending = await store.transact(lambda tx: end(tx, number, now, emq.mint, tz))
        return (
            Failed("Nothing changed: this game is not in progress, or is a daily puzzle.")
            if ending is None
            else "The game is over. Its players will be notified."
        )
    found, times = await store.read(
        lambda tx: (
            next(iter(reports.open_games(tx, 1, number)), None) or reports.finished_game(tx, number),
            reports.latest_guesses(tx, FETCH_LIMIT, number),
        )
    )
    if found is None:
        return not_found(
            f"There is no game {request.query['id']} in this database. Retention may have deleted it."
        )
    return Page(f"Game {number}", game(number, found, times))


def games(open_games: Sequence[OpenGame]) -> Html:
    """Render the open games, newest first."""
    rows = [
        (
            game_link(open_game.id),
            open_game.room,
            str(open_game.chat_id or ""),
            f"{open_game.level}, {open_game.mode}",
            open_game.guesses,
            ago(unix_ms(open_game.opened_at)),
            ago(unix_ms(open_game.closes_at)),
        )
        for open_game in open_games
    ]
    columns = ("Game", "Room", "Chat", "Level and mode", "Guesses", "Opened", "Closes")
    return capped_table(columns, rows, "No games in progress.")


def game(number: int, found: OpenGame | FinishedGame, times: Sequence[GuessTimes]) -> Html:
    """Render one game and the timing of its guesses."""
    confirmation = "End this game? Its players will see the code, and get no points for it."
    end_form = tag(
        "form", button("End", "end", confirm=confirmation, class_="bad"), method="post", class_="bar"
    )
    facts: list[tuple[str, Content]] = [
        ("Level", found.level),
        ("Mode", found.mode),
        ("Opened", ago(unix_ms(found.opened_at))),
    ]
    if isinstance(found, OpenGame):
        facts += [
            ("Room", found.room),
            ("Guesses", f"{found.guesses:,}"),
            ("Closes", ago(unix_ms(found.closes_at))),
        ]
    else:
        facts += [
            ("Ended", ago(unix_ms(found.closed_at))),
            ("Outcome", _OUTCOMES.get(found.reason, found.reason.replace("_", " "))),
            ("Winner", found.winner_id and player_link(found.winner_id)),
        ]
    can_end = isinstance(found, OpenGame) and found.room != RoomKind.DAILY
    return join(
        tag("h1", f"Game {number}"), end_form if can_end else None, definition_list(facts), guess_table(times)
    )
