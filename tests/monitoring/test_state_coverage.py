"""Tests cover every state of /ready and every finding of `doctor`. A failure names the uncovered lines."""

from __future__ import annotations

import ast
import inspect
import itertools
import sys
from collections.abc import Callable
from types import ModuleType
from typing import Any

import pytest
from sqlalchemy import Connection, insert, text

import emq
from codemojex.cli.doctor import checks as doctor
from codemojex.config.settings import BadSettings, read_settings
from codemojex.local.telegram import LocalTelegram
from codemojex.monitoring import readiness
from codemojex.process.queue_owners import QueueOwners
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.store import deployment
from codemojex.store.engine import Store, open_store
from codemojex.store.schema import rooms
from tests.monitoring import test_readiness
from tests.play.makers import ADA, T0
from tests.system import test_doctor


def _constructor_lines(module: ModuleType, cls: type) -> set[int]:
    """Return the lines of a module that construct this type."""
    calls = (node for node in ast.walk(ast.parse(inspect.getsource(module))) if isinstance(node, ast.Call))
    return {call.lineno for call in calls if isinstance(call.func, ast.Name) and call.func.id == cls.__name__}


@pytest.fixture
def uncovered_lines(monkeypatch: pytest.MonkeyPatch) -> Callable[[ModuleType, type], set[int]]:
    """A function that returns the lines of a module that construct a type. Each line is removed once it has run."""

    def watch(module: ModuleType, cls: type) -> set[int]:
        uncovered, original_init = _constructor_lines(module, cls), cls.__init__

        def recording_init(self: object, *args: Any, **kwargs: Any) -> None:
            caller = sys._getframe(1)
            if caller.f_code.co_filename == module.__file__:
                uncovered.discard(caller.f_lineno)
            original_init(self, *args, **kwargs)

        monkeypatch.setattr(cls, "__init__", recording_init)
        return uncovered

    return watch


def _run_all(module: ModuleType) -> list[str]:
    """Run every case of a module's tests that need no fixture, and return the names of the other tests."""
    skipped = []
    for name, test in list(vars(module).items()):
        if not name.startswith("test_"):
            continue
        marks = [mark.args for mark in getattr(test, "pytestmark", ()) if mark.name == "parametrize"]
        parameters = {each for names, _ in marks for each in _names(names)}
        if inspect.iscoroutinefunction(test) or set(inspect.signature(test).parameters) != parameters:
            skipped.append(name)
            continue
        for values in itertools.product(*(cases for _, cases in marks)):
            arguments: dict[str, Any] = {}
            for (names, _), value in zip(marks, values, strict=True):
                arguments |= zip(_names(names), [value] if isinstance(names, str) else value, strict=True)
            test(**arguments)
    return skipped


def _names(given: str | tuple[str, ...]) -> tuple[str, ...]:
    return (given,) if isinstance(given, str) else given


def test_every_readiness_state_is_covered(uncovered_lines):
    uncovered = uncovered_lines(readiness, readiness.PartState)
    assert uncovered
    assert _run_all(test_readiness) == []
    assert uncovered == set(), "lines of codemojex/monitoring/readiness.py"


async def _run_doctor(**settings: Any) -> dict[str, list[doctor.Finding]]:
    """Run `doctor` and return its findings by subject."""
    found: dict[str, list[doctor.Finding]] = {}
    async for finding in doctor.examine(read_settings(_env_file=None, **settings), full=True):
        found.setdefault(finding.what, []).append(finding)
    return found


async def _corrupt(store: Store) -> None:
    """Give the database another owner, turn on maintenance mode, drop an index and add an invalid room."""

    def write(tx: Connection) -> None:
        deployment.claim_owner(tx, 7)
        deployment.set_maintenance(tx, T0)
        tx.execute(text("DROP INDEX uq_games_open_room"))
        tx.execute(insert(rooms).values(kind="link", title="", created_at=T0))

    await store.transact(write)


async def test_every_doctor_finding_is_covered(
    uncovered_lines,
    valkey_url,
    queue,
    sqlite_url,
    tmp_path,
    monkeypatch,
):
    uncovered = uncovered_lines(doctor, doctor.Finding)
    assert uncovered
    _run_all(test_doctor)
    for free in (0, doctor.DEFAULT_POOL_SIZE):
        doctor.connections_finding(free)
    monkeypatch.chdir(tmp_path)
    assert "settings" in await _run_doctor(codemojex_home=tmp_path)

    # A typo in a world-readable file, no database, a queue that was never started, and no token.
    env = tmp_path / ".env"
    env.write_text("GUES_QUEUE=x\n")
    env.chmod(0o644)
    fresh = await _run_doctor(codemojex_home=tmp_path)
    assert [len(fresh[what]) for what in (".env", "database", "queue", "telegram")] == [2, 1, 1, 1]

    # No queue server is installed, and Telegram does not respond.
    def no_program(_: object) -> None:
        raise emq.EmqError("no server is installed")

    def invalid_proxy(_: object) -> None:
        raise BadSettings("ALL_PROXY must be an HTTP or SOCKS5 URL")

    with monkeypatch.context() as patch:
        patch.setattr(doctor, "find_programs", no_program)
        unreachable = {"telegram_token": "8:notOfThisDatabase", "telegram_api_url": "http://127.0.0.1:9"}
        bare = await _run_doctor(codemojex_home=tmp_path, **unreachable)
        patch.setattr(doctor.connections, "make_bot", invalid_proxy)
        misrouted = await _run_doctor(codemojex_home=tmp_path, **unreachable)
    assert misrouted["telegram"][0].seen == "the proxy setting is invalid"
    assert bare["queue"][0].seen == "no server is installed"
    assert bare["telegram"][0].seen.startswith("no response")

    # The database and the queue respond, but have every problem that `doctor` can find.
    store = open_store(sqlite_url)
    await _corrupt(store)
    await store.aclose()
    async with await emq.connect(valkey_url) as conn:
        lanes = GuessLanes(conn, queue)
        await lanes.pause(ADA.id)
        await lanes.queues[0].admin.pause()
        others = conn.queue(f"{queue}.notify")
        await others.enqueue(emq.mint("JOB"), b"")
        claim = await others.claim()
        await others.retry(claim.id, claim.token, max_attempts=1, delay_ms=0)
    names = {"guess_queue": queue, "notify_queue": f"{queue}.notify", "coach_queue": f"{queue}.coach"}
    servers = {"codemojex_home": tmp_path, "database_url": sqlite_url, "redis_url": valkey_url, **names}
    async with LocalTelegram() as telegram:
        given = {**servers, "telegram_api_url": telegram.url}
        with monkeypatch.context() as patch:
            patch.setattr(emq.Connector, "command", _evicting)
            found = await _run_doctor(**given, telegram_token=telegram.token)
        assert {"indexes", "owner", "audit", "paused players", "queue memory", "telegram"} <= set(found)
        assert found["audit"][0].seen == "room_misshapen: 1"
        with monkeypatch.context() as patch:
            patch.setattr(emq.Connector, "command", _without_config_permission)
            found = await _run_doctor(**given, telegram_token="9:notKnownHere")
        assert found["telegram"][0].seen == "Telegram rejects the token"
        assert found["queue memory"][0].level is doctor.Level.NOTE

    # The queue belongs to another bot.
    async with await emq.connect(valkey_url) as conn:
        await QueueOwners(conn, read_settings(_env_file=None, **servers)).claim(99)
    assert (await _run_doctor(**servers))["queue owner"][0].level is doctor.Level.FAILED

    # The queue server is unavailable.
    found = await _run_doctor(**{**servers, "redis_url": "redis://127.0.0.1:1"})
    assert found["queue"][0].level is doctor.Level.FAILED
    assert uncovered == set(), "lines of codemojex/cli/doctor/checks.py"


_command = emq.Connector.command


async def _evicting(conn: emq.Connector, *words: Any) -> object:
    return {"maxmemory-policy": "allkeys-lru"} if words[0] == "CONFIG" else await _command(conn, *words)


async def _without_config_permission(conn: emq.Connector, *words: Any) -> object:
    if words[0] == "CONFIG":
        raise emq.ServerRefused("NOPERM", "no")
    return await _command(conn, *words)
