"""Keep `codemojex play` off the servers of a real bot, whose URLs may be set in the environment."""

from __future__ import annotations

from codemojex.config.settings import BadSettings, Settings
from codemojex.local.saved_games import TERMINAL_PLAYER_ID
from codemojex.local.web.storage import PERSON_IDS
from codemojex.process.claimant import Claimant
from codemojex.process.connections import check_queues, read_database_usage
from codemojex.process.queue_owners import ForeignQueue
from codemojex.store.urls import database_url, display_url


async def server_overrides(env_settings: Settings) -> dict[str, str]:
    """Return the settings that a local game must override so that it does not take a real bot's jobs.

    Raises:
        BadSettings: DATABASE_URL names a real bot's database.
    """
    if env_settings.database_url is None and env_settings.redis_url is None:
        return {}
    if not (await read_database_usage(env_settings.store_url, (TERMINAL_PLAYER_ID, *PERSON_IDS))).is_used:
        if not await _queues_are_in_use(env_settings):
            return {}
    elif env_settings.database_url is not None:
        raise BadSettings(
            f"DATABASE_URL names a real bot's database ({display_url(database_url(env_settings.database_url))}); "
            "to play locally, run `DATABASE_URL= REDIS_URL= codemojex play`."
        )
    # Use separate queue names, because a real bot uses this queue server, or probably does (the home folder has its
    # SQLite database).
    return {
        "guess_queue": f"play.{env_settings.guess_queue}",
        "notify_queue": f"play.{env_settings.notify_queue}",
    }


async def _queues_are_in_use(env_settings: Settings) -> bool:
    if env_settings.redis_url is None:
        return False
    try:
        await check_queues(env_settings, Claimant(None, is_new=True, is_stopped=True))
    except ForeignQueue:
        return True
    return False
