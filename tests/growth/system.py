"""Run the whole system on a generated population, and measure the scenario."""

from __future__ import annotations

import contextlib
import math
import pkgutil
import tempfile
import uuid
from collections.abc import Iterator
from dataclasses import dataclass, field
from datetime import UTC, datetime
from functools import partial
from importlib import import_module
from pathlib import Path
from typing import Any

import pytest
from sqlalchemy import Connection

from bench.population import CODE, Population, player_id_at, populate
from codemojex.concurrency.part import Part
from codemojex.local.miniapp_client import open_http
from codemojex.miniapp.push import hub
from codemojex.miniapp.routes import ROUTES
from codemojex.monitoring import monitor
from codemojex.monitoring.queries import backlog
from codemojex.play import actions
from codemojex.play.actions.action import Action
from codemojex.play.people import access
from codemojex.process.run import open_parts
from codemojex.process.supervisor import Supervisor
from codemojex.store import postgres
from codemojex.store.engine import open_store
from codemojex.testing import waiting
from codemojex.testing.game import Game
from codemojex.testing.setup import Servers, Setup, running_game
from tests.growth import scenario
from tests.growth.meter import Meter, component
from tests.growth.planners import Preparation, disable_autovacuum
from tests.growth.stage import Stage

# Just after the hour, so that no generated reminder is due, on a day in the middle of a week and a month.
NOW = datetime(2025, 6, 11, 12, 1, tzinfo=UTC)

# The operator bans players one at a time, so their number does not follow the population. Every process caches them.
_BANNED_IDS = [player_id_at(index) for index in range(90, 95)]

# After a start, the sweep passes over all stored updates once, a part in each round. That is not measured.
_PLAYERS_PER_CATCH_UP_SWEEP = 20_000

# The components that run no statement, at least while the queue server is available.
_COMPONENTS_WITHOUT_QUERIES = {
    "CallbackAnswers",
    "ChangeRelay",
    "GuessLanes",
    "NoticeIntake",
    "OutageNotifier",
    "ProfileMonitor",
}


@dataclass(slots=True)
class Run:
    """The result of `measure`.

    Attributes:
        missed: a sentence for each action, route or component that the scenario never exercised.
    """

    kind: str
    meter: Meter = field(default_factory=Meter)
    missed: list[str] = field(default_factory=list)


async def measure(database_url: str, queue_url: str, players: int, prepare: Preparation | None = None) -> Run:
    """Populate an empty database, and play the scenario on it.

    Args:
        prepare: changes what the query planner knows; see the module `planners`.
    """
    run = Run(await _populate(database_url, players, prepare))
    setup = Setup(
        secret=CODE,
        dice=1,
        at=NOW,
        privacy=True,
        miniapp=True,
        settings={"sweep_seconds": 3_600, "log_level": "ERROR"},
    )
    with (
        tempfile.TemporaryDirectory() as home,
        run.meter.installed(),
        _recording_actions() as called_actions,
        _naming_components() as components,
        pytest.MonkeyPatch.context() as patch,
    ):
        patch.setattr(Game, "_check_database", _describe_pending_work)
        patch.setattr(waiting, "_INITIAL_POLL_INTERVAL_S", 0.015)
        patch.setattr(hub, "POLL_INTERVAL_S", 0.1)
        patch.setattr(monitor, "FIRST_DELAY_S", 0)  # or a fast machine finishes before the first check
        # After a rebuild, SQLite reads the schema again, and that would count for whichever statement came next.
        patch.setattr("codemojex.store.wal._MAX_REBUILT_BYTES", 0)
        patch.setattr("codemojex.upkeep.scrubber.FIRST_DELAY_S", 1)
        # Planning reads rows too. With one connection that keeps its plans, it happens in the same steps at each size.
        patch.setattr(postgres, "PLAN_MAX_AGE_S", math.inf)
        patch.setattr("codemojex.process.connections.open_store", partial(open_store, connections=1))
        servers = Servers(queue_url, f"growth.{uuid.uuid4().hex[:16]}", database_url, Path(home))
        async with running_game(setup, servers) as game, open_http() as http:
            for _ in range(players // _PLAYERS_PER_CATCH_UP_SWEEP):
                await game.sweep()
            stage = Stage(game, http, run.meter)
            await scenario.play(stage)
            assert not game.log.at_least("error", "critical")
    advice = "tests/growth/scenario.py never"
    run.missed += [
        f"{advice} completes the action {name}"
        for name, action in _declared_actions()
        if action.apply not in called_actions
    ]
    run.missed += [f"{advice} calls {route.name}" for route in ROUTES if route not in stage.routes]
    run.missed += [
        f"{advice} makes the component {name!r} run a query; if it has none, list it in {Path(__file__).name}"
        for name in sorted(components - run.meter.components - _COMPONENTS_WITHOUT_QUERIES)
    ]
    return run


async def _populate(url: str, players: int, prepare: Preparation | None) -> str:
    async with contextlib.aclosing(open_store(url)) as store:
        await store.transact(disable_autovacuum)
        await populate(store, Population(players, banned_share=0, now=NOW))
        await store.transact(lambda tx: [access.ban(tx, id, str(id), NOW) for id in _BANNED_IDS])
        if prepare is not None:
            await store.transact(prepare, long=True)
        return store.kind


def _describe_pending_work(_: Game, tx: Connection) -> str | None:
    """Replace the check in `Game.rest`, which loads every game and waits for the sweep to end those that are due."""
    return "a result or a message is pending" if backlog.has_pending_work(tx) else None


def _declared_actions() -> Iterator[tuple[str, Action[..., Any]]]:
    prefix = f"{actions.__name__}."
    for module in pkgutil.walk_packages(actions.__path__, prefix):
        for name, value in vars(import_module(module.name)).items():
            if isinstance(value, Action) and value.apply.__module__ == module.name:
                yield f"{module.name.removeprefix(prefix)}.{name}", value


@contextlib.contextmanager
def _recording_actions() -> Iterator[set[object]]:
    """Yield a set that collects the function of each action that is not refused."""
    called, call = set(), Action.__call__

    def recording_call(action: Action[..., Any], /, *args: Any, **kwargs: Any) -> Any:
        result = call(action, *args, **kwargs)
        called.add(action.apply)
        return result

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Action, "__call__", recording_call)
        yield called


@contextlib.contextmanager
def _naming_components() -> Iterator[set[str]]:
    """Set `component` in each supervised task, and yield a set that collects the names."""
    names, run = set(), Supervisor._run_with_restarts

    async def named_run(supervisor: Supervisor, part: Part) -> None:
        # The scenario runs the sweep's steps one by one. The first sweep also catches up after an upgrade.
        if part.name != "Sweeper":
            names.add(part.name)
            component.set(part.name)
        await run(supervisor, part)

    async def named_open(*args: Any) -> Any:
        token = component.set(
            "MiniAppServer"
        )  # its request handlers inherit the context that opened its listener
        try:
            app, parts = await open_parts(*args)
            return app, [*parts, app.heartbeat_part(), app.monitor_part(None)]
        finally:
            component.reset(token)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Supervisor, "_run_with_restarts", named_run)
        patch.setattr("codemojex.testing.setup.open_parts", named_open)
        yield names
