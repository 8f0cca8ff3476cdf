"""The manual's accounts allow what emq runs, and a narrower account never loses a guarantee in silence."""

from __future__ import annotations

import asyncio
import re
from pathlib import Path

import pytest

import emq
from emq.scripts import folder
from emq.worker.upkeep import permissions
from emq.worker.upkeep.permissions import refused_commands
from tests.support import accounts
from tests.support.log_events import records
from tests.support.waiting import WITHIN_S, until

OPTIONAL = {"copy"}
"""The commands that scripts can do without. Accounts from earlier releases lack them, so no other may be added."""


def quoted_words(paths) -> set[str]:
    """Return every word that might be a command: those in capitals and quotes, and whatever a script calls."""
    pattern = r"""['"]([A-Z_]{3,})['"]|call\(\s*['"](\w+)['"]"""
    return {"".join(found).lower() for path in paths for found in re.findall(pattern, path.read_text())}


async def commands_among(conn: emq.Connector, words: set[str]) -> set[str]:
    return words & {name.decode() for name in await conn.command("COMMAND", "LIST")}


async def refused_among(conn: emq.Connector, user: str, commands: set[str]) -> set[str]:
    refused = set()
    for name in commands:
        ((_, arity, *_),) = await conn.command("COMMAND", "INFO", name)
        argument = "emq:{cm}:key"
        if await conn.command("ACL", "DRYRUN", user, name, *[argument] * (abs(arity) - 1)) != b"OK":
            refused.add(name)
    return refused


@pytest.fixture
async def admin(own_real_server):
    async with emq.connect(own_real_server.url) as conn:
        yield conn


@pytest.fixture
async def script_commands(admin) -> set[str]:
    commands = await commands_among(admin, quoted_words(folder().rglob("*.lua")))
    assert {"copy", "lindex", "zadd"} <= commands  # these are called in three different ways
    return commands


async def test_the_manual_s_accounts_allow_every_command_in_a_script(own_real_server, admin, script_commands):
    refused = []
    for account in (accounts.EMQ, accounts.GAME, accounts.EARLIER):
        accounts.create(own_real_server, account)
        refused.append(await refused_among(admin, account.split()[2], script_commands))

    assert refused == [set(), set(), OPTIONAL]


async def test_emq_s_account_allows_every_command_that_python_sends(own_real_server, admin):
    accounts.create(own_real_server, accounts.EMQ)
    commands = await commands_among(admin, quoted_words(Path(emq.__file__).parent.rglob("*.py")))
    with_subcommands = {"acl", "client", "cluster", "command", "config", "module", "pubsub", "script"}
    with_key_counts = {"eval", "evalsha"}

    assert await refused_among(admin, "emq", commands - with_subcommands - with_key_counts) == set()


async def test_a_worker_asks_about_every_command_that_a_script_needs(own_real_server, script_commands):
    url = accounts.create(own_real_server, accounts.EMQ)
    async with emq.connect(url) as conn:
        assert await refused_commands(conn.queue("mail")) == []
        own_real_server.command("ACL", "SETUSER", "emq", *(f"-{name}" for name in script_commands))

        assert set(await refused_commands(conn.queue("mail"))) == script_commands - OPTIONAL


@pytest.mark.parametrize("commands", [["zadd"], ["del"], ["pexpire", "publish"]], ids=" ".join)
async def test_a_worker_without_a_needed_permission_refuses_to_start(own_real_server, admin, commands):
    ran, later = [], emq.mint("JOB")

    async def handle(job) -> None:
        ran.append(job.id)

    await admin.queue("mail").enqueue(emq.mint("JOB"), b"")
    await admin.queue("mail").enqueue_at(later, b"", 0)
    before = await admin.queue("mail").counts()
    url = accounts.create(own_real_server, accounts.EMQ, *(f"-{name}" for name in commands))
    async with emq.connect(url) as conn, asyncio.timeout(WITHIN_S):
        with pytest.raises(emq.ServerRefused, match=rf"Add \+{commands[0]} to its ACL") as refused:
            await emq.Worker(conn.queue("mail"), handle).run()
        assert (refused.value.code, ran, await admin.queue("mail").counts()) == ("NOPERM", [], before)

        own_real_server.command("ACL", "SETUSER", "emq", f"+{commands[0]}")
        await emq.Worker(conn.queue("mail"), handle).run(until_empty=True)

    assert len(ran) == 2


@pytest.mark.parametrize(
    ("account", "rule", "cure"),
    [
        (accounts.EMQ, "-sscan", "+sscan"),
        (accounts.EMQ, "resetchannels", "&emq:{cm}:*"),
        (accounts.EMQ, "+ping", None),
        (accounts.GAME, "+ping", None),
        (accounts.EARLIER, "+ping", None),
    ],
    ids=["no sscan", "no channel", "emq's", "the game's", "an earlier one"],
)
async def test_a_worker_starts_with_every_needed_permission_and_names_the_others(
    own_real_server, caplog, account, rule, cure
):
    async def handle(job) -> None:
        pass

    async with emq.connect(accounts.create(own_real_server, account, rule)) as conn:
        jobs = conn.queue("cm")
        await jobs.enqueue("JOB0KHTOWnGLuA", b"")
        await (worker := emq.Worker(jobs, handle)).run(until_empty=True)

    assert worker.stats.completed == 1
    warnings = [record.getMessage() for record in records(caplog, "emq.worker.permissions_missing")]
    assert [cure in warning for warning in warnings] == ([True] if cure else [])


async def test_a_worker_that_could_not_ask_at_first_still_stops_for_a_missing_permission(
    own_real_server, monkeypatch
):
    async def handle(job) -> None:
        pass

    monkeypatch.setattr(permissions, "RETRY_AFTER_S", 0.01)
    async with emq.connect(accounts.create(own_real_server, accounts.EMQ, "-del")) as conn:
        own_real_server.command("ACL", "SETUSER", "emq", "-evalsha")
        worker = emq.Worker(conn.queue("mail"), handle)
        run = asyncio.create_task(worker.run())
        await until(lambda: "claiming" in str(worker._health()))  # the health check says why nothing runs
        own_real_server.command("ACL", "SETUSER", "emq", "+evalsha")
        with pytest.raises(emq.ServerRefused, match=r"\+del"):
            await asyncio.wait_for(run, WITHIN_S)


async def test_a_server_that_cannot_check_permissions_reports_none(fakeredis_url, queue):
    async with emq.connect(fakeredis_url) as conn:
        assert await refused_commands(conn.queue(queue)) == []


@pytest.mark.core
@pytest.mark.parametrize("account", [accounts.EMQ, accounts.EARLIER], ids=["current", "earlier"])
async def test_a_completed_batch_is_duplicate_when_it_is_resent(own_real_server, account):
    async with emq.connect(accounts.create(own_real_server, account)) as conn:
        jobs, batch = conn.queue("cm"), [(emq.mint("JOB"), b"") for _ in range(40)]
        await jobs.enqueue_many(batch)
        await jobs.complete_many(await jobs.claim_batch(40))

        assert await jobs.enqueue_many(batch) == [emq.DUPLICATE] * 40
        assert all([await conn.command("PTTL", emq.Keyspace("cm").job(id)) > 0 for id, _ in batch])
