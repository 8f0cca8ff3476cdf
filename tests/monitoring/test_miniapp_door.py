"""The operator sees that the Mini App refuses newcomers, in the metrics and on the Health page."""

from __future__ import annotations

import math
from dataclasses import replace

import pytest

from codemojex.monitoring.health import Health
from codemojex.monitoring.health_panel import render_banners
from codemojex.monitoring.heartbeat import HeartbeatWriter
from codemojex.monitoring.readiness import PartState, readiness_by_role
from codemojex.play.actions.runner import Runner
from codemojex.store import heartbeats
from codemojex.store.heartbeats import Role
from emq.console.history import History
from tests.miniapp.raw import Api
from tests.monitoring.makers import heartbeat
from tests.monitoring.scenes import Scene

pytestmark = pytest.mark.slow


async def warnings(store) -> list[str]:
    banners = render_banners(await store.read(Health.read), History(None), (), ())
    return [each for each in banners if 'class="note"' in each]


@pytest.mark.game(miniapp=True)
async def test_refused_newcomers_are_counted_and_get_a_banner(game, monkeypatch):
    scene, store = Scene(game, monkeypatch), game.app.store
    ready = PartState("updates", True, "polling", "the last getUpdates failed, retrying")
    monkeypatch.setattr("codemojex.monitoring.readiness.intake_readiness", lambda *_: ready)
    writer = HeartbeatWriter(store, lambda: readiness_by_role(scene.parts))

    async def refusal_banners() -> list[str]:
        await writer._write(writer._reports())
        return [each for each in await warnings(store) if "PID" in each]

    async with Api(game) as api:
        await api.ok(await game.person("Ada"), "GET", "api/session")
        assert await refusal_banners() == []
        monkeypatch.setattr(Runner, "waited_s", math.inf)
        for name in ("Bo", "Cy"):
            await api.request(await game.person(name), "GET", "api/session")

    assert sorted((await scene.scrape())["codemojex_miniapp_newcomers_total"].values()) == [1, 2]
    [banner] = await refusal_banners()
    assert " 2 " in banner


@pytest.mark.parametrize(("state", "seen_s"), [("running", 100), ("standby", 0)])
async def test_only_a_running_process_has_its_warning_shown(store, state, seen_s):
    rows = [replace(heartbeat("bot", state, seen_s, pid=2), reason="a reason"), *map(heartbeat, Role)]
    await store.transact(lambda tx: heartbeats.record(tx, rows))
    assert await warnings(store) == []
