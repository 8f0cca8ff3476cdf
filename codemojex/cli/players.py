"""The `player` commands."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Awaitable, Callable
from datetime import datetime
from typing import TYPE_CHECKING, Annotated, TypeVar

import typer

from codemojex.cli import echo
from codemojex.cli.arguments import JsonLines, Limit, Yes
from codemojex.cli.common import Json, read_admin_settings
from codemojex.cli.output import show_list, show_result
from codemojex.cli.player_names import Name, PartialName, find_one, player_id
from codemojex.cli.transaction import open_admin_database, read, transact, with_store
from codemojex.config.errors import CommandError

if TYPE_CHECKING:
    from sqlalchemy import Connection

T = TypeVar("T")

app = typer.Typer(
    help="Find, trace, pause or ban players; export or delete their data.", no_args_is_help=True
)


@app.command()
def find(name: PartialName, limit: Limit = 50, as_json: JsonLines = False) -> None:
    """Find players by name, ignoring case and accents."""
    from codemojex.monitoring.queries.player_lookup import find_players

    show_list(
        lambda rows: with_store(lambda store, _: find_players(store.read, name, rows)),
        limit,
        as_json,
        "No players match.",
    )


@app.command()
def trace(name: PartialName, limit: Limit = 20, as_json: JsonLines = False) -> None:
    """Show when a player's recent guesses were accepted, queued, scored and answered.

    Emojis and scores are left out, because they could reveal the code of an open game.
    """
    from codemojex.monitoring.queries.reports import player_guesses

    player = find_one(name).id
    show_list(
        lambda rows: read(lambda tx, _: player_guesses(tx, player, rows)),
        limit,
        as_json,
        "No stored guesses.",
    )


@app.command()
def pause(name: Name, as_json: Json = False) -> None:
    """Stop scoring a player's guesses. New guesses wait, but guesses in flight are still scored.

    The pause lasts until `resume`, or until the queue server loses its data.
    """
    from codemojex.scoring.guess_lanes import GuessLanes

    player = player_id(name)

    async def change(lanes: GuessLanes) -> int:
        if await _is_known(player) is False:
            raise CommandError(f"There is no player {player}; search with `codemojex player find NAME`.")
        await lanes.pause(player)
        return await lanes.waiting(player)

    _show_pause_status(player, True, _with_lanes(change), as_json)


@app.command()
def resume(name: Name, as_json: Json = False) -> None:
    """Resume scoring a player's guesses, oldest first."""
    from codemojex.scoring.guess_lanes import GuessLanes

    player = player_id(name)

    async def change(lanes: GuessLanes) -> int:
        await lanes.resume(player)
        return await lanes.waiting(player)

    _show_pause_status(player, False, _with_lanes(change), as_json)


@app.command()
def paused(as_json: JsonLines = False) -> None:
    """List paused players and how many guesses each has pending."""
    from codemojex.scoring.guess_lanes import GuessLanes

    async def list_paused(lanes: GuessLanes) -> list[tuple[int, int]]:
        return [(player, await lanes.waiting(player)) for player in await lanes.paused()]

    paused_players = _with_lanes(list_paused)
    for player, waiting_count in paused_players:
        _show_pause_status(player, True, waiting_count, as_json)
    if not paused_players and not as_json:
        echo("No players are paused.")


@app.command()
def export(
    name: Name,
    as_json: Annotated[bool, typer.Option("--json", help="Print the JSON on one line.")] = False,
) -> None:
    """Print a player's stored data as JSON, as `/privacy export` does."""
    from codemojex.play.people.pseudonyms import hash_id
    from codemojex.play.privacy import export as stored

    player = player_id(name)
    settings = read_admin_settings()
    id_hash = hash_id(player, settings.token().encode()) if settings.telegram_token else ""

    def collect(tx: Connection, _: datetime) -> dict[str, list[object]]:
        data: dict[str, list[object]] = {}
        cursor = None
        while True:
            page = stored.export(tx, player, cursor, id_hash=id_hash)
            for subject, rows in page.rows.items():
                data.setdefault(subject, []).extend(map(json.loads, rows))
            if (cursor := page.after) is None:
                return data

    echo(json.dumps(read(collect), ensure_ascii=False, indent=None if as_json else 1))


@app.command()
def forget(name: Name, yes: Yes = False, as_json: Json = False) -> None:
    """Ask the bot to delete a player's data and notify them, as `/privacy forget` does."""
    from codemojex.cli.decisions import save_now
    from codemojex.play.people.decisions import Deletion
    from codemojex.play.people.players import known_player
    from codemojex.play.privacy.requests import PrivacyRequest, RequestKind, ask
    from codemojex.texts import texts_in

    player = player_id(name)

    def record_request(tx: Connection, now: datetime) -> Deletion | None:
        stored_player = known_player(tx, player)
        if stored_player is None:
            return None
        ask(tx, PrivacyRequest(player, RequestKind.FORGET, texts_in(stored_player.language).forgotten()), now)
        return Deletion.of(player, stored_player.created_at)

    if not yes:
        read_admin_settings()  # any warning about the database must precede the confirmation prompt
        typer.confirm(f"Permanently delete all data of player {player}?", abort=True, err=as_json)
    if (deletion := transact(record_request)) is None:
        raise CommandError(f"There is no player {player}.")
    save_now({deletion})
    message = f"The bot will delete the data of player {player} within seconds, or at its next start."
    show_result(as_json, message, player=player, requested=True)


@app.command()
def ban(name: Name, as_json: Json = False) -> None:
    """Ban a player and hide them from leaderboards. They are notified once."""
    from codemojex.cli.decisions import save_now
    from codemojex.play.people import access, decisions, players
    from codemojex.play.people.pseudonyms import hash_id

    player = player_id(name)
    id_hash = hash_id(player, read_admin_settings().token().encode())
    is_new_ban, is_known_player = transact(
        lambda tx, now: (access.ban(tx, player, id_hash, now), players.is_known(tx, player))
    )
    save_now(read(lambda tx, _: decisions.load_bans(tx, player)))
    message = f"Banned player {player}." if is_new_ban else f"Player {player} is already banned."
    show_result(as_json, message, player=player, banned=True, changed=is_new_ban)
    if not is_known_player:
        echo(
            f"codemojex: Player {player} has not written to this bot. "
            f"To undo: codemojex player unban {'-- ' if player < 0 else ''}{player}",
            err=True,
        )


@app.command()
def unban(name: Name, as_json: Json = False) -> None:
    """Lift a ban and restore the player to leaderboards."""
    from codemojex.cli.decisions import save_now
    from codemojex.play.people import access, decisions
    from codemojex.play.people.pseudonyms import hash_id

    player = player_id(name)
    id_hash = hash_id(player, read_admin_settings().token().encode())
    if not transact(lambda tx, _: access.unban(tx, player, id_hash)):
        raise CommandError(f"Player {player} is not banned.")
    save_now(read(lambda tx, _: decisions.load_bans(tx, player)))
    show_result(as_json, f"Unbanned player {player}.", player=player, banned=False, changed=True)


@app.command()
def bans(limit: Limit = 50, as_json: JsonLines = False) -> None:
    """List bans, newest first.

    A player whose data was deleted, or who never messaged the bot, is listed without a name.
    """
    from codemojex.monitoring.queries.player_lookup import list_bans

    settings = read_admin_settings()
    key = settings.token().encode() if settings.telegram_token else None
    show_list(
        lambda rows: read(lambda tx, _: list_bans(tx, key, rows)), limit, as_json, "No players are banned."
    )


def _with_lanes(work: Callable[..., Awaitable[T]]) -> T:
    """Call ``work`` with the lanes of the guess queue."""
    settings = read_admin_settings()

    async def ask() -> T:
        from codemojex.cli.queue_access import require_own_queues
        from codemojex.process.connections import open_queue_server, with_own_folder
        from codemojex.scoring.guess_lanes import GuessLanes

        own_settings = await with_own_folder(settings)
        async with open_queue_server(own_settings) as (queue, _):
            await require_own_queues(own_settings)
            return await work(await GuessLanes.of(queue, own_settings))

    return asyncio.run(ask())


async def _is_known(player: int) -> bool | None:
    """Return whether the player exists, or None if the database is unavailable.

    A database error is not raised, because pausing a player needs only the queue server.
    """
    from codemojex.play.people.players import is_known
    from codemojex.store.errors import StoreError

    try:
        async with open_admin_database(read_admin_settings()) as store:
            return await store.read(lambda tx: is_known(tx, player))
    except StoreError:
        return None


def _show_pause_status(player: int, is_paused: bool, waiting_count: int, as_json: bool) -> None:
    message = f"Player {player} is {'paused' if is_paused else 'active'}; pending guesses: {waiting_count}."
    show_result(as_json, message, player=player, paused=is_paused, waiting=waiting_count)
