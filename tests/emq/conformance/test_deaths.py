"""Each death of a marked job leaves one record, from which an app's worker can enqueue its hook."""

from __future__ import annotations

import json
from datetime import UTC, datetime

import pytest

import emq
from emq.keys import Keyspace
from emq.queue import deaths
from emq.queue.deaths import HookAddress, enqueue_hooks, take_deaths
from emq.queue.tick import read_needs
from tests.emq.conformance.steps import claimed, die


def marked(hook_queue: emq.Queue, number: int = 1, lane: str = "", task: str = "export") -> tuple[str, str]:
    mark = str(HookAddress(hook_queue.name, lane, "export/failed", ""))
    call = {"task": task, "on_dead": mark, "arguments": {"number": number}}
    return emq.mint("JOB"), json.dumps(call, separators=(",", ":"))


async def hooks_in(queue: emq.Queue, source: emq.Queue) -> list[int]:
    """Enqueue the hooks of the deaths in ``source``, and return the argument of each job in ``queue``."""
    await enqueue_hooks(source)
    calls = [json.loads(claim.payload) for claim in await queue.claim_batch(1_000)]
    assert {call["task"] for call in calls} <= {"export/failed"}
    return [call["arguments"]["number"] for call in calls]


async def has_records(queue: emq.Queue) -> bool:
    return bool((await read_needs(queue, waits=False, copies=False)).deaths)


async def test_a_death_runs_the_hook_but_a_retry_does_not(here, there):
    await here.enqueue(*marked(there))
    claim = await claimed(here)
    await here.retry(claim.id, claim.token, delay_ms=0)
    assert not await has_records(here)

    await here.promote()
    await die(here)

    needs = await read_needs(here, waits=False, copies=False)
    assert (needs.signals, needs.deaths) == (0, 1)
    assert await hooks_in(there, here) == [1]
    assert not await has_records(here)


async def test_each_death_has_its_own_hook_whatever_becomes_of_the_dead_letter(here, there):
    await here.enqueue(*marked(there))
    await here.dead_letters.requeue(await die(here))
    await die(here)
    await here.dead_letters.purge(before=datetime(2080, 1, 1, tzinfo=UTC))

    assert await hooks_in(there, here) == [1, 1]


async def test_a_repeated_request_to_dead_letter_records_one_death(here, there):
    await here.enqueue(*marked(there))
    id = await die(here)
    with pytest.raises(emq.Stale):
        await here.retry(id, 1, max_attempts=1)

    assert await hooks_in(there, here) == [1]


@pytest.mark.parametrize("ending", ["cancel", "remove"])
async def test_a_cancelled_or_removed_flow_has_not_died(here, there, ending):
    root = marked(there)
    await here.flows.enqueue(emq.Flow(root, [emq.Child(marked(there), [marked(there)])]))

    await (here.cancel if ending == "cancel" else here.admin.remove)(root[0])

    assert not await has_records(here)


async def test_a_parent_dies_of_its_child_each_time(here, there):
    root, middle = marked(there, 1), marked(there, 2)
    await here.flows.enqueue(emq.Flow(root, [emq.Child(middle, [(emq.mint("JOB"), "leaf")])]))

    leaf = await die(here)
    await here.dead_letters.requeue_many([root[0], middle[0], leaf])
    await die(here)

    assert await hooks_in(there, here) == [2, 1, 2, 1]


async def test_a_parent_dies_once_of_several_children_in_another_queue(here, there):
    children = [emq.Child((emq.mint("JOB"), ""), queue=there.name) for _ in range(2)]
    await here.flows.enqueue(emq.Flow(marked(there), children))

    await die(there), await die(there)
    await there.flows.deliver()

    assert await hooks_in(there, here) == [1]


async def test_a_parent_that_repair_dead_letters_has_died(here, there):
    parent = marked(there)
    await here.flows.enqueue(emq.Flow(parent, [(emq.mint("JOB"), "")]))
    await here.conn.command("DEL", Keyspace(here.name).job(parent[0]) + ":dependencies")

    for _ in range(2):
        await here.admin.repair(apply=True)
        await here.conn.command("DEL", Keyspace(here.name).dead)

    assert await hooks_in(there, here) == [1]


@pytest.mark.parametrize("has_enqueued", [False, True])
async def test_a_worker_that_stops_halfway_leaves_one_hook(here, there, has_enqueued):
    await here.enqueue(*marked(there))
    await die(here)
    (id,) = await take_deaths(here)
    if has_enqueued:
        await there.enqueue(id, "the first worker's")

    assert await has_records(here)
    await enqueue_hooks(here)

    assert [claim.id for claim in await there.claim_batch(5)] == [id]
    assert not await has_records(here)


async def test_a_hook_continues_the_trace_but_has_no_children(here, there):
    id, call = marked(there)
    await here.enqueue(id, call[:-1] + ',"children":{"step":[]},"trace":{"traceparent":"00"}}')
    await die(here)

    await enqueue_hooks(here)

    hook = json.loads((await claimed(there)).payload)
    assert hook.pop("death") == {"id": id, "queue": here.name, "error": "no hope"}
    assert hook.pop("scheduled") == {"ms": emq.parse(id).unix_ms}
    assert hook == {"task": "export/failed", "arguments": {"number": 1}, "trace": {"traceparent": "00"}}


@pytest.mark.parametrize("error", ["", 'a "späť" \\ \0\n%1 }', "€" * 1_000], ids=["empty", "escapes", "long"])
async def test_a_hook_gets_any_error_even_if_a_script_has_cut_a_character(here, there, error):
    parent, child = marked(there), marked(there)
    await here.flows.enqueue(emq.Flow(parent, [child]))
    claim = await claimed(here)
    await here.retry(claim.id, claim.token, max_attempts=1, error=error)

    await enqueue_hooks(here)

    causes = [deaths.read_death(claim.payload) for claim in await there.claim_batch(2)]
    letters = await here.dead_letters.browse()
    assert {each.id: each.error for each in causes} == {each.id: each.reason for each in letters}
    assert [each.error for each in causes if each.id == child[0]] == [error]


async def test_a_hook_waits_in_its_lane(here, there):
    await here.enqueue(*marked(there, lane=(lane := emq.group("LAN", 1))))
    await die(here)

    await enqueue_hooks(here)

    assert (await there.lanes.claim()).group == lane


@pytest.mark.parametrize(("size", "limit", "taken"), [(2, 10**6, [2, 2]), (5, 1, [1, 2])])
async def test_records_are_taken_in_bounded_batches(here, there, monkeypatch, size, limit, taken):
    monkeypatch.setattr(deaths, "BATCH_SIZE", size)
    monkeypatch.setattr(deaths, "BATCH_BYTES", limit)
    for number in range(5):
        await here.enqueue(*marked(there, number))
        await die(here)

    assert [len(await take_deaths(here)) for _ in range(2)] == taken
    assert sorted(await hooks_in(there, here)) == [0, 1, 2, 3, 4]


async def test_a_refused_hook_is_kept_and_does_not_block_the_others(here, there, monkeypatch):
    monkeypatch.setattr(deaths, "BATCH_BYTES", 1)
    await here.conn.command("SET", Keyspace(there.name).pending, "of the wrong type")
    await here.enqueue_many([marked(there, 1), marked(here, 2)])
    await die(here), await die(here)

    for _ in range(2):  # the first call takes only the first record
        with pytest.raises(emq.ServerRefused):
            await enqueue_hooks(here)
    assert (await here.counts()).pending == 1

    await here.conn.command("DEL", Keyspace(there.name).pending)
    assert await hooks_in(there, here) == [1]


@pytest.mark.parametrize(
    "payload",
    [
        '{"task":"t","arguments":{"a":"b","on_dead":"q//h"}}',
        '{"task":"t\\",\\"on_dead\\":\\"q//h","arguments":{}}',
        '{"note":"t","on_dead":"q//h","arguments":{}}',
        "",
    ],
)
async def test_text_that_resembles_a_mark_leaves_no_record(here, payload):
    await here.enqueue(emq.mint("JOB"), payload)
    await die(here)

    assert not await has_records(here)


@pytest.mark.parametrize(
    ("mark", "arguments"), [("q", "{}"), ("no name//h", "{}"), ("q/x/h", "{}"), ("q//h", "{")]
)
async def test_a_malformed_mark_is_logged_and_dropped(here, caplog, mark, arguments):
    await here.enqueue(emq.mint("JOB"), f'{{"task":"t","on_dead":"{mark}","arguments":{arguments}}}')
    await die(here)

    await enqueue_hooks(here)

    assert [record.event_key for record in caplog.records] == ["emq.worker.hook_malformed"]
    assert not await has_records(here)
