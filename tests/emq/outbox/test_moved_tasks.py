"""A job that was committed before its task moved to another queue can still be followed and cancelled."""

from __future__ import annotations

import asyncio

import pytest

import emq
from tests.emq.django.in_process import django_project, django_task, in_view
from tests.support.waiting import until


@pytest.fixture
def move(shop):
    """Return a function that declares the shop's task in another queue of a new app."""

    def move(url: str, *named: str):
        app = emq.App(url, outbox=shop.app.outbox)
        shop.callback(app._producer.close)
        for name in named:
            app.queue(name)
        return app.task(queue=f"{shop.queue}.new")(shop.note.function)

    return move


@pytest.mark.parametrize("row", ["unsent", "sent", "lost"])
@pytest.mark.parametrize("is_named", [True, False])
async def test_cancel_follows_the_row_to_its_queue(shop, move, conn, valkey_url, row, is_named):
    id = shop.commit("a").id
    if row != "unsent":
        await shop.relay_once(conn)
    if row == "lost":
        await shop.lose_everything(conn)
    moved = move(valkey_url, *[shop.queue] * is_named)
    handle = moved.async_handle(id)

    assert moved.handle(id).status() == "pending"
    await handle.cancel()

    assert (await handle.status(), shop.rows(), await shop.receipt_keys(conn)) == ("cancelled", [], [])
    await shop.work(conn)
    assert shop.ran == []


async def test_result_waits_for_an_unsent_job_of_the_old_queue(shop, move, conn, valkey_url):
    handle = move(valkey_url).async_handle(shop.commit("a").id)
    result = asyncio.create_task(handle.result(60))
    await until(lambda: handle._queue.name == shop.queue or result.done())

    await shop.work(conn)

    assert await result == "a"


async def test_a_job_whose_row_is_gone_is_found_in_the_old_queue(shop, move, conn, valkey_url):
    id = shop.commit("a").id
    await shop.work(conn)
    with shop.engine.begin() as connection:
        connection.execute(shop.table.delete())
    moved = move(valkey_url, shop.queue)

    assert (moved.handle(id).status(), moved.handle(id).result(60)) == ("completed", "a")


async def test_a_row_whose_job_has_expired_in_the_old_queue_is_absent(shop, move, conn, valkey_url):
    id = shop.commit("a").id
    await shop.relay_once(conn)
    await conn.queue(shop.queue).admin.remove(id)
    moved = move(valkey_url, shop.queue)

    assert (moved.handle(id).status(), len(shop.rows())) == ("absent", 1)
    with pytest.raises(emq.Gone):
        moved.handle(id).result(60)


def test_an_unsent_job_is_found_and_cancelled_while_the_server_is_down(shop, move, short_folder):
    id = shop.commit("a").id
    moved = move(f"unix://{short_folder}/stopped")

    assert moved.handle(id).status() == "pending"
    with pytest.raises(emq.NotSent):
        moved.handle(emq.mint("JOB")).cancel()
    moved.handle(id).cancel()

    assert shop.rows() == []


def test_a_row_in_another_queue_must_call_the_handles_task(shop, move, valkey_url):
    ids = [shop.commit(label).id for label in "ab"]
    for row, payload in zip(shop.rows(), ["raw", '{"task":"other","arguments":{}}'], strict=True):
        shop.edit(row, payload=payload)
    moved = move(valkey_url, shop.queue)

    assert [moved.handle(id).status() for id in ids] == ["absent"] * 2


def test_a_row_in_another_queue_does_not_hide_the_job_in_the_tasks_own(shop, move, valkey_url):
    id = shop.commit("a").id
    moved = move(valkey_url, shop.queue)
    own = moved.using(id=id).enqueue("a")

    moved.handle(id).cancel()

    assert (own.status(), len(shop.rows())) == ("cancelled", 1)


def test_a_django_result_stays_with_the_queue_in_its_id(valkey_url, queue):
    def remind() -> None: ...

    old, new = queue[:28], f"{queue[:28]}.new"
    with django_project(valkey_url, [old, new], None):
        id = in_view(django_task(remind, queue_name=old).enqueue).id
        result = django_task(remind, queue_name=new).get_result(id)

        assert (result.status, result.task.queue_name) == ("READY", old)
        in_view(result.cancel)

        with emq.sync.Producer(valkey_url) as producer:
            assert producer.queue(old).counts().pending == 0
