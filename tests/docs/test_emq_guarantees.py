"""The manual's claims about order, retention, cron expressions and tests hold with the defaults."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

import emq
from emq.queue.repeats import Repeats
from tests.docs.files import ROOT
from tests.docs.reader import Reader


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


@pytest.mark.parametrize(
    ("expression", "days"), [("0 9 1-7 * 6", [*range(1, 8), 13, 20, 27]), ("0 9 * * 6#1", [6])]
)
async def test_cron_accepts_either_day_field_and_can_name_the_first_saturday(emq_conn, expression, days):
    start_ms = int(datetime(2027, 2, 1, tzinfo=UTC).timestamp() * 1_000)
    repeats = Repeats(emq_conn, "reports", clock=lambda: start_ms)
    await repeats.cron("report", expression, "")

    (repeat,) = await repeats.browse()

    assert [time.day for time in repeat.times(12) if (time.year, time.month) == (2027, 2)] == days


LEAKING_TESTS = """
```python
# test_outbox.py
import pytest
from letters import app, engine, send

@pytest.mark.parametrize("turn", range(2))
def test_only_this_test_s_job_runs(emq_worker, turn):
    for is_left_behind in (False, True):
        with engine.begin() as transaction:
            send.using(transaction=transaction).enqueue("ada@example.org")
        assert is_left_behind or emq_worker(app).completed == 1
```
"""


@pytest.mark.slow
def test_the_testing_page_s_fixture_keeps_outbox_jobs_from_later_tests_and_real_workers(
    tmp_path, monkeypatch
):
    development = tmp_path / "development.sqlite3"
    monkeypatch.setenv("DATABASE_URL", f"sqlite:///{development}")

    Reader(tmp_path, f"unix://{tmp_path}/none").run_page(
        (ROOT / "docs/emq/testing.md").read_text("utf-8") + LEAKING_TESTS
    )

    assert not development.exists()
