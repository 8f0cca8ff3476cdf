"""The `game` commands."""

from __future__ import annotations

from typing import Annotated

import typer

from codemojex.cli.arguments import JsonLines, Limit, valid_id
from codemojex.cli.common import Json
from codemojex.cli.output import show_list, show_result
from codemojex.cli.transaction import read, transact
from codemojex.config.errors import CommandError
from codemojex.config.settings import read_settings

app = typer.Typer(help="List or close open games.", no_args_is_help=True)


@app.command("list")
def list_games(limit: Limit = 50, as_json: JsonLines = False) -> None:
    """List open games, newest first."""
    from codemojex.monitoring.queries.reports import open_games

    show_list(lambda rows: read(lambda tx, _: open_games(tx, rows)), limit, as_json, "No open games.")


@app.command()
def close(
    game: Annotated[int, typer.Argument(callback=valid_id, help="Game ID, from `game list`.")],
    as_json: Json = False,
) -> None:
    """End a game, and show its players the code. It changes no rating and earns no points.

    A pending correct guess still wins, and a game whose time is already up is scored as usual.
    """
    from codemojex.play.lifecycle.votes import end
    from emq import mint

    tz = read_settings().daily_tz
    if transact(lambda tx, now: end(tx, game, now, mint, tz)) is None:
        raise CommandError(f"Game {game} is not open, or is a daily puzzle, which cannot be closed early.")
    show_result(as_json, f"Closed game {game}. The bot will notify its players.", game=game, closed=True)
