"""Job spans last from enqueue to completion, and join the producer's trace if the payload carries it."""

from __future__ import annotations

import asyncio
import json
import subprocess
import sys
from collections import Counter
from collections.abc import Sequence
from unittest.mock import ANY

import pytest
from opentelemetry import trace
from opentelemetry.sdk.trace import ReadableSpan, TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter

import emq
from emq import HeldJob
from emq.backoff import fixed
from emq.opentelemetry import enveloped, trace_jobs
from emq.testing import held_job, run_until_empty
from emq.worker.options import WorkerOptions
from emq.worker.worker import Worker
from tests.support.waiting import running, until

SPANS = InMemorySpanExporter()


@pytest.fixture(scope="session")
def provider() -> TracerProvider:
    """The global tracer provider, which can be set only once per process."""
    provider = TracerProvider()
    provider.add_span_processor(SimpleSpanProcessor(SPANS))
    trace.set_tracer_provider(provider)
    return provider


@pytest.fixture(autouse=True)
def _own_spans(provider: TracerProvider) -> None:
    SPANS.clear()


def processed() -> list[ReadableSpan]:
    return [span for span in SPANS.get_finished_spans() if span.name.startswith("process ")]


async def test_job_span_joins_the_producer_trace_and_starts_at_enqueue(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    id, given = emq.mint("JOB"), list[bytes]()
    with trace.get_tracer("web").start_as_current_span("request") as request:
        await jobs.enqueue(id, enveloped("a letter"))

    async def send(job: HeldJob) -> None:
        given.append(job.payload)
        with trace.get_tracer("mail").start_as_current_span("smtp"):
            if job.attempt == 1:
                raise ConnectionError("busy")

    options = WorkerOptions(middleware=[trace_jobs], backoff=fixed(0))
    async with running(Worker(conn.queue(queue), send, options=options)) as worker:
        await until(lambda: worker.stats.completed == 1)

    # Both attempts are children of the request, and the handler's spans are children of the attempts.
    failed, done = processed()
    assert given == [b"a letter"] * 2
    for span in (failed, done):
        assert span.parent is not None
        assert span.parent.span_id == request.get_span_context().span_id
        assert span.start_time == emq.parse(id).unix_ms * 1_000_000
        assert span.events[0].name == "claimed"
        assert (span.attributes or {})["messaging.message.id"] == id
    assert [span.status.status_code.name for span in (failed, done)] == ["ERROR", "UNSET"]
    smtp = [span for span in SPANS.get_finished_spans() if span.name == "smtp"]
    assert [span.parent and span.parent.span_id for span in smtp] == [
        span.context and span.context.span_id for span in (failed, done)
    ]


async def test_batch_has_one_span_linked_to_the_traces_of_its_jobs(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    letters, sent = [], []
    for text in ("one", "two"):
        with trace.get_tracer("web").start_as_current_span("request") as request:
            sent.append(request.get_span_context().trace_id)
            letters.append((emq.mint("JOB"), enveloped(text)))
    await jobs.enqueue_many([*letters, (emq.mint("JOB"), enveloped("three"))])
    given: list[bytes] = []

    async def send(batch: Sequence[HeldJob]) -> dict[str, emq.Dead]:
        given.extend(job.payload for job in batch)
        return {batch[2].id: emq.Dead("no address")}

    async with running(
        Worker(conn.queue(queue), batch=send, options=WorkerOptions(middleware=[trace_jobs]))
    ) as worker:
        await until(lambda: worker.stats.completed == 2)

    (span,) = processed()
    assert given == [b"one", b"two", b"three"]
    assert [link.context.trace_id for link in span.links] == sent
    assert span.parent is None
    assert (span.status.status_code.name, span.status.description) == ("ERROR", "no address")


async def test_later_outcome_does_not_mark_the_span_as_an_error() -> None:
    async def wait(job: HeldJob) -> None:
        raise emq.Later(delay_ms=5)

    assert isinstance(await trace_jobs(held_job(), wait), emq.Later)

    (span,) = processed()
    assert span.status.is_unset
    assert [event.name for event in span.events] == ["claimed"]


async def test_handler_timeout_marks_the_span_as_an_error(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    await jobs.enqueue(emq.mint("JOB"), "")

    async def hang(job: HeldJob) -> None:
        await asyncio.Event().wait()

    options = WorkerOptions(middleware=[trace_jobs], timeout_ms=20, max_attempts=1)
    async with running(Worker(conn.queue(queue), hang, options=options)) as worker:
        await until(lambda: worker.stats.dead == 1)

    (span,) = processed()
    assert span.status.status_code is trace.StatusCode.ERROR


def test_enveloped_leaves_the_payload_unchanged_outside_a_trace() -> None:
    assert enveloped("ä letter") == "ä letter".encode()


@pytest.mark.slow
def test_importing_emq_does_not_import_opentelemetry() -> None:
    # redis-py imports it if it is installed, but not until the first connection.
    program = "import sys, emq, emq.cli.main; print('opentelemetry' in sys.modules)"

    run = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=True)

    assert run.stdout == "False\n"


async def test_a_plain_payload_does_not_name_a_span() -> None:
    job = held_job('{"task":"Write to a@mail.example"}')

    await trace_jobs(job, lambda _: asyncio.sleep(0))

    assert [(span.name, span.attributes.get("emq.task")) for span in processed()] == [
        (f"process {job.queue}", None)
    ]


@pytest.fixture
def charge(app: emq.App, queue: str) -> emq.AppTask:
    @app.task(queue=queue, attempts=1)
    def charge(order: int) -> None:
        raise ConnectionError

    return charge


@pytest.mark.parametrize("middleware", [[trace_jobs], []])
async def test_an_enveloped_task_keeps_its_options(jobs: emq.Queue, charge: emq.AppTask, middleware) -> None:
    with trace.get_tracer("web").start_as_current_span("request"):
        await jobs.enqueue(id := emq.mint("JOB"), enveloped(enveloped(charge.payload(7))))
    options = WorkerOptions(middleware=middleware, backoff=fixed(0))

    stats = await run_until_empty(jobs, emq.tasks(charge), options=options)

    assert (stats.retried, stats.dead) == (0, 1)
    assert (await jobs.dead_letters.peek(id)).reason == "ConnectionError"


async def test_a_task_carries_the_trace_in_a_payload_that_any_worker_can_read(
    jobs: emq.Queue, charge: emq.AppTask
) -> None:
    with trace.get_tracer("web").start_as_current_span("request") as request:
        await charge.aenqueue(1)
        charge.using(lane=emq.group("USR", 7)).enqueue(order=2)
        await jobs.enqueue_many([traced_job := charge.job(3)])
        repeated_payload = charge.payload(3)
    await charge.aenqueue(4)

    await run_until_empty(jobs, emq.tasks(charge), options=WorkerOptions(middleware=[trace_jobs]))

    parents = Counter(span.parent and span.parent.span_id for span in processed())
    assert parents == {request.get_span_context().span_id: 3, None: 1}
    assert repeated_payload == charge.payload(3)
    assert json.loads(traced_job[1]) == {**json.loads(charge.job(3)[1]), "trace": ANY}


@pytest.mark.parametrize(
    "payload",
    [
        b"emq:trace {\n",
        b"emq:trace [1]\nletter",
        b'emq:trace {"traceparent":1}\nletter',
        b'{"task":"charge","arguments":{},"trace":{"traceparent":[1]}}',
        b'{"task":"charge","arguments":{"order":1,"trace":{"a":"b"}}}',
    ],
)
async def test_an_unreadable_trace_context_does_not_fail_the_job(payload: bytes) -> None:
    async def succeed(job: HeldJob) -> str:
        return "ran"

    assert await trace_jobs(held_job(payload), succeed) == "ran"
    assert [span.parent for span in processed()] == [None]
