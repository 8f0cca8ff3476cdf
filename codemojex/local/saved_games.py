"""Lock the folder where `codemojex play` saves its games, and import games saved by an earlier version.

Games are saved in ``play/`` under the home folder. Early 0.1.0 saved them in the home folder itself, where a real bot
also keeps its database. Such games are copied, never moved, and only if no real bot has used the database.
"""

from __future__ import annotations

import contextlib
import fcntl
import itertools
import shlex
import shutil
import sqlite3
import tempfile
from collections.abc import Iterator
from pathlib import Path

from codemojex.config.errors import CommandError
from codemojex.local.web.storage import PERSON_IDS
from codemojex.store import sqlite

SAVED_GAMES_FOLDER = "play"

TERMINAL_PLAYER_ID = 5_000_000_001
"""The Telegram id of the player at the terminal. Saved games refer to it."""

_DATABASE_FILE = "codemojex.sqlite3"
_COUNTERS_FILE = "telegram.json"  # only `play` writes this file
_ADOPTED_MARKER_FILE = "play.adopted"


@contextlib.contextmanager
def lock_folder(folder: Path) -> Iterator[None]:
    """Lock ``folder``, so that only one `play` process uses it at a time.

    Each process runs its own simulated Telegram. If two shared a database, replies could go to the wrong process.

    Raises:
        CommandError: another process holds the lock.
    """
    with (folder / "play.lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except OSError:
            raise CommandError(
                f"a game is already open in {folder}. "
                "Quit it, add --ephemeral, or set CODEMOJEX_HOME to another folder."
            ) from None
        yield


def import_legacy_games(old_home: Path, home: Path) -> str | None:
    """Copy the games that early 0.1.0 saved in ``old_home`` into ``home``, once, without overwriting newer games.

    Returns:
        A message for the user, or None if there was nothing to do.

    Raises:
        CommandError: another `play` process is using ``old_home``.
    """
    if not (old_home / _COUNTERS_FILE).exists() or (home / _ADOPTED_MARKER_FILE).exists():
        return None
    with lock_folder(old_home):
        try:
            outcome = _copy_legacy_games(old_home, home)
        except (sqlite3.Error, OSError) as error:
            return f"Cannot copy the saved games in {old_home}: {error}. The next start will try again."
        (home / _ADOPTED_MARKER_FILE).write_text(f"{outcome}\n", "utf-8")
    return outcome


def _copy_legacy_games(old_home: Path, home: Path) -> str:
    database = old_home / _DATABASE_FILE
    if database.exists() and _is_used_by_real_bot(database):
        return f"Your earlier games were not copied, because a bot also uses {database}. They remain there."
    homes = itertools.chain([home], (home / f"earlier-{number}" for number in itertools.count(1)))
    vacant_home = next(each for each in homes if not any((each / SAVED_GAMES_FOLDER).glob("*")))
    _copy(old_home, vacant_home / SAVED_GAMES_FOLDER)
    if vacant_home == home:
        return f"Copied your saved games from {old_home} to {home / SAVED_GAMES_FOLDER}."
    return (
        "You also have saved games from an earlier version. To play those, run: "
        f"CODEMOJEX_HOME={shlex.quote(str(vacant_home))} codemojex play"
    )


def _is_used_by_real_bot(database: Path) -> bool:
    """Return whether the database records a real bot's id, or has a player that `play` did not create."""
    with contextlib.closing(sqlite3.connect(database)) as connection:
        tables = {name for (name,) in connection.execute("SELECT name FROM sqlite_master")}
        if "deployment" in tables and any(
            id for (id,) in connection.execute("SELECT bot_id FROM deployment")
        ):
            return True
        players = connection.execute("SELECT id FROM players WHERE id > 0")  # deleted players have ids < 0
        return any(id != TERMINAL_PLAYER_ID and id not in PERSON_IDS for (id,) in players.fetchall())


def _copy(source: Path, target: Path) -> None:
    """Copy saved games atomically. The queue is not copied, because it is rebuilt from the database."""
    target.parent.mkdir(mode=0o700, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=target.parent) as scratch_folder:
        staging_folder = Path(scratch_folder, SAVED_GAMES_FOLDER)
        staging_folder.mkdir(mode=0o700)
        if (source / _DATABASE_FILE).exists():  # there is no SQLite file if DATABASE_URL was set
            sqlite.copy(str(source / _DATABASE_FILE), str(staging_folder / _DATABASE_FILE), reserve_bytes=0)
        for name in (_COUNTERS_FILE, "page.json", "page.key"):
            if (source / name).exists():
                shutil.copy(source / name, staging_folder)
        staging_folder.rename(target)
