"""A call that chooses its queue passes through the outbox like any other."""

from __future__ import annotations

import pytest

import emq
from emq.keys import wake_key
from tests.support.waiting import running, until


async def test_a_commit_wakes_the_worker_of_the_chosen_queue(shop, conn):
    urgent = conn.queue(f"{shop.queue}.urgent")
    worker = emq.Worker(urgent, shop.handler(), options=emq.WorkerOptions(beat_ms=3_600_000))

    async with running(worker):
        await until(lambda: worker._upkeep.relay and worker._upkeep.relay._is_idle.is_set())
        shop.commit("a", queue=urgent.name)
        await until(lambda: shop.ran)

    assert not await conn.command("EXISTS", wake_key(shop.queue))


def test_a_handle_finds_and_cancels_the_unsent_job_of_a_chosen_queue(shop):
    handle = shop.commit("a", queue=f"{shop.queue}.urgent")

    assert (handle.status(), shop.note.handle(handle.id).status()) == ("pending", "pending")
    assert shop.note.handle(handle.id, queue=shop.queue).status() == "absent"
    handle.cancel()
    assert shop.rows() == []


def test_a_result_names_a_forgotten_commit(shop):
    with shop.engine.connect() as connection:
        handle = shop.note.using(transaction=connection).enqueue("a")

    with pytest.raises(emq.Gone) as raised:
        handle.result()

    assert "commit" in str(raised.value)
