"""A commit wakes a relay, even if its process exits at once."""

from __future__ import annotations

import asyncio
import subprocess
import sys

import pytest

from emq.outbox import waker
from emq.outbox.waker import wake, wake_key
from emq.sync import Producer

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
