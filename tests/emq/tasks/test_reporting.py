"""The log, the metrics and the console name a job's task."""

from __future__ import annotations

import pytest

import emq
from emq.console.pages.parts import preview
from emq.monitoring.metrics import of_worker
from tests.support.log_events import records


@pytest.mark.parametrize(("level", "lines"), [("DEBUG", 2), ("INFO", 0)])
def test_each_job_is_logged_at_debug_and_failures_are_counted_by_task(emq_worker, caplog, level, lines):
    caplog.set_level(level, "emq")
    app = emq.App()
    divide = app.task(name="divide", attempts=1)(lambda by: 1 // by)
    calls = app.enqueue_many([divide.prepare(1), divide.prepare(0)])

    stats = emq_worker(app)

    ends = sorted(record.getMessage().partition(" after")[0] for record in records(caplog, "emq.jobs.ended"))
    assert ends == [f"{calls[0].id} (task divide) succeeded", f"{calls[1].id} (task divide) failed"][:lines]
    assert len(records(caplog, "emq.jobs.started")) == lines
    (failures,) = [metric for metric in of_worker("default", stats) if metric.name == "emq_task_failures"]
    assert failures.samples == {("default", "divide"): 1}


def test_the_console_leads_with_the_tasks_name_as_text():
    payload = emq.App().task(name="<send>")(lambda to: None).payload("Ada").encode()

    assert str(preview(payload)).startswith("<code><b>&lt;send&gt;</b> {")
