"""Check what a request has stored."""

from __future__ import annotations

import contextlib

from sqlalchemy import select

from codemojex.play.people.players import is_known
from codemojex.store.schema import metadata
from codemojex.testing.game import Game


def all_rows(tx):
    # Background tasks write to these two on a timer.
    tables = [each for each in metadata.sorted_tables if each.name not in ("deployment", "heartbeats")]
    return {table.name: sorted(map(repr, tx.execute(select(table)))) for table in tables}


@contextlib.asynccontextmanager
async def nothing_changes(game):
    """Check that the block changes no row and sends nothing to any chat."""
    await game.sweep()  # otherwise its timer could report a new friend during the block
    rows, events = await game.app.store.read(all_rows), len(game.transcript.lines)
    yield
    assert await game.app.store.read(all_rows) == rows
    assert game.transcript.lines[events:] == []


async def is_registered(game: Game, player_id: int) -> bool:
    return await game.app.store.read(lambda tx: is_known(tx, player_id))
