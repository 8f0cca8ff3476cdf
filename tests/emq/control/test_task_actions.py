"""Operators remove one task's waiting jobs, or run its retries now, with a command or in the console."""

from __future__ import annotations

import asyncio
import io
import re

import pytest

import emq
from emq import console
from emq.queue import task_jobs
from tests.emq.control.command import lines, run_here
from tests.emq.control.console import HOSTILE, call, fail, forms, get, press
from tests.emq.journals import add_worker
from tests.emq.lanes.consistency import find_inconsistencies
from tests.support import accounts
from tests.support.waiting import running, until

pytestmark = pytest.mark.slow

WEEK_MS = 7 * 86_400_000


class Terminal(io.StringIO):
    def isatty(self):
        return True


async def stage(jobs, task):
    """Give a task one dead, two retrying, three waiting and one delayed job, in this order. Return their ids."""
    ids = await fail(jobs, call(task)) + await fail(jobs, call(task), call(task), max_attempts=2)
    *waiting, delayed, other = emq.mint_many("JOB", 5)
    await jobs.enqueue_many([*((id, call(task)) for id in waiting), (other, call("other"))])
    await jobs.enqueue_in(delayed, call(task), delay_ms=WEEK_MS)
    return [*ids, *waiting, delayed]


async def test_remove_by_task_keeps_delayed_jobs_unless_told_otherwise(emq_, jobs):
    ids = await stage(jobs, "mail")

    first = await emq_("remove", "--task", "mail", "--json")
    assert lines(first) == [{"queue": jobs.name, "lane": None, "outcome": "removed", "jobs": 5, "running": 0}]
    assert "--delayed" in first.stderr
    assert await jobs.admin.states(ids) == ["dead", *["cancelled"] * 5, "scheduled"]

    assert lines(await emq_("remove", "--task", "mail", "--delayed", "--json"))[0]["jobs"] == 1
    assert (await jobs.counts()).waiting == 1


@pytest.mark.parametrize("caveat", ["", "Running jobs", "A parent", "outbox"])
async def test_a_removal_states_only_the_caveats_that_apply(emq_, jobs, caveat):
    await jobs.enqueue_many([(id, call("mail")) for id in emq.mint_many("JOB", 2)])
    await add_worker(jobs, **{"outbox": None} if caveat == "outbox" else {})
    if caveat == "Running jobs":
        await jobs.claim()
    elif caveat == "A parent":
        await jobs.flows.enqueue(emq.Flow((emq.mint("JOB"), b""), [(emq.mint("JOB"), call("mail"))]))

    page = (await get(console.Site(jobs.conn), f"queue/{jobs.name}/pending", task="mail")).body
    stderr = (await emq_("remove", "--task", "mail", "--yes")).stderr

    for text in (stderr, page):
        assert [each for each in ("Running jobs", "A parent", "outbox") if each in text] == [caveat] * bool(
            caveat
        )


async def test_requeue_runs_retries_only_with_its_flag(emq_, jobs):
    ids = await stage(jobs, "mail")
    await emq_("requeue", ids[1], code=1)

    (report,) = lines(await emq_("requeue", "--task", "mail", "--retries", "--json"))
    await jobs.promote()

    assert (report["outcome"], report["jobs"]) == ("requeued", 2)
    assert await jobs.admin.states(ids) == ["dead", *["pending"] * 5, "scheduled"]


@pytest.mark.parametrize(("words", "count"), [(("remove",), "5 jobs"), (("requeue", "--retries"), "2 jobs")])
async def test_a_refusal_or_an_unknown_task_changes_nothing(emq_, jobs, words, count):
    await stage(jobs, "mail")
    before = await jobs.admin.browse("scheduled"), await jobs.counts()

    refused = await emq_(*words, "--task", "mail", input=Terminal("n\n"), code=1)
    unknown = await emq_(*words, "--task", "mial", code=1)

    assert re.search(
        f"3 waiting, 2 retrying, 1 delayed, 0 running.*{count} of mail", refused.stderr, re.DOTALL
    )
    assert unknown.stderr.endswith(": mail, other\n")
    assert (await jobs.admin.browse("scheduled"), await jobs.counts()) == before


@pytest.mark.parametrize(
    "words",
    [
        "remove",
        "remove --delayed",
        "remove ID --delayed",
        "remove ID --task mail",
        "requeue --retries",
        "requeue ID --retries --task mail",
        "requeue --all --retries --task mail",
    ],
)
async def test_an_ambiguous_selection_is_a_usage_error(emq_, words):
    assert "--task" in (await emq_(*words.split(), code=2)).stderr


@pytest.mark.parametrize("tab", ["pending", "scheduled"])
async def test_each_button_changes_only_the_jobs_that_it_counted(jobs, tab):
    site, path = console.Site(jobs.conn), f"queue/{jobs.name}/{tab}"
    ids = await stage(jobs, HOSTILE)
    page = await get(site, path, task=HOSTILE)
    await jobs.enqueue(late := emq.mint("JOB"), call(HOSTILE))
    buttons = dict(forms(page))

    assert not re.search("<script|\x1b|\u202e", page.body)
    assert list(buttons) == ["Retry 2", "Remove 5", "Remove all 6"]
    assert len(set(re.findall(r'id="(sure-[^"]*)"', page.body))) == 3
    assert "out of date" in await press(site, path, "remove-task")
    await press(site, path, "retry-task", **buttons["Retry 2"])
    await jobs.promote()
    assert await jobs.admin.states(ids) == ["dead", *["pending"] * 5, "scheduled"]
    await press(site, path, "remove-task", **buttons["Remove 5"])
    assert await jobs.admin.states(ids) == ["dead", *["cancelled"] * 5, "scheduled"]
    await press(site, path, "remove-task", **buttons["Remove all 6"])
    assert await jobs.admin.states([ids[-1], late]) == ["cancelled", "pending"]


async def test_a_list_links_to_each_tasks_buttons_unless_it_is_filtered_by_error(jobs):
    site, path = console.Site(jobs.conn), f"queue/{jobs.name}/scheduled"
    await stage(jobs, "mail")

    assert f"/{path}?task=mail" in (await get(site, path)).body
    assert forms(await get(site, path, task="mail", error="SMTPError: refused")) == []


async def test_a_long_ring_shortens_the_steps_of_a_removal(jobs):
    ids = emq.mint_many("JOB", 4_000)
    await jobs.lanes.enqueue_many([(emq.group("CUS", n), id, call("mail")) for n, id in enumerate(ids)])
    counts = []

    await task_jobs.remove(jobs, ids[:100], counts.append)

    assert counts == [51, 100]  # 51 searches pass 200,000 entries, because the ring shrinks


async def test_acting_on_two_tasks_in_a_backlog_while_a_worker_runs(own_real_server):
    url, ran, proceed = accounts.create(own_real_server, accounts.EMQ), [], asyncio.Event()

    async def handle(job):
        await proceed.wait()
        ran.append(job.id)

    async def command(*words):
        return lines(await asyncio.to_thread(run_here, (*words, "--json", "--url", url), "", 0))

    async with emq.connect(url) as conn:
        jobs = conn.queue("cm")
        retries = await fail(jobs, *[call("sync")] * 150, max_attempts=2)
        await jobs.enqueue_in(reminder := emq.mint("JOB"), call("sync"), delay_ms=WEEK_MS)
        ids = emq.mint_many("JOB", 2_000)
        tasks = {id: call("newsletter" if n % 2 else "receipt") for n, id in enumerate(ids)}
        await jobs.enqueue_many([(id, tasks[id]) for id in ids[:1_000]])
        await jobs.lanes.enqueue_many(
            [(emq.group("CUS", n % 7), id, tasks[id]) for n, id in enumerate(ids[1_000:])]
        )
        options = emq.WorkerOptions(concurrency=8, prefetch=0)
        async with running(emq.Worker(jobs, handle, options=options)) as worker:
            await until(lambda: worker.stats.running == 8)
            started = set(await jobs.admin.browse_ids("active")) & set(ids[1::2])

            (removed,) = await command("remove", "cm", "--task", "newsletter")
            (retried,) = await command("requeue", "cm", "--task", "sync", "--retries")
            proceed.set()
            await until(jobs.counts, holds=lambda counts: counts.completed == 1_150 + len(started))

        assert started
        assert (removed["jobs"], retried["jobs"]) == (1_000 - len(started), 150)
        assert sorted(ran) == sorted([*retries, *ids[::2], *started])
        assert list(await jobs.admin.browse_ids("scheduled")) == [reminder]
        assert await find_inconsistencies(conn, "cm") == []
    assert accounts.refusals(own_real_server) == set()
