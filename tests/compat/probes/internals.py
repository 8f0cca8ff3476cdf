"""Everything that the probes need beyond the public interface. When a module or a table moves, update this file."""

import contextlib
import inspect
import sqlite3
from pathlib import Path

from sqlalchemy import text
from typer.main import get_command

import emq
from codemojex.bot.handlers import handlers
from codemojex.cli.main import app as codemojex_app
from codemojex.config.settings import Settings
from codemojex.miniapp.errors import STATUS_BY_REASON
from codemojex.miniapp.routes import ROUTES
from codemojex.monitoring.listener import serve_ops_endpoints
from codemojex.play.people import preferences
from emq.cli.main import app as emq_app
from emq.django.testing import _run_tasks

ROOT = Path(emq.__file__).parents[1]

# Files that declare routes. The probes search their text.
LOCAL_PAGE_FILES = "codemojex/**/site.py"
LOCAL_CONTROL_FILES = "codemojex/**/control*.py"


def programs():
    """Return the command-line parser of each program."""
    return {"codemojex": get_command(codemojex_app), "emq": get_command(emq_app)}


def setting_names():
    return [name.upper() for name in Settings.model_fields]


def bot_api_proxy():
    """Return the address of the proxy that the current environment selects. Nothing connects to it."""
    return str(Settings(_env_file=None).proxy())


def bot_commands():
    return [f"/{name}" for handler in handlers() for name in getattr(handler, "commands", ())]


def run_tasks_parameters():
    """Return the parameters of the function that the `run_tasks` fixture provides."""
    return inspect.signature(_run_tasks).parameters


def miniapp_routes():
    return [route.name for route in ROUTES]


def miniapp_error_statuses():
    return dict(STATUS_BY_REASON)


@contextlib.asynccontextmanager
async def monitoring(game, stop):
    """Serve `/live`, `/ready` and `/metrics` for a running game. The address appears in its log."""
    async with (
        serve_ops_endpoints(game.app.settings, ("127.0.0.1", 0), stop) as listener,
        listener.watch(game.app.watched),
    ):
        yield


async def last_refusal(game):
    """Return why the bot refused the latest update, or None if it did not."""
    query = text("SELECT reason FROM updates ORDER BY update_id DESC LIMIT 1")
    return await game.app.store.read(lambda tx: tx.scalar(query))


async def chat_settings(game, chat_id):
    """Return the value of each option in a chat's `/settings`."""
    chosen = await game.app.store.read(lambda tx: preferences.chosen(tx, chat_id))
    return {name: chosen.get(name, each.default) for name, each in preferences.settings_of(chat_id).items()}


_PLAYER_STATE = {
    "registered": "SELECT count(*) FROM players WHERE id = :id",
    "draft": "SELECT symbols FROM drafts WHERE player_id = :id ORDER BY id DESC",
    "hints": "SELECT count(*) FROM hints WHERE player_id = :id",
    "reminders": "SELECT count(*) FROM reminders WHERE player_id = :id",
    "plays the daily": "SELECT count(daily) FROM players WHERE id = :id",
    "reviews": "SELECT count(*) FROM coachings WHERE player_id = :id",
    "last guess": "SELECT symbols FROM guesses WHERE player_id = :id ORDER BY id DESC",
    "room starts at": "SELECT max(awaits) FROM rooms JOIN members ON room_id = rooms.id WHERE player_id = :id",
}


async def player_state(game, player_id):
    """Return what a button can change about a player, apart from games and settings."""
    return await game.app.store.read(
        lambda tx: {name: tx.scalar(text(query), {"id": player_id}) for name, query in _PLAYER_STATE.items()}
    )


DAMAGE = {
    "a wrong score": "UPDATE guesses SET points = points + 1",
    "old heartbeats": "UPDATE heartbeats SET seen_at = datetime(seen_at, '-2 minutes') || '.000000', "
    "started_at = datetime(started_at, '-2 minutes') || '.000000', state = 'stopped'",
    "pending messages": "UPDATE notices SET sent_at = NULL, message_id = NULL WHERE card_id IS NULL",
    "a failed update": "INSERT INTO poison (update_id, error, raw, at, player_id) "
    "SELECT 1, 'failed', '{}', created_at, id FROM players LIMIT 1",
    "an unqueued guess": "UPDATE guesses SET points = NULL, exact = NULL, misplaced = NULL, scored_at = NULL, "
    "told_at = NULL, admitted_at = '2020-01-01 00:00:00.000000', enqueued_at = '2020-01-01 00:00:00.000000'",
}


def damage(file, what):
    """Put a SQLite database into a state that a healthy system does not stay in."""
    with contextlib.closing(sqlite3.connect(file)) as database, database:
        assert database.execute(DAMAGE[what]).rowcount, f"the database has no rows for {what}"


def has_heartbeats(file):
    """Return whether all three roles have sent a heartbeat to a SQLite database."""
    with contextlib.closing(sqlite3.connect(file, timeout=30)) as database:
        return database.execute("SELECT count(DISTINCT role) >= 3 FROM heartbeats").fetchone()[0]
