"""`StoredState`: the games and the players' whereabouts, for properties that cannot await the database."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Callable, Collection, Iterator

from sqlalchemy import URL, Connection, Engine, create_engine

from codemojex.testing import facts
from codemojex.testing.whereabouts import Whereabouts


class StoredState:
    """A copy of the stored games, which `Game.rest` updates. While actions do not wait, it is updated on demand."""

    def __init__(self, whereabouts: Whereabouts, player_ids: Callable[[], Collection[int]]) -> None:
        self.games: list[facts.StoredGame] = []
        self.whereabouts = whereabouts
        self._player_ids = player_ids
        self._engine: Engine | None = None
        self._is_fresh = False
        self._loop = asyncio.get_running_loop()

    def update(self, tx: Connection) -> None:
        """Read the games, and follow the players."""
        self.games = facts.all_games(tx)
        self.whereabouts.update(tx, self.games, self._player_ids())

    @contextlib.contextmanager
    def following(self, url: URL) -> Iterator[None]:
        """Make `current` read this database for the duration of the block.

        It uses a blocking connection of its own, so reading a property never changes the order of the bot's work.
        """
        engine = create_engine(url, isolation_level="AUTOCOMMIT")
        outer_engine, self._engine = self._engine, engine
        try:
            yield
        finally:
            self._engine = outer_engine
            engine.dispose()

    def current(self) -> StoredState:
        """Return this state. Inside `following`, first update it, at most once in each turn of the event loop."""
        if self._engine is not None and not self._is_fresh:
            with self._engine.connect() as tx:
                # The statements must see one snapshot, although the bot may commit between them.
                is_sqlite = tx.dialect.name == "sqlite"
                tx.exec_driver_sql("BEGIN" if is_sqlite else "BEGIN ISOLATION LEVEL REPEATABLE READ")
                try:
                    self.update(tx)
                finally:
                    tx.exec_driver_sql("ROLLBACK")
            self._is_fresh = True
            self._loop.call_soon_threadsafe(setattr, self, "_is_fresh", False)
        return self
