"""Each bot that uses one CODEMOJEX_HOME has its own folder, and existing deployments keep theirs."""

from __future__ import annotations

import contextlib
from concurrent.futures import ThreadPoolExecutor

import pytest

import emq
from codemojex.config.settings import read_settings
from codemojex.process import data_folder
from codemojex.process.claimant import Claimant
from codemojex.process.connections import open_queue_server, with_own_folder
from codemojex.process.queue_guard import open_guarded_connections
from codemojex.process.queue_owners import QueueOwners
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.store import deployment
from tests.system.deployment import on_sqlite


def newcomer(bot_id: int | None) -> Claimant:
    return Claimant(bot_id, has_database=True, is_new=True, is_stopped=True)


def established(bot_id: int | None) -> Claimant:
    return Claimant(bot_id, has_database=True, is_stopped=True)


def test_first_bot_keeps_the_home_folder_regardless_of_its_database(tmp_path):
    assert data_folder.reserve(tmp_path, newcomer(7)) == tmp_path
    (tmp_path / "queue").mkdir()

    assert data_folder.reserve(tmp_path, established(8)) == tmp_path / "bots/8"
    assert data_folder.reserve(tmp_path, newcomer(7)) == tmp_path
    assert data_folder.locate(tmp_path, newcomer(None)) is None


def test_a_worker_that_starts_first_leaves_the_folder_free_for_its_bot(tmp_path):
    assert data_folder.reserve(tmp_path, newcomer(None)) == tmp_path
    (tmp_path / "queue").mkdir()

    assert data_folder.reserve(tmp_path, newcomer(7)) == tmp_path


def test_one_of_several_simultaneous_bots_gets_the_home_folder(tmp_path):
    with ThreadPoolExecutor(8) as threads:
        folders = list(
            threads.map(lambda bot_id: data_folder.reserve(tmp_path, newcomer(bot_id)), range(1, 9))
        )

    assert len(set(folders)) == 8
    assert tmp_path in folders


def test_a_damaged_owner_file_is_replaced(tmp_path):
    (tmp_path / "owner").write_bytes(b"\0\xff\0")

    assert data_folder.reserve(tmp_path, established(7)) == tmp_path
    assert data_folder.locate(tmp_path, established(8)) == tmp_path / "bots/8"


@pytest.mark.parametrize("contents", ["queue", "webhook.secret"])
def test_only_new_deployments_get_a_subfolder_in_the_home_of_an_earlier_release(tmp_path, contents):
    (tmp_path / contents).touch()

    assert data_folder.reserve(tmp_path, newcomer(8)) == tmp_path / "bots/8"

    assert data_folder.reserve(tmp_path, established(8)) == tmp_path / "bots/8"
    for bot_id in (7, 9, None):
        assert data_folder.reserve(tmp_path, established(bot_id)) == tmp_path


async def test_process_that_needs_no_local_files_does_not_create_the_home_folder(tmp_path):
    settings = read_settings(
        _env_file=None,
        codemojex_home=tmp_path / "home",
        redis_url="redis://127.0.0.1:1",
        webhook_url="https://example.org/hook",
    )

    assert await with_own_folder(settings) == settings
    assert not settings.home.exists()


@pytest.fixture
async def upgraded(short_folder, database_url, store):
    """The settings of bot 7, which has used its database and has no token in its environment."""
    await store.transact(lambda tx: deployment.claim_owner(tx, 7))
    return read_settings(
        _env_file=None, codemojex_home=short_folder, database_url=database_url, redis_url=None
    )


@pytest.mark.slow
@on_sqlite
async def test_an_upgraded_deployment_keeps_its_jobs_dead_letters_and_paused_lanes(upgraded):
    async with open_queue_server(upgraded) as (conn, _):
        jobs = conn.queue("cm")
        for _ in range(2):
            await jobs.enqueue(emq.mint("JOB"), b"")
        claim = await jobs.claim()
        await jobs.retry(claim.id, claim.token, max_attempts=1)
        await GuessLanes(conn, "cm").pause(5)

    async with contextlib.AsyncExitStack() as stack:
        guard = await open_guarded_connections(stack, upgraded, webhook=True, simulated=False)
        await guard.claim()

        assert guard.settings == upgraded
        counts = await guard.connections.queue.queue("cm").counts()
        assert (counts.waiting, counts.dead) == (1, 1)
        assert await GuessLanes(guard.connections.queue, "cm").paused() == [5]


@pytest.mark.slow
@on_sqlite
@pytest.mark.parametrize(("their_queue", "folder"), [("cm", "bots/7"), ("theirs", ".")])
async def test_upgraded_bots_share_an_embedded_server_only_if_their_queue_names_differ(
    upgraded, their_queue, folder
):
    theirs = upgraded.model_copy(update={"guess_queue": their_queue, "notify_queue": f"{their_queue}.notify"})
    async with open_queue_server(theirs) as (conn, _), contextlib.AsyncExitStack() as stack:
        await QueueOwners(conn, theirs).claim(8)

        guard = await open_guarded_connections(stack, upgraded, webhook=False, simulated=False)

        assert guard.settings.home == (await with_own_folder(upgraded)).home == upgraded.home / folder
        assert guard.settings.store_url == upgraded.store_url
