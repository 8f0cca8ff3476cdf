"""An action applies only to the state that was shown, and one search finds a job in any queue."""

from __future__ import annotations

import asyncio
import io

import pytest

import emq
from emq import console
from emq.console import counted
from emq.console.routing import Failed, Request
from emq.monitoring.display import format_timestamp
from tests.emq.control.command import lines
from tests.emq.control.console import call, fail, forms, get, press, words
from tests.emq.lanes.consistency import A


async def test_a_job_that_was_requeued_meanwhile_is_not_removed(jobs):
    site, path = console.Site(jobs.conn, [jobs.name]), f"queue/{jobs.name}/job"
    (id,) = await fail(jobs, call("mail"))
    ((_, shown),) = forms(await get(site, path, id=id))
    await jobs.dead_letters.requeue(id)

    for action, fields in (("remove", shown), ("cancel", shown), ("requeue", shown), ("remove", {})):
        assert isinstance(await press(site, path, action, {"id": id}, **fields), Failed)

    assert await jobs.admin.state(id) == "pending"


@pytest.mark.parametrize("action", ["remove", "cancel"])
async def test_a_job_that_has_started_meanwhile_is_changed_only_from_a_current_page(jobs, action):
    site, path, id = console.Site(jobs.conn, [jobs.name]), f"queue/{jobs.name}/job", emq.mint("JOB")
    await jobs.lanes.enqueue_many([(A, id, "")])
    ((_, waiting),) = forms(await get(site, path, id=id))
    (claim,) = await jobs.lanes.claim_batch(1)

    assert isinstance(await press(site, path, action, {"id": id}, **waiting), Failed)
    assert "runs on until it returns" in words(await get(site, path, id=id))

    await jobs.release_many([(id, claim.token)])
    assert not isinstance(await press(site, path, action, {"id": id}, **waiting), Failed)
    assert await jobs.admin.state(id) == {"remove": "absent", "cancel": "cancelled"}[action]


async def test_removing_a_tasks_jobs_spares_an_older_one_that_was_requeued_meanwhile(jobs):
    site, path = console.Site(jobs.conn, [jobs.name]), f"queue/{jobs.name}/pending"
    (dead,), (started, waiting) = await fail(jobs, call("mail")), emq.mint_many("JOB", 2)
    await jobs.enqueue_many([(started, call("mail")), (waiting, call("mail"))])
    shown = dict(forms(await get(site, path, task="mail")))["Remove 2"]
    await jobs.claim()
    await jobs.dead_letters.requeue(dead)

    assert isinstance(await press(site, path, "remove-task", **shown), Failed)
    assert await jobs.admin.states([dead, started, waiting]) == ["pending", "active", "cancelled"]


def test_the_oldest_long_lists_are_forgotten_first(monkeypatch):
    monkeypatch.setattr(counted, "MAX_FORM_IDS", 0)
    monkeypatch.setattr(counted, "MAX_CHARS", 4)
    lists = counted.CountedJobs()

    keys = {id: lists.to_field([id]) for id in "abcdae"}

    assert [id for id, key in keys.items() if lists.from_field(key, []) == {id}] == ["a", "c", "d", "e"]


@pytest.mark.parametrize(
    ("form_ids", "removed"), [(2, 1), (1, 0)], ids=["ids in the form", "a hash in the form"]
)
async def test_another_process_removes_only_jobs_that_the_page_counted(jobs, monkeypatch, form_ids, removed):
    monkeypatch.setattr(counted, "MAX_FORM_IDS", form_ids)
    first, second = (console.Site(jobs.conn, [jobs.name]) for _ in range(2))
    path, (started, waiting, later) = f"queue/{jobs.name}/pending", emq.mint_many("JOB", 3)
    await jobs.enqueue_many([(started, call("mail")), (waiting, call("mail"))])
    shown = dict(forms(await get(first, path, task="mail")))["Remove 2"]
    await jobs.claim()
    await jobs.enqueue(later, call("mail"))

    assert isinstance(await press(second, path, "remove-task", **shown), Failed)
    assert (await jobs.admin.counts()).pending == 2 - removed

    await jobs.enqueue(emq.mint("JOB"), call("mail"))
    shown = dict(forms(await get(first, path, task="mail")))[f"Remove {3 - removed}"]
    assert await press(second, path, "remove-task", **shown) == f"Removed {3 - removed} jobs of mail."


async def test_one_search_finds_a_job_in_any_queue_and_shows_when_it_is_due(jobs, monkeypatch):
    monkeypatch.setattr("emq.console.history.MAX_QUEUES", 0)  # even in a queue that the first page omits
    site, id = console.Site(jobs.conn), emq.mint("JOB")
    await jobs.enqueue_in(id, "", delay_ms=3_600_000)
    (due_ms,) = (await jobs.admin.browse_ids("scheduled")).values()
    path, pasted = f"queue/{jobs.name}/job", f" {id}\t\N{NO-BREAK SPACE}"

    for page in (await get(site, "queue", id=pasted), await get(site, "queue/other/job", id=pasted)):
        assert (page.status, page.body) == (302, f"/{path}?id={id}")
    assert (await get(site, "tasks", name=pasted)).body == f"/queue?id={id}"
    assert (await get(site, "queue", id="send mail")).body == "/tasks?name=send+mail"

    page = await get(site, path, id=pasted)
    assert format_timestamp(due_ms) in words(page)
    assert not isinstance(await press(site, path, "cancel", {"id": pasted}, **forms(page)[0][1]), Failed)
    assert await jobs.admin.state(id) == "cancelled"


async def test_a_search_lists_each_served_queue_with_the_job_and_each_that_it_cannot_read(jobs):
    second, hidden, broken = (
        jobs.conn.queue(f"{jobs.name}.{name}") for name in ("second", "hidden", "broken")
    )
    site, id = console.Site(jobs.conn, [jobs.name, second.name, broken.name]), emq.mint("JOB")
    for queue in (jobs, second, hidden):
        await queue.enqueue(id, "")
    await jobs.conn.command("SET", f"emq:{{{broken.name}}}:job:{id}", "no hash")

    page = await get(site, "queue", id=id)

    assert [f"/queue/{each.name}/job" in page.body for each in (jobs, second, hidden)] == [True, True, False]
    assert f"could not be searched: {broken.name}" in words(page)
    assert not page.live


async def test_a_refresh_keeps_listing_a_ticked_dead_letter_that_newer_ones_displace(jobs):
    ticked, requeued, *newer = await fail(jobs, *[call("mail")] * 27)
    await jobs.dead_letters.requeue(requeued)
    request = Request(("queue", jobs.name, "dead"), refresh=True, selected=[ticked, requeued, newer[0], "?"])

    page = await console.Site(jobs.conn, [jobs.name]).answer(request)

    assert [page.body.count(f'value="{id}"') for id in (ticked, requeued, newer[0])] == [1, 0, 1]
    assert f"before={newer[0]}" in page.body


async def test_the_job_command_shows_when_a_job_is_due_and_names_its_queue(emq_, jobs):
    other, (id, elsewhere) = jobs.conn.queue(f"{jobs.name}.other"), emq.mint_many("JOB", 2)
    await jobs.enqueue_in(id, "", delay_ms=3_600_000)
    await other.enqueue(elsewhere, "")
    (due_ms,) = (await jobs.admin.browse_ids("scheduled")).values()

    assert lines(await emq_("job", f" {id} ", "--json"))[0]["due_ms"] == due_ms
    assert format_timestamp(due_ms) in (await emq_("job", id)).stdout
    assert f"job {other.name} {elsewhere}" in (await emq_("job", elsewhere, code=1)).stderr


async def test_the_remove_command_spares_a_job_that_was_requeued_during_its_question(emq_, jobs):
    requeued, dead = await fail(jobs, call("mail"), call("mail"))
    loop = asyncio.get_running_loop()

    class SlowUser(io.StringIO):
        def isatty(self):
            return True

        def readline(self, *_):
            asyncio.run_coroutine_threadsafe(jobs.dead_letters.requeue(requeued), loop).result()
            return "y\n"

    done = await emq_("remove", requeued, dead, input=SlowUser(), code=1)

    assert "(2 dead)" in done.stderr
    assert await jobs.admin.states([requeued, dead]) == ["pending", "absent"]
