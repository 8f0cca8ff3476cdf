"""A queue server that accepts connections but answers nothing delays no commit."""

from __future__ import annotations

import asyncio

import pytest
from sqlalchemy import orm

import emq
from tests.support.waiting import running, until

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("is_connected", [False, True], ids=["first use", "connected"])
async def test_commits_return_while_the_server_is_frozen_and_their_jobs_run_when_it_resumes(
    make_shop, own_real_server, monkeypatch, is_connected
):
    shop = make_shop(own_real_server.url)
    labels = [f"order {number}" for number in range(20)]
    may_answer, pipeline = [], emq.Connector.pipeline

    async def pipeline_without_timeout(conn, *args, **kwargs):
        # Otherwise a commit that waited for its wake would still return, after the wake's timeout.
        try:
            return await pipeline(conn, *args, **kwargs)
        finally:
            await until(lambda: bool(may_answer), within_s=300)

    def commit_all() -> None:
        for label in labels[:10]:
            shop.commit(label)
        for label in labels[10:]:
            with orm.Session(shop.engine) as session, session.begin():
                shop.note.using(transaction=session).enqueue(label)

    async with emq.connect(own_real_server.url) as conn:
        worker = emq.Worker(conn.queue(shop.note.queue_name), emq.tasks(shop.app))
        if is_connected:
            shop.note.queue.counts()
        async with running(worker):
            own_real_server.pause()
            monkeypatch.setattr(emq.Connector, "pipeline", pipeline_without_timeout)
            try:
                await asyncio.wait_for(asyncio.to_thread(commit_all), 60)
                assert ([row.sent_ms for row in shop.rows()], shop.ran) == ([None] * len(labels), [])
            finally:
                own_real_server.resume()
                may_answer.append(True)
            await until(lambda: len(shop.ran) >= len(labels))

    assert sorted(shop.ran) == sorted(labels)
