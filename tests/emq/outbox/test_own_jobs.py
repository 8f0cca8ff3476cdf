"""A task's keys and handles never reach another task's jobs in the outbox."""

from __future__ import annotations

import pytest

import emq


@pytest.fixture
def other(shop):
    @shop.app.task(queue=shop.queue)
    def other() -> str:
        return "other"

    return other


@pytest.mark.parametrize("options", [{}, {"ttl": 3_600}, {"debounce": 0}], ids=str)
async def test_two_tasks_can_use_one_key(shop, other, conn, options):
    first = shop.commit("note", key="42", **options)
    with shop.engine.begin() as connection:
        second = other.using(transaction=connection, key="42", **options).enqueue()

    await shop.work(conn)

    assert (first.result(1), second.result(1)) == ("note", "other")


@pytest.mark.parametrize("row", ["unsent", "sent", "lost"])
async def test_another_task_s_row_is_absent(shop, other, conn, row):
    own = shop.commit("a" * 10_000)
    if row != "unsent":
        await shop.relay_once(conn)
    if row == "lost":
        await shop.lose_everything(conn)
    handle = other.handle(own.id)

    for operation in (handle.cancel, lambda: handle.result(1)):
        with pytest.raises(emq.Gone):
            operation()

    assert (handle.status(), own.status(), len(shop.rows())) == ("absent", "pending", 1)


async def test_a_task_cannot_wait_for_an_unsent_job_of_its_queue(shop, conn):
    @shop.app.task(queue=shop.queue)
    def parent() -> None:
        unsent.result(1)

    unsent = shop.commit("a")
    shop.app.outbox = None  # the worker then sends no rows
    handle = parent.enqueue()
    await shop.work(conn)

    with pytest.raises(emq.Died, match=r"\.after\("):
        handle.result(1)
