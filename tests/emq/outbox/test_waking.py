"""A commit wakes a relay, even if its process exits at once."""

from __future__ import annotations

import asyncio
import subprocess
import sys
import threading
from unittest.mock import patch

import pytest

from emq.keys import wake_key
from emq.outbox import waker
from emq.outbox.waker import wake
from emq.sync import Producer
from tests.support.waiting import until

SCRIPT = """
import sys, sqlalchemy as sa, emq, emq.outbox.waker
emq.outbox.waker.CLOSE_TIMEOUT_S = 30
url, queue, ending = sys.argv[1:]
engine, metadata = sa.create_engine("sqlite://"), sa.MetaData()
app = emq.App(url, outbox=emq.sqlalchemy.Outbox(engine, metadata))
task = app.task(queue=queue, name="task")(lambda: None)
metadata.create_all(engine)
connection = engine.connect()
task.using(transaction=connection).enqueue()
connection.commit()
if ending == "closed":
    connection.close()
"""


@pytest.mark.slow
@pytest.mark.parametrize("ending", ["closed", "left open"])
def test_a_script_that_commits_and_exits_leaves_a_wake_token(valkey_url, queue, ending):
    subprocess.run([sys.executable, "-c", SCRIPT, valkey_url, queue, ending], check=True)

    with Producer(valkey_url) as producer:
        assert producer.queue(queue).call(lambda jobs: jobs.conn.command("LLEN", wake_key(queue))) == 1


@pytest.mark.parametrize("delay_s", [0, 3_600])
async def test_closing_a_producer_sends_its_last_wake(conn, queue, delay_s):
    with Producer(conn.url) as producer:
        wake(producer, [queue], delay_s)

    assert await conn.command("LLEN", wake_key(queue)) == 1


@pytest.mark.parametrize("delay_s", [0, 3_600])
async def test_a_wake_during_a_send_follows_it_without_waking_the_thread(conn, queue, monkeypatch, delay_s):
    may_finish, pushed = threading.Event(), []

    async def push_slowly(_, queues):
        pushed.append(queues)
        return await until(may_finish.is_set)

    monkeypatch.setattr(waker, "_push_tokens", push_slowly)
    with Producer(conn.url) as producer:
        wake(producer, [queue])
        await until(lambda: pushed)
        with patch.object(producer.line(), "call_soon") as call_soon:
            wake(producer, [queue], delay_s)
        may_finish.set()

        await until(lambda: pushed == [[queue], [queue]])
        call_soon.assert_not_called()


async def test_a_wake_just_as_the_sending_ends_is_not_lost(conn, queue):
    late_queues = [f"{queue}.late"]

    class Interrupted(set):
        """Lets a commit come just after the task has found nothing more to send."""

        def __bool__(self):
            is_empty = len(self) == 0
            if is_empty and late_queues:
                wake(producer, [late_queues.pop()])
            return not is_empty

    with Producer(conn.url) as producer:
        wake(producer, [], 3_600)  # creates the waker, and leaves it idle
        waker._wakers[producer.line()].queues = Interrupted()
        wake(producer, [queue])

        await until(lambda: conn.command("LLEN", wake_key(f"{queue}.late")))


@pytest.mark.slow
async def test_a_frozen_server_does_not_hold_up_the_close(own_real_server, monkeypatch):
    monkeypatch.setattr(waker, "CLOSE_TIMEOUT_S", 0.05)
    producer = Producer(own_real_server.url + "&socket_timeout=3600&socket_connect_timeout=3600")
    own_real_server.pause()
    try:
        wake(producer, ["mail"])
        await asyncio.wait_for(asyncio.to_thread(producer.close), 60)
    finally:
        own_real_server.resume()
