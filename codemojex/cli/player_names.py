"""Find the player whom a command's argument names."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Annotated

import typer

from codemojex.cli import echo
from codemojex.cli.arguments import require_utf8
from codemojex.cli.transaction import with_store
from codemojex.config.errors import CommandError

if TYPE_CHECKING:
    from codemojex.monitoring.queries.player_lookup import FoundPlayer

# Telegram's ids have at most 52 significant bits; the ids of forgotten players are negative.
_MAX_PLAYER_ID = 2**61

PartialName = Annotated[
    str, typer.Argument(callback=require_utf8, help="Part of a name, an exact @username, or a Telegram ID.")
]
Name = Annotated[
    str, typer.Argument(callback=require_utf8, help="A whole name, an exact @username, or a Telegram ID.")
]


class NoSinglePlayer(CommandError):
    """A name matches no player, or several."""


def find_one(name: str) -> FoundPlayer:
    """Return the only player whom ``name`` matches. A whole name or username is preferred to a part of one."""
    from codemojex.monitoring.queries.player_lookup import find_players

    matches = with_store(lambda store, _: find_players(store.read, name, 2)) if name.strip() else []
    candidates = [player for player in matches if player.is_named(name)] or matches
    if not candidates:
        raise NoSinglePlayer(f"No player matches {name!r}; search with `codemojex player find NAME`.")
    if len(candidates) > 1:
        raise NoSinglePlayer(f"Several players match {name!r}; use an ID from `codemojex player find NAME`.")
    return candidates[0]


def player_id(name: str) -> int:
    """Return the ID that a command acts on, and say on stderr whom a name matched.

    A number is always an ID, and is not looked up: its player may not have written to the bot yet.

    Raises:
        typer.BadParameter: ``name`` is not the whole name or the @username of exactly one player.
    """
    if re.fullmatch(r"\s*[+-]?\d[\d_]{0,99}\s*", name):
        number = int(name.replace("_", ""))
        if abs(number) > _MAX_PLAYER_ID:
            raise typer.BadParameter(f"an ID must be between {-_MAX_PLAYER_ID} and {_MAX_PLAYER_ID}")
        return number
    try:
        player = find_one(name)
    except NoSinglePlayer as error:
        raise typer.BadParameter(str(error)) from None
    names = " ".join(f"{player.name}, @{player.username}".split() if player.username else player.name.split())
    if not player.is_identified_by(name):
        raise typer.BadParameter(
            f"{name!r} only partly matches player {player.id} ({names}); "
            "give the whole name, the @username or the ID."
        )
    echo(f"{name!r} matches player {player.id} ({names}).", err=True)
    return player.id
