"""The `game` commands."""

from __future__ import annotations

from typing import Annotated

import typer

from codemojex.cli import echo
from codemojex.cli.output import JsonLines as Json
from codemojex.cli.output import Limit, show_rows
from codemojex.cli.transaction import transact
from codemojex.settings import BadSettings, read_settings

game = typer.Typer(help="The games that are on.", no_args_is_help=True)


@game.command("list")
def list_games(limit: Limit = 50, as_json: Json = False) -> None:
    """List the games that are on, the newest first."""
    from codemojex.play.upkeep.reports import open_games

    show_rows(transact(lambda tx, _: open_games(tx, limit)), as_json, "no game is on")


@game.command("close")
def close_game(
    number: Annotated[int, typer.Argument(metavar="GAME", help="Its id, from `game list`.")],
) -> None:
    """End a game as if its players had given up: they are told, and see the code. A crack among the guesses wins."""
    from codemojex.play.rooms.votes import end
    from emq import mint

    tz = read_settings().daily_tz
    if transact(lambda tx, now: end(tx, number, now, mint, tz)) is None:
        raise BadSettings(
            f"No game {number} is on that can be ended; the puzzle of a day ends with its day. "
            "`codemojex game list` says what is on."
        )
    echo(f"game {number} is over; a bot that runs tells its players")
