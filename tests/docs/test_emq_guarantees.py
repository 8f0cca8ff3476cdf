"""The quickstart's guarantees about order and retention hold for an app with its defaults."""

from __future__ import annotations

import pytest

import emq


@pytest.mark.parametrize("options", [{}, {"priority": 5}, {"lane": emq.group("CUS", 7)}], ids=str)
def test_jobs_of_one_priority_or_lane_start_in_the_order_of_their_creation(emq_worker, options):
    app, started = emq.App(), []

    @app.task
    async def note(number: int) -> None:
        started.append(number)

    calls = [note.using(**options).prepare(number) for number in range(50)]
    app.enqueue_many(reversed(calls))
    emq_worker(app)

    assert started == [*range(50)]


def test_a_result_and_its_id_are_kept_for_five_minutes(emq_worker):
    app = emq.App()
    task = app.task(name="answer")(lambda: 42)
    call = task.prepare()

    def server_ms() -> int:
        return task.queue.call(lambda queue: queue.conn.clock(row))

    row = emq.Keyspace("default").job(call.enqueue().id)
    before_ms = server_ms()
    emq_worker(app)
    expires_ms = task.queue.call(lambda queue: queue.conn.command("PEXPIRETIME", row))

    assert before_ms <= expires_ms - 300_000 <= server_ms()
    assert (call.enqueue().duplicate, task.handle(call.id).result()) == (True, 42)
