"""The shop's own tests. The file's name keeps them out of this repository's test runs."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
from shop import app, ship, web


@pytest.fixture
def client(emq_worker, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return web.test_client()


@pytest.fixture
def work(emq_server):
    """A function that runs a real worker with tracing until the queue is empty."""

    def work(**settings):
        command = [sys.executable, "-m", "emq", "work", "worker:app", "--until-empty", "--concurrency=1"]
        command += ["--middleware=emq.opentelemetry:trace_jobs"]
        subprocess.run(
            command, env=os.environ | {"REDIS_URL": emq_server} | settings, check=True, timeout=100
        )

    return work


def order(client, item, **form):
    return client.post("/orders", data={"item": item, **form}).json["id"]


def spans():
    """Return the recorded spans, in the order in which they ended."""
    return [json.loads(line) for line in Path("spans.jsonl").read_text("utf-8").splitlines()]


def test_an_order_is_shipped_and_a_delayed_one_waits(client, emq_worker):
    id = order(client, "tea")
    order(client, "cake", delay=3_600)
    assert client.get(f"/orders/{id}").json == {"status": "pending", "result": None}

    with web.app_context():
        assert emq_worker(app).completed == 1
        assert emq_worker(app, skip_delays=True).completed == 1

    assert client.get(f"/orders/{id}").json == {"status": "completed", "result": "shipped tea"}
    assert client.get("/shipments").json == ["cake", "tea"]


def test_a_failing_order_is_retried_and_becomes_a_dead_letter(client, emq_worker):
    id = order(client, "unicorn")

    stats = emq_worker(app, skip_delays=True)

    assert (stats.retried, stats.dead, ship.handle(id).status()) == (1, 1, "dead")


def test_a_queue_call_in_a_view_can_read_the_request(client):
    id = order(client, "tea")

    assert client.post("/cancellations", data={"id": id}).status_code == 200
    assert ship.handle(id).status() == "cancelled"


def test_jobs_can_use_a_connection_that_the_worker_opened_at_import(client, work):
    items = [f"item {number}" for number in range(8)]
    for item in items:
        order(client, item)

    work(CHECK_DATABASE="1")

    assert client.get("/shipments").json == items


def test_one_trace_leads_from_the_request_through_the_job_into_the_task(client, work):
    id = order(client, "tea")

    work()

    view, task, job = spans()
    assert len({span["context"]["trace_id"] for span in (view, task, job)}) == 1
    assert (job["parent_id"], task["parent_id"]) == (view["context"]["span_id"], job["context"]["span_id"])
    assert (job["kind"], job["status"]["status_code"]) == ("SpanKind.CONSUMER", "UNSET")
    expected = {"messaging.destination.name": "orders", "messaging.message.id": id, "emq.attempt": 1}
    assert expected.items() <= job["attributes"].items()


def test_a_failed_attempt_has_an_error_span(client, work):
    order(client, "unicorn")

    work()

    _, _, job, *_ = spans()
    assert job["status"]["status_code"] == "ERROR"


def test_a_jobs_span_is_named_after_its_task(client, work):
    order(client, "tea")

    work()

    assert [span["name"] for span in spans()] == ["POST /orders", "pack", "process ship"]
