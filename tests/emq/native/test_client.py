"""The client uses native commands if every primary has them, or else scripts, and reports which."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator

import pytest

import emq
from emq.connection.native import is_missing
from emq.connection.resp import ServerError
from emq.errors import MalformedArgument, NoNative
from emq.keys import Keyspace
from tests.emq.conformance.steps import TABLE
from tests.emq.core.makers import Maker, exercise_job_methods, ids
from tests.emq.native.raw import Raw
from tests.support.servers import ServerProcess
from tests.support.steps import age_leases

WIRES: list[emq.connection.native.Wire] = [4, 6, "auto"]


@pytest.fixture(params=WIRES, ids=["scripts", "native", "auto"])
async def conn(shared: ServerProcess, request: pytest.FixtureRequest) -> AsyncIterator[emq.Connector]:
    """A connector of each wire in turn to a server with the module."""
    async with await emq.connect(shared.url, wire=request.param) as conn:
        yield conn


@pytest.mark.parametrize(("state", "error"), TABLE)
async def test_every_wire_version_gives_the_same_results(
    conn: emq.Connector, queue: str, state: str, error: type[emq.EmqError] | None
) -> None:
    jobs, make = emq.Queue(conn, queue), Maker(conn, queue)
    claim: emq.Claim = await getattr(make, state)()

    failed = await jobs.extend_locks([(claim.id, claim.token)], 600_000)
    assert failed == ([] if error is None else [claim.id])
    if error is None:
        await jobs.extend_lock(claim.id, claim.token, 600_000)
    else:
        with pytest.raises(error):
            await jobs.extend_lock(claim.id, claim.token, 600_000)
    assert conn.executor == ("scripts" if conn.wire == 4 else "native")


async def test_job_keys_of_the_wrong_type_fail_only_their_own_extensions(
    conn: emq.Connector, queue: str
) -> None:
    jobs, make = emq.Queue(conn, queue), Maker(conn, queue)
    live = [await make.active() for _ in range(3)]
    gone, one, two = ids(3)
    for id in (one, two):
        await conn.command("SET", make.keys.job(id), "x")
    held = [
        (one, 1),
        (live[0].id, 1),
        (gone, 1),
        (one, 1),
        (live[1].id, 9),
        (live[1].id, 1),
        (two, 1),
        (live[2].id, 1),
    ]

    failed = await jobs.extend_locks(held, 600_000)

    assert failed == [one, gone, one, live[1].id, two]
    for claim in live:
        assert (await make.score(make.keys.active, claim.id) or 0) > await make.server_ms() + 500_000


async def test_active_key_of_the_wrong_type_is_an_error(conn: emq.Connector, queue: str) -> None:
    await conn.command("SET", Keyspace(queue).active, "x")

    with pytest.raises(emq.ServerRefused) as refused:
        await emq.Queue(conn, queue).extend_locks([(id, 1) for id in ids(3)], 5_000)
    assert refused.value.code == "WRONGTYPE"


@pytest.mark.parametrize("protocol", [2, 3])
async def test_native_commands_are_used_by_default_when_available(
    own: ServerProcess, queue: str, protocol: int
) -> None:
    await exercise_job_methods(f"{own.url}&protocol={protocol}", queue)

    calls = own.calls()
    assert (calls["emq.extend"], calls["emq.extends"]) == (1, 1)


async def test_native_support_is_probed_only_once(own: ServerProcess, queue: str) -> None:
    async with await emq.connect(own.url) as conn:
        jobs = emq.Queue(conn, queue)
        await jobs.enqueue_many([(id, b"") for id in ids(50)])
        assert "command|info" not in own.calls()
        claims = await jobs.claim_batch(50)

        held = [(claim.id, claim.token) for claim in claims]
        await asyncio.gather(*(jobs.extend_locks(held, 5_000) for _ in range(20)))

    assert own.calls()["command|info"] == 1
    assert own.calls()["emq.extends"] == 20


@pytest.mark.parametrize(("size", "calls"), [(1_000, 1), (2_500, 3)])
async def test_thousands_of_leases_take_few_calls_and_share_a_deadline(
    own: ServerProcess, queue: str, size: int, calls: int
) -> None:
    async with await emq.connect(own.url) as conn:
        jobs, keys = emq.Queue(conn, queue), Keyspace(queue)
        await jobs.enqueue_many([(id, b"") for id in emq.mint_many("JOB", size)])
        held = await jobs.claim_batch(size)

        assert await jobs.extend_locks(held, 600_000) == []

        assert own.calls()["emq.extends"] == calls
        first = float(await conn.command("ZSCORE", keys.active, held[0].id))
        assert await conn.command("ZCOUNT", keys.active, first, first) == size


async def test_a_server_without_the_module_runs_scripts(real_server_url: str, queue: str) -> None:
    async with await emq.connect(real_server_url) as conn:
        claim = await Maker(conn, queue).active()
        assert await emq.Queue(conn, queue).extend_locks([(claim.id, 1)], 5_000) == []
        assert conn.executor == "scripts"


async def test_requiring_native_commands_without_the_module_raises_no_native_error(server_url: str) -> None:
    with pytest.raises(NoNative, match="emq native load"):
        await emq.connect(server_url, wire=6)


async def test_client_falls_back_to_scripts_when_the_module_is_unloaded(
    own: ServerProcess, module, queue: str
) -> None:
    async with await emq.connect(own.url) as conn:
        jobs, claims = emq.Queue(conn, queue), [await Maker(conn, queue).active() for _ in range(3)]
        held = [(claim.id, claim.token) for claim in claims]
        assert await jobs.extend_locks([*held, (held[0][0], 9)], 5_000) == [held[0][0]]
        assert conn.executor == "native"

        own.command("MODULE", "UNLOAD", "emq")
        assert await jobs.extend_locks([*held, (held[0][0], 9)], 5_000) == [held[0][0]]
        assert conn.executor == "scripts"
        await jobs.extend_lock(*held[0], 5_000)

        # This connector keeps using scripts, even after the module is back.
        own.command("MODULE", "LOAD", str(module))
        await jobs.extend_lock(*held[0], 5_000)
        assert conn.executor == "scripts"
    assert "emq.extends" not in own.calls()

    async with await emq.connect(own.url) as conn:
        await emq.Queue(conn, queue).extend_lock(*held[0], 5_000)
        assert conn.executor == "native"


async def test_forced_native_connection_raises_when_the_module_is_unloaded(
    own: ServerProcess, queue: str
) -> None:
    async with await emq.connect(own.url, wire=6) as conn:
        claim = await Maker(conn, queue).active()
        own.command("MODULE", "UNLOAD", "emq")

        with pytest.raises(NoNative):
            await emq.Queue(conn, queue).extend_locks([(claim.id, 1)], 5_000)


async def test_native_support_is_probed_again_after_a_server_restart(own: ServerProcess, queue: str) -> None:
    with_module = own.options
    async with await emq.connect(own.url) as conn:
        jobs, claim = emq.Queue(conn, queue), await Maker(conn, queue).active()
        await jobs.extend_lock(claim.id, 1, 60_000)
        assert conn.executor == "native"

        own.options = ()
        own.restart()
        await jobs.extend_lock(claim.id, 1, 60_000)
        assert conn.executor == "scripts"
        own.options = with_module
        own.restart()
        await jobs.extend_lock(claim.id, 1, 60_000)
        await jobs.extend_lock(claim.id, 1, 60_000)

        assert conn.executor == "native"


async def test_user_denied_the_native_commands_uses_scripts(
    shared: ServerProcess, raw: Raw, queue: str
) -> None:
    raw.ask("ACL", "SETUSER", queue, "on", ">secret", "+@all", "-emq.extend", "-emq.extends", "~*", "&*")
    url = f"{shared.url}&username={queue}&password=secret"
    async with await emq.connect(url) as conn:
        jobs, claim = emq.Queue(conn, queue), await Maker(conn, queue).active()

        await jobs.extend_lock(claim.id, 1, 5_000)

        assert conn.executor == "scripts"
    raw.ask("ACL", "DELUSER", queue)


async def test_user_denied_command_info_uses_scripts(shared: ServerProcess, raw: Raw, queue: str) -> None:
    raw.ask("ACL", "SETUSER", queue, "on", ">secret", "+@all", "-command", "~*", "&*")
    async with await emq.connect(f"{shared.url}&username={queue}&password=secret") as conn:
        jobs, claim = emq.Queue(conn, queue), await Maker(conn, queue).active()

        assert await jobs.extend_locks([(claim.id, 1)], 5_000) == []

        assert conn.executor == "scripts"
    raw.ask("ACL", "DELUSER", queue)


@pytest.mark.parametrize(
    ("code", "message", "missing"),
    [
        ("ERR", "unknown command 'EMQ.EXTENDS', with args beginning with: '2' ", True),
        ("ERR", "unknown command `EMQ.EXTENDS`, with args beginning with: `2`, ", True),
        ("ERR", "Unknown command", True),
        ("NOPERM", "this user has no permissions to run the 'emq.extends' command", True),
        ("NOPERM", "User default has no permissions to run the 'emq.extends' command", True),
        ("NOPERM", "this user may not write a job's row", False),
        ("NOPERM", "No permissions to access a key", False),
        ("ERR", "EMQ.EXTENDS wrong number of arguments", False),
        # A module that is older than the client replies with this error.
        ("EMQARG", "a lease is a whole number of ms above 0", True),
    ],
)
def test_is_missing_recognizes_unavailable_command_errors(code: str, message: str, missing: bool) -> None:
    assert is_missing("EMQ.EXTENDS", ServerError.read(f"{code} {message}")) is missing


async def test_an_invalid_lease_is_not_taken_for_a_missing_module(conn: emq.Connector, queue: str) -> None:
    jobs, claim, longest_ms = emq.Queue(conn, queue), await Maker(conn, queue).active(), 10**15 - 1

    for lease_ms in (0, longest_ms + 1):  # the module would reply EMQARG
        with pytest.raises(MalformedArgument):
            await jobs.extend_lock(claim.id, claim.token, lease_ms)
        with pytest.raises(MalformedArgument):
            await jobs.extend_locks([claim], lease_ms)
    await jobs.extend_lock(claim.id, claim.token, longest_ms)

    assert await jobs.extend_locks([claim] * 1_001, longest_ms) == []  # two calls, which send a clock
    assert conn.executor == ("scripts" if conn.wire == 4 else "native")


def test_native_error_keeps_its_code() -> None:
    assert ServerError.read("ERR EMQ.EXTENDS wrong number of arguments").code == "ERR"


@pytest.mark.parametrize(("wire", "executor"), [("auto", "native"), (6, "native"), (4, "scripts")])
async def test_worker_extends_leases_with_the_executor_of_its_connector_and_reports_it(
    shared: ServerProcess, queue: str, wire: emq.connection.native.Wire, executor: str
) -> None:
    async with await emq.connect(shared.url, wire=wire) as conn:
        await emq.Queue(conn, queue).enqueue(emq.mint("JOB"), b"")
        held: list[bool] = []

        async def slowly(job: emq.HeldJob) -> None:
            for _ in range(4):
                await age_leases(worker, 10)  # a third of the lease
            held.append(job.lease.held)
            worker.stop()

        worker = emq.Worker(conn.queue(queue), slowly)

        await asyncio.wait_for(worker.run(), 60)

        assert held == [True]
        assert (worker.stats.completed, worker.stats.lost) == (1, 0)
        assert worker.stats.executor == executor
        beats = worker.stats.leases
        assert {"native": beats.native >= 3, "scripts": beats.scripts >= 3} == {
            "native": executor == "native",
            "scripts": executor == "scripts",
        }
