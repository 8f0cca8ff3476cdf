"""A task's keys and handles never reach the jobs of another task."""

from __future__ import annotations

import itertools
import json
from collections.abc import Awaitable, Callable
from enum import Enum
from typing import Any

import pytest

import emq
from emq import State
from emq.errors import MalformedArgument
from emq.limits import KEY_CHARS
from emq.queue import task_jobs
from emq.testing import run_until_empty
from tests.support.proxy import FaultProxy

app = emq.App("redis://queue.example")  # the fixture redirects it
HOUR = 3_600


@app.task
async def receipt(order: int = 0) -> str:
    return f"receipt {order}"


@app.task(attempts=2, backoff=HOUR)
async def reset(job: emq.HeldJob, ending: str = "token") -> str | None:
    await job.progress("secret")
    if ending == "retry":
        raise ValueError("secret")
    if ending == "death":
        raise emq.Dead("secret")
    return ending or None


workload = emq.tasks(app)


@pytest.mark.parametrize("options", [{}, {"ttl": HOUR}, {"debounce": HOUR}], ids=str)
@pytest.mark.parametrize("is_batch", [False, True])
async def test_two_tasks_can_use_one_key(default_queue: emq.Queue, options: Any, is_batch: bool) -> None:
    senders = [task.using(key="42", **options) for task in (receipt, reset, receipt)]

    if is_batch:
        handles = await app.aenqueue_many(sender.prepare() for sender in senders)
    else:
        handles = [await sender.aenqueue() for sender in senders]
    await run_until_empty(default_queue, workload, skip_delays=True)

    assert [handle.duplicate for handle in handles] == [False, False, True]
    assert [await handle.result() for handle in handles] == ["receipt 0", "token", "receipt 0"]


def test_no_two_pairs_of_task_and_key_collide(default_queue: emq.Queue) -> None:
    own_app = emq.App()
    texts = ["a", "a:", ":a", "a:a", ":", "::", "a%3A", "%3A", "%", "%25", "a%253A"]
    tasks = [own_app.task(name=name)(receipt.function) for name in texts]

    handles = own_app.enqueue_many(
        task.using(key=key).prepare() for task, key in itertools.product(tasks, texts)
    )

    assert not any(handle.duplicate for handle in handles)


def test_a_raw_key_is_stored_as_it_is_and_does_not_hold_a_task_s_key(default_queue: emq.Queue) -> None:
    raw_ids = {key: emq.mint("JOB") for key in ("7", "receipt:7")}
    for key, id in raw_ids.items():
        receipt.queue.enqueue(id, "raw", key=key)

    handle = receipt.using(key="7").enqueue()

    owners = {
        key: receipt.queue.call(lambda q, key=key: q.admin.dedup_owner(key))
        for key in [*raw_ids, "task:receipt:7"]
    }
    assert owners == raw_ids | {"task:receipt:7": handle.id}


def test_a_member_of_a_string_enum_is_the_same_key_as_its_value(default_queue: emq.Queue) -> None:
    keys = Enum("Key", {"DAILY": "daily"}, type=str)

    assert [receipt.using(key=key).enqueue().duplicate for key in (keys.DAILY, "daily")] == [False, True]


@pytest.mark.parametrize("spare", [0, len("task:receipt:") - 1, len("task:receipt:")])
def test_a_key_can_have_the_full_documented_length(default_queue: emq.Queue, spare: int) -> None:
    start = "k" * (KEY_CHARS - spare - 1)
    pairs = [(receipt, "a"), (receipt, "b"), (reset, "a"), (receipt, "a")]

    handles = [task.using(key=start + end).enqueue() for task, end in pairs]

    assert [handle.duplicate for handle in handles] == [False, False, False, True]


@pytest.mark.parametrize(
    "key",
    ["", True, 4.2, b"42", 10**5_000, "k" * (KEY_CHARS + 1)],
    ids=["empty", "bool", "float", "bytes", "huge", "long"],
)
def test_an_invalid_key_is_refused(key: Any) -> None:
    with pytest.raises(MalformedArgument, match="key must be"):
        receipt.using(key=key).prepare()


async def _enqueued(queue: emq.Queue, **options: Any) -> str:
    return (await reset.using(**options).aenqueue()).id


async def _run(queue: emq.Queue, ending: str, **options: Any) -> str:
    handle = await reset.using(**options).aenqueue(ending)
    await run_until_empty(queue, workload)
    return handle.id


async def _claimed(queue: emq.Queue) -> str:
    id = await _enqueued(queue)
    await queue.claim()
    return id


async def _cancelled(queue: emq.Queue) -> str:
    await queue.cancel(id := await _enqueued(queue))
    return id


async def _removed_with_its_task(queue: emq.Queue) -> str:
    await task_jobs.remove(queue, [id := await _enqueued(queue)])
    return id


async def _parent(queue: emq.Queue) -> str:
    return (await reset.prepare().after(receipt.prepare()).aenqueue()).id


async def _child(queue: emq.Queue, *, cancels: bool) -> str:
    parent = await receipt.prepare().after(child := reset.prepare()).aenqueue()
    await (parent.cancel() if cancels else run_until_empty(queue, workload))
    return child.id


async def _debounced(queue: emq.Queue, *, runs: bool) -> str:
    calls = [reset.using(key="k", debounce=HOUR).prepare() for _ in range(2)]
    await app.aenqueue_many(calls)
    await run_until_empty(queue, workload, skip_delays=runs)
    return calls[1].id


async def _from_another_client(queue: emq.Queue, payload: str, *, runs: bool = False) -> str:
    await queue.enqueue(id := emq.mint("JOB"), payload)
    if runs:
        await run_until_empty(queue, workload)
    return id


SORTED = json.dumps({"arguments": {}, "note": {"task": "receipt"}, "task": "reset"})
SCENES: dict[str, tuple[Callable[[emq.Queue], Awaitable[str]], State]] = {
    "pending": (_enqueued, State.PENDING),
    "in a lane": (lambda q: _enqueued(q, priority=1), State.PENDING),
    "delayed": (lambda q: _enqueued(q, delay=HOUR), State.SCHEDULED),
    "active": (_claimed, State.ACTIVE),
    "retrying": (lambda q: _run(q, "retry"), State.SCHEDULED),
    "dead": (lambda q: _run(q, "death"), State.DEAD),
    "completed": (lambda q: _run(q, "token"), State.COMPLETED),
    "completed without a result": (lambda q: _run(q, ""), State.COMPLETED),
    "completed with a key": (lambda q: _run(q, "token", key="k"), State.COMPLETED),
    "cancelled": (_cancelled, State.CANCELLED),
    "removed with its task": (_removed_with_its_task, State.CANCELLED),
    "parent": (_parent, State.AWAITING_CHILDREN),
    "completed child": (lambda q: _child(q, cancels=False), State.COMPLETED),
    "cancelled child": (lambda q: _child(q, cancels=True), State.CANCELLED),
    "debounced": (lambda q: _debounced(q, runs=False), State.SCHEDULED),
    "debounced and completed": (lambda q: _debounced(q, runs=True), State.COMPLETED),
    "sorted members": (lambda q: _from_another_client(q, SORTED), State.PENDING),
    "sorted and completed": (lambda q: _from_another_client(q, SORTED, runs=True), State.COMPLETED),
    "in an envelope": (lambda q: _from_another_client(q, "emq:trace {}\n" + SORTED), State.PENDING),
    "escaped name": (
        lambda q: _from_another_client(q, r'{"task":"r\u0065set","arguments":{}}'),
        State.PENDING,
    ),
}


async def _answers(id: str) -> list[object]:
    """Return all that the handle of a receipt reveals about an id, with the id left out."""
    handle, answers = receipt.async_handle(id), list[object]()
    for operation in (lambda: handle.result(1), handle.cancel):
        with pytest.raises(emq.Gone) as raised:
            await operation()
        answers.append(repr(raised.value).replace(id, ""))
    return [await handle.status(), await handle.progress(), *answers]


@pytest.mark.parametrize("scene", SCENES)
async def test_another_task_s_job_is_absent_in_every_state(default_queue: emq.Queue, scene: str) -> None:
    make, state = SCENES[scene]
    id = await make(default_queue)

    assert await _answers(id) == await _answers(emq.mint("JOB"))
    assert receipt.handle(id).status() is State.ABSENT
    assert await reset.async_handle(id).status() is state
    assert await default_queue.admin.state(id) is state


@pytest.mark.parametrize("can_copy", [True, False])
async def test_jobs_that_complete_together_each_keep_their_task(own_real_server: Any, can_copy: bool) -> None:
    own_app = emq.App(own_real_server.url)

    async def nothing() -> None: ...

    names = ["a", "ab", 'a","b', "größe 1", "a\\"]
    tasks = [own_app.task(name=name)(nothing) for name in names]
    handles = own_app.enqueue_many(task.prepare() for task in tasks * 3)
    if not can_copy:
        own_real_server.command("ACL", "SETUSER", "default", "-copy")

    def owners() -> list[list[str]]:
        return [[t.name for t in tasks if t.handle(each.id).status() != "absent"] for each in handles]

    assert owners() == [[name] for name in names * 3]
    async with emq.connect(own_real_server.url) as conn:
        await run_until_empty(
            conn.queue("default"), emq.tasks(own_app), options=emq.WorkerOptions(concurrency=20)
        )
    assert owners() == [[name] for name in names * 3]
    assert {handle.status() for handle in handles} == {State.COMPLETED}
    own_app._producer.close()


async def test_a_job_stays_with_its_task_if_a_middleware_replaces_its_payload(
    default_queue: emq.Queue,
) -> None:
    async def redirect(job: emq.HeldJob, call_next: Any) -> object:
        return await call_next(job._replace(payload=receipt.payload(7).encode()))

    old_receipt = emq.App().task(name="old_receipt")(receipt.function)
    handle = await old_receipt.aenqueue()

    await run_until_empty(default_queue, workload, options=emq.WorkerOptions(middleware=[redirect]))

    assert await handle.result() == "receipt 7"


async def test_each_operation_of_a_handle_is_one_request(valkey_url: str, jobs: emq.Queue) -> None:
    async with FaultProxy(valkey_url) as proxy:
        task = emq.App(proxy.url).task(queue=jobs.name)(receipt.function)
        done = await task.aenqueue()
        await run_until_empty(jobs, emq.tasks(task))
        waiting = await task.aenqueue()
        operations = (done.status, done.result, waiting.status, waiting.progress)
        for operation in operations:
            await operation()  # loads the scripts
        before = proxy.counts.commands

        for operation in operations:
            await operation()

        assert proxy.counts.commands - before == len(operations)
        task.app._producer.close()
