"""The `player` commands."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Awaitable, Callable
from datetime import datetime
from typing import TYPE_CHECKING, Annotated, TypeVar

import typer

from codemojex.cli import echo
from codemojex.cli.output import JsonLines as Json
from codemojex.cli.transaction import transact
from codemojex.settings import BadSettings, read_settings

if TYPE_CHECKING:
    from sqlalchemy import Connection


T = TypeVar("T")


player_app = typer.Typer(
    help="Pause or ban a player; export what is stored about them, or forget them.", no_args_is_help=True
)

# Telegram's ids have at most 52 significant bits; those of forgotten players are negative.
PlayerId = Annotated[int, typer.Argument(min=-(2**61), max=2**61, help="The player's Telegram id.")]


@player_app.command()
def pause(player: PlayerId, as_json: Json = False) -> None:
    """Score no more of a player's guesses: they are admitted and wait. Those in hand are still scored.

    It holds until `resume`, through restarts of everything but a queue server that loses its data.
    """
    from codemojex.scoring.guess_lanes import GuessLanes

    async def steer(lanes: GuessLanes) -> int:
        await lanes.pause(player)
        return await lanes.waiting(player)

    waiting = _on_the_queue(steer)
    _say(player, True, waiting, as_json)
    if asyncio.run(_is_known(player)) is False:
        _say_unknown(player, "resume")


def _say_unknown(player: int, undo: str) -> None:
    echo(
        f"codemojex: nobody with the id {player} has written to this bot yet. "
        f"If that is a slip: codemojex player {undo} {'-- ' if player < 0 else ''}{player}",
        err=True,
    )


@player_app.command()
def resume(player: PlayerId, as_json: Json = False) -> None:
    """Score a player's guesses again, those that wait first."""
    from codemojex.scoring.guess_lanes import GuessLanes

    async def steer(lanes: GuessLanes) -> int:
        await lanes.resume(player)
        return await lanes.waiting(player)

    _say(player, False, _on_the_queue(steer), as_json)


@player_app.command()
def paused(as_json: Json = False) -> None:
    """List the players who are paused, and how many of their guesses wait."""
    from codemojex.scoring.guess_lanes import GuessLanes

    async def look(lanes: GuessLanes) -> list[tuple[int, int]]:
        return [(player, await lanes.waiting(player)) for player in await lanes.paused()]

    found = _on_the_queue(look)
    for player, waiting in found:
        _say(player, True, waiting, as_json)
    if not found and not as_json:
        echo("nobody is paused")


@player_app.command()
def export(player: PlayerId) -> None:
    """Print what is stored about a player as JSON, for somebody who has asked you instead of the bot."""
    from codemojex.play.privacy import export as stored

    def read(tx: Connection, _: datetime) -> dict[str, list[object]]:
        told: dict[str, list[object]] = {}
        after = None
        while True:
            page = stored.export(tx, player, after)
            for subject, rows in page.rows.items():
                told.setdefault(subject, []).extend(map(json.loads, rows))
            if (after := page.after) is None:
                return told

    echo(json.dumps(transact(read), ensure_ascii=False, indent=1))


@player_app.command()
def forget(
    player: PlayerId, yes: Annotated[bool, typer.Option("--yes", "-y", help="Do not ask.")] = False
) -> None:
    """Delete what is stored about a player, as `/privacy forget` does; a bot that runs does it and tells them."""
    from codemojex.play.privacy.requests import Request, RequestKind, ask
    from codemojex.play.rooms.players import known_player
    from codemojex.texts import texts_in

    def note(tx: Connection, now: datetime) -> bool:
        known = known_player(tx, player)
        if known is None:
            return False
        ask(tx, Request(player, RequestKind.FORGET, texts_in(known.language).forgotten()), now)
        return True

    if not yes:
        typer.confirm(
            f"Delete everything that is stored about {player}? Nobody can bring it back.", abort=True
        )
    if not transact(note):
        raise BadSettings(f"Nobody with the id {player} is known here.")
    echo(f"{player} is forgotten within seconds, or when the next bot starts")


@player_app.command()
def ban(player: PlayerId) -> None:
    """Let a player play no more: they are told so once, and no board has them. Games of others go on."""
    from codemojex.play.privacy.pseudonyms import mark_of
    from codemojex.play.rooms import players

    mark = mark_of(player, read_settings().token().encode())
    new, known = transact(lambda tx, now: (players.ban(tx, player, mark, now), players.is_known(tx, player)))
    echo(f"{player} is banned, within seconds" if new else f"{player} was banned before")
    if not known:
        _say_unknown(player, "unban")


@player_app.command()
def unban(player: PlayerId) -> None:
    """Let a player play again; boards have them as before."""
    from codemojex.play.privacy.pseudonyms import mark_of
    from codemojex.play.rooms import players

    mark = mark_of(player, read_settings().token().encode())
    if not transact(lambda tx, _: players.unban(tx, player, mark)):
        raise BadSettings(f"Nobody with the id {player} is banned.")
    echo(f"{player} may play again")


def _on_the_queue(work: Callable[..., Awaitable[T]]) -> T:
    """What ``work`` finds out from the queue of guesses."""
    settings = read_settings()

    async def ask() -> T:
        from codemojex.process.connections import open_queue_server
        from codemojex.scoring.guess_lanes import GuessLanes

        async with open_queue_server(settings) as (queue, _):
            return await work(await GuessLanes.of(queue, settings))

    return asyncio.run(ask())


async def _is_known(player: int) -> bool | None:
    """Whether a player is in the database; None when it does not answer: pausing needs the queue alone."""
    from codemojex.play.rooms.players import is_known
    from codemojex.process.connections import open_database
    from codemojex.store.errors import StoreError

    try:
        async with open_database(read_settings()) as store:
            return await store.read(lambda tx: is_known(tx, player))
    except StoreError:
        return None


def _say(player: int, is_paused: bool, waiting: int, as_json: bool) -> None:
    if as_json:
        from emq.cli.shell import say_json

        say_json({"player": player, "paused": is_paused, "waiting": waiting})
    else:
        echo(f"{player} is {'paused' if is_paused else 'served'}, {waiting} guesses wait")
