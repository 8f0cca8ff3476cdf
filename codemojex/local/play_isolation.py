"""Keep `codemojex play` away from a real bot's servers, which the shell may have exported."""

from __future__ import annotations

from codemojex.local.saved_games import TERMINAL_PLAYER_ID
from codemojex.local.web.storage import PERSON_IDS
from codemojex.process.connections import usage_of
from codemojex.settings import BadSettings, Settings
from codemojex.store.urls import database_url, shown
from codemojex.store.usage import Usage


async def isolating_overrides(exported: Settings) -> dict[str, str]:
    """Return the settings that a local game must override so that it does not take a real bot's jobs.

    Raises:
        BadSettings: DATABASE_URL names a real bot's database.
    """
    if exported.database_url is None and exported.redis_url is None:
        return {}
    if await usage_of(exported.store_url, (TERMINAL_PLAYER_ID, *PERSON_IDS)) == Usage():
        return {}
    if exported.database_url is not None:
        raise BadSettings(
            f"DATABASE_URL names a real bot's database ({shown(database_url(exported.database_url))}); "
            "to play locally, run `DATABASE_URL= REDIS_URL= codemojex play`."
        )
    # The bot uses the SQLite file in the home folder, and probably this queue server.
    return {"guess_queue": f"play.{exported.guess_queue}", "notify_queue": f"play.{exported.notify_queue}"}
