"""The previous release and this one enforce and lift each other's bans."""

from __future__ import annotations

import asyncio
import contextlib

from codemojex.play.people import access
from codemojex.play.people.pseudonyms import hash_id
from tests.compat.rolling.processes import Launcher
from tests.store.backups.support import add_player, connected
from tests.support import releases
from tests.support.commands import run_codemojex
from tests.support.releases import OLD

TOKEN = "7:token"


async def test_each_release_lifts_the_bans_of_the_other(sqlite_url, tmp_path):
    releases.require(OLD)
    add_player(sqlite_url, 1, "Ada")
    settings = {"TELEGRAM_TOKEN": TOKEN, "DATABASE_URL": sqlite_url, "CODEMOJEX_HOME": str(tmp_path)}
    (tmp_path / "backups").mkdir()

    async def new(*words):
        done = await asyncio.to_thread(run_codemojex, "player", *words, home=tmp_path, **settings)
        assert done.returncode == 0, done

    def banned_ids():
        with connected(sqlite_url) as tx:
            gate = access.load_gate(tx)
        return {id for id in range(1, 5) if gate.refuses(id, lambda id: hash_id(id, TOKEN.encode()))}

    with contextlib.closing(Launcher(OLD, tmp_path)) as launcher:
        await launcher.verify()

        async def old(*words):
            await launcher.start(("player", *words), settings, rate_limits=True).succeeds()

        for id in "12":
            await new("ban", id)
            await old("unban", id)
        await old("ban", "3")
        await new("ban", "4")  # its merge must not bring the first two bans back
        assert banned_ids() == {3, 4}

        await new("unban", "3")
        assert banned_ids() == {4}
