"""An outbox does not bring back the jobs that an operator has removed by task."""

from __future__ import annotations

import pytest

from emq.keys import Keyspace
from emq.outbox.receipts import receipts_key
from emq.queue import task_jobs
from emq.queue.search import Search

pytestmark = pytest.mark.slow


@pytest.fixture(params=["sqlalchemy", "django"])
def store(request) -> str:
    return request.param


@pytest.fixture
async def removed(shop, conn, jobs) -> list[str]:
    """The ids of three jobs that the outbox has sent, and that were then removed."""
    shop.write(["a", "b", "c"])
    await shop.relay_once(conn)
    (label,) = await Search(jobs).labels([shop.rows()[0].job_id])
    ids = (await task_jobs.find(jobs, label.task)).waiting
    assert await task_jobs.remove(jobs, ids) == (3, 0)
    return ids


async def test_removed_jobs_stay_removed_after_their_ids_expire(shop, conn, removed):
    await conn.command("DEL", *map(Keyspace(shop.queue).job, removed))
    shop.pass_time(3_600)

    await shop.work(conn)

    assert (shop.ran, shop.rows()) == ([], [])


@pytest.mark.usefixtures("removed")
async def test_a_relay_that_died_before_recording_its_send_does_not_undo_a_removal(shop, conn):
    await conn.command("DEL", receipts_key(shop.queue))
    for row in shop.rows():
        shop.edit(row, sent_ms=None, due_ms=0, error=None)

    await shop.work(conn)

    assert (shop.ran, shop.rows()) == ([], [])


@pytest.mark.usefixtures("removed")
async def test_a_loss_before_the_next_check_restores_removed_jobs(shop, conn):
    await shop.lose_everything(conn)

    await shop.work(conn)

    assert sorted(shop.ran) == ["a", "b", "c"]
