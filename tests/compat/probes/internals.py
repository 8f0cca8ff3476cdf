"""Everything that the probes need beyond the public interface. When a module or a table moves, update this file."""

from sqlalchemy import text

from codemojex.bot.handlers import handlers
from codemojex.play.people import preferences


def bot_commands():
    return [f"/{name}" for handler in handlers() for name in getattr(handler, "commands", ())]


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
