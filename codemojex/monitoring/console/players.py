"""The Players page."""

from __future__ import annotations

from collections.abc import Sequence

from codemojex.config.settings import Settings
from codemojex.scoring.guess_lanes import GuessLanes
from emq.console.history import History
from emq.console.markup import Html, button, join, table, tag
from emq.console.routing import Answer, Page, Request, unavailable_page


async def answer(history: History, settings: Settings, request: Request) -> Answer:
    if history.conn is None:
        return unavailable_page("The queue server is unavailable", history.error)
    lanes = await GuessLanes.of(history.conn, settings)
    if request.form is not None:
        player = int(request.one("player"))
        if request.one("do") == "resume":
            await lanes.resume(player)
            return f"Resumed player {player}."
        await lanes.pause(player)
        return f"Player {player} is paused. Their guesses are accepted but not scored."
    return Page(
        "Players",
        players([(player_id, await lanes.waiting(player_id)) for player_id in await lanes.paused()]),
    )


def players(paused_players: Sequence[tuple[int, int]]) -> Html:
    """Render the paused players and a form to pause another."""
    rows = [
        (
            f"{player}",
            waiting_count,
            tag(
                "form",
                tag("input", type="hidden", name="player", value=player),
                button("Resume", "resume", class_="good"),
                method="post",
            ),
        )
        for player, waiting_count in paused_players
    ]
    id_input = tag(
        "input", name="player", placeholder="Telegram ID", aria_label="Player ID", required=True, size=14
    )
    return join(
        [
            tag(
                "header",
                tag("h1", "Paused players"),
                tag("form", id_input, button("Pause", "pause"), method="post", class_="find"),
                class_="title",
            ),
            table(("Player", "Guesses", ""), rows, "No players are paused."),
        ]
    )
