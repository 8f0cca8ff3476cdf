"""Operators list, count, requeue and delete the jobs of one task."""

from __future__ import annotations

import json
import re

import pytest

import emq
from emq import console
from emq.console.site import Request
from emq.django.calls import Call
from emq.keys import Keyspace
from emq.queue import search
from emq.queue.declarations import Declarations, Limit, Rate
from emq.queue.labels import NO_TASK
from emq.queue.search import Search
from emq.queue.selection import Selection, error_kind
from emq.support.facts import without_facts
from tests.emq.control.command import lines
from tests.emq.control.console import HOSTILE, call, fail, forms, get, press

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def small_steps(monkeypatch):
    for module in ("dead_index", "labels", "search"):
        monkeypatch.setattr(f"emq.queue.{module}.STEP_JOBS", 3)


@pytest.fixture
async def incident(jobs):
    """The ids of four dead mails, and of the four dead charges between them."""
    ids = await fail(jobs, *[call("mail"), call("mail_charge")] * 4)
    return ids[::2], ids[1::2]


async def test_tasks_are_recognized_in_every_kind_of_payload(server_url, queue):
    tasks = {
        call("shop.tasks.mail", call={"args": []}): "shop.tasks.mail",
        call('a","arguments":é'): 'a","arguments":é',
        "a line of trace context\n" + call("traced"): "traced",
        json.dumps({"task": "spaced", "arguments": {}}): "spaced",
        call("large", body="x" * 3_000_000): "large",
        json.dumps({"about": {"task": "nested"}}): NO_TASK,
        b"\xff\x00": NO_TASK,
    }
    async with emq.connect(server_url) as conn:
        ids = await fail(conn.queue(queue), *tasks)

        labels = await Search(conn.queue(queue)).labels([*ids, emq.mint("JOB")])

    assert [label.task for label in labels] == [*tasks.values(), NO_TASK]


@pytest.mark.parametrize(
    ("one", "other", "is_alike"),
    [
        ("SMTPError: no user ada@example.org", "SMTPError: no user bo@example.com", True),
        ("CardError: order 7 of 'Ada L'", "CardError: order 1234 of 'Bo'", True),
        ("CardError: declined", "CardError: expired", False),
        ("Http404: gone", "Http410: gone", False),
        ("ApiError: HTTP 503 for order 17", "ApiError: HTTP 503 for order 404", True),
        ("ApiError: HTTP 503 from https://a.example/1", "ApiError: HTTP 503 from https://b.example/2", True),
        ("OSError: [Errno 111] 10.0.0.1:25 refused", "OSError: [Errno 111] 10.0.0.2:587 refused", True),
        ("KeyError: 404", "KeyError: 17", True),
        ("ValueError: bad postal code 90210", "ValueError: bad postal code 10115", True),
        ("ValueError: error 1234567 in /status/1", "ValueError: error 7654321 in /status/2", True),
    ],
)
def test_errors_that_differ_only_in_their_values_are_one_kind(one, other, is_alike):
    assert (error_kind(one) == error_kind(other)) is is_alike


@pytest.mark.parametrize(
    "error",
    [
        "RuntimeError: HTTP {}",
        "RuntimeError: HTTP/1.1 {} from the partner",
        "HTTPError: HTTP Error {}: failed",
        "HTTPError: {} Error: for url: https://a.example/7",
        "HTTPStatusError: Server error '{} Failed' for url 'https://a.example/7'",
        "ApiError: Error code: {} - no",
        "ApiError: request failed (status_code={})",
        """ApiError: the body was '{{"code": {}}}'""",
        "ApiError: the partner returned {}.",
        "SMTPDataError: ({}, b'not now')",
        "OSError: [Errno -{}] failed",
        "CalledProcessError: Command 'convert 7.png' returned non-zero exit status {}.",
        "RuntimeError: the process ended with code {}",
        "DatabaseError: SQLSTATE 23{}",
    ],
)
def test_errors_with_different_codes_are_different_kinds(error):
    assert error_kind(error.format(503)) != error_kind(error.format(400))


async def test_dead_counts_each_status_code_under_its_own_error(emq_, jobs):
    for order, status in enumerate((400, 503, 503)):
        await fail(jobs, call("sync"), error=f"RuntimeError: HTTP {status} for order {order}")

    (task,) = lines(await emq_("dead", "--counts", "--json"))

    assert [(error["count"], error["reason"].split()[2]) for error in task["errors"]] == [
        (2, "503"),
        (1, "400"),
    ]


async def test_counting_keeps_a_bounded_number_of_groups(jobs, monkeypatch):
    monkeypatch.setattr(search, "MAX_GROUPS", 2)
    for task, error in ("aw", "ax", "ay", "bz", "cz", "ax"):
        await fail(jobs, call(task), error=error)

    groups = (await Search(jobs).dead_summary()).tasks

    assert [(group.task, group.count) for group in groups] == [("a", 4), ("b", 1)]
    assert [(error.reason, error.count) for error in groups[0].errors] == [("x", 2), ("w", 1)]


async def test_jobs_that_die_during_a_search_neither_hide_others_nor_prolong_it(jobs):
    ids = await fail(jobs, *[call("mail")] * 8)
    await jobs.dead_letters.requeue(ids[4])
    claim, found = await jobs.claim(), []

    async for page in Search(jobs).dead_ids(Selection("mail")):
        if not found:
            await jobs.retry(claim.id, claim.token, max_attempts=1)
        await fail(jobs, call("mail"))
        found += page

    assert found == ids


async def test_dead_lists_pages_and_counts_one_task(emq_, incident):
    mails, _ = incident

    first = await emq_("dead", "--task", "mail", "-n", "3", "--json")
    rest = await emq_("dead", "--task", "mail", "--after", mails[2], "--json")
    counts = lines(await emq_("dead", "--counts", "--json"))

    assert [(job["id"], job["task"]) for job in lines(first) + lines(rest)] == [(id, "mail") for id in mails]
    assert f"--after {mails[2]}" in first.stderr
    assert [(group["task"], group["count"]) for group in counts] == [("mail", 4), ("mail_charge", 4)]
    assert "mail_charge" not in (await emq_("dead", "--task", "mail")).stdout


async def test_dead_shows_the_whole_reason(emq_, jobs):
    await fail(jobs, "raw", error="its child died: " * 30 + "ROOT_CAUSE")

    assert "ROOT_CAUSE" in (await emq_("dead")).stdout


async def test_requeue_by_task_leaves_other_tasks_dead(emq_, jobs, incident):
    mails, charges = incident
    await emq_("requeue", "--task", "", "--all", code=2)  # an unset shell variable
    await emq_("requeue", "--task", "mail", charges[0], code=2)
    assert "--counts" in (await emq_("requeue", "--task", "mial")).stderr

    assert [job["id"] for job in lines(await emq_("requeue", "--task", "mail", "--json"))] == mails
    assert await jobs.dead_letters.ids() == charges


async def test_purge_by_task_respects_the_age(emq_, jobs, incident):
    mails, charges = incident
    for id in (mails[3], charges[3]):
        await jobs.conn.command("HSET", Keyspace(jobs.name).job(id), "dead_at", 1_000)

    (report,) = lines(await emq_("purge", "--task", "mail", "--older", "1d", "--json"))

    assert report["jobs"] == 1
    assert await jobs.dead_letters.ids() == sorted(mails[:3] + charges)


@pytest.mark.parametrize("state", ["pending", "active", "scheduled", "dead"])
async def test_browse_by_task_finds_jobs_beyond_the_first_step(emq_, jobs, state):
    payloads = [call("mail")] * 2 + [call("other")] * 7
    ids = await fail(jobs, *payloads, max_attempts=2 if state == "scheduled" else 1)
    if state in ("pending", "active"):
        await jobs.dead_letters.requeue_many(ids)
    if state == "active":
        await jobs.claim_batch(9)

    found = lines(await emq_("browse", state, "--task", "mail", "--json"))
    page = await get(console.Site(jobs.conn), f"queue/{jobs.name}/{state}", task="mail")

    assert [job["id"] for job in found] == [ids[1], ids[0]]
    assert [id for id in ids if id in page.body] == ids[:2]


async def test_browse_by_task_pages_through_lanes(emq_, jobs):
    ids = emq.mint_many("JOB", 6)
    await jobs.enqueue(ids[0], call("mail"))
    await jobs.lanes.enqueue_many(
        [(emq.group("CUS", n), ids[n], call("mail" if n % 2 else "x")) for n in range(1, 6)]
    )

    first = lines(await emq_("browse", "--task", "mail", "-n", "2", "--json"))
    rest = lines(await emq_("browse", "--task", "mail", "--before", ids[3], "--json"))

    assert [job["id"] for job in first + rest] == [ids[5], ids[3], ids[1], ids[0]]
    await emq_("browse", "--task", "mail", "--before", "nonsense", code=1)


async def test_browse_by_task_continues_when_jobs_leave_the_schedule(jobs, monkeypatch):
    ids = emq.mint_many("JOB", 5)
    for hours, (id, task) in enumerate(zip(ids, ["mail"] + ["other"] * 4, strict=True), 1):
        await jobs.enqueue_in(id, call(task), delay_ms=hours * 3_600_000)
    read_labels = Search.labels

    async def remove_and_read(self, page):
        if page[-1] == ids[2]:
            await jobs.admin.remove(ids[2])
        return await read_labels(self, page)

    monkeypatch.setattr(Search, "labels", remove_and_read)

    assert list(await Search(jobs).browse_ids("scheduled", Selection("mail"), 5)) == ids[:1]


async def test_a_waiting_retry_shows_its_error(emq_, jobs):
    await fail(jobs, call("mail"), max_attempts=2)

    assert "SMTPError" in (await emq_("browse", "scheduled")).stdout
    assert "SMTPError" in (await get(console.Site(jobs.conn), f"queue/{jobs.name}/scheduled")).body


async def test_a_groups_button_requeues_only_the_jobs_that_it_counted(jobs):
    site, path = console.Site(jobs.conn), f"queue/{jobs.name}/dead"
    refused = await fail(jobs, *[call(HOSTILE)] * 3, error=HOSTILE)
    unexplained = await fail(jobs, *[call(HOSTILE)] * 2, error="")
    raw = await fail(jobs, "raw")
    page = await get(site, path)
    (late,) = await fail(jobs, call(HOSTILE), error=HOSTILE)
    await jobs.conn.command("HINCRBY", Keyspace(jobs.name).job(late), "dead_at", 1)
    buttons = dict(forms(page))

    assert not re.search("<script|\x1b|\u202e", page.body)
    assert await press(site, path, "requeue-group") == "No jobs were selected."
    await press(site, path, "requeue-group", **buttons["Requeue 2"])
    assert await jobs.dead_letters.ids() == [*refused, *raw, late]
    await press(site, path, "requeue-group", **buttons["Requeue 5"])
    assert await jobs.dead_letters.ids() == [*raw, late]
    assert sorted(await jobs.admin.browse_ids()) == refused + unexplained


@pytest.mark.usefixtures("incident")
async def test_a_long_count_follows_the_page_and_is_not_repeated_by_a_refresh(jobs, monkeypatch):
    monkeypatch.setattr("emq.console.queue_section.LIVE_SEARCH_JOBS", 7)
    monkeypatch.setattr("emq.console.queue_section.INLINE_SEARCH_JOBS", 7)
    site, path = console.Site(jobs.conn), ("queue", jobs.name, "dead")

    assert forms(await site.answer(Request(path))) == []
    page = await site.answer(Request(path, {"wait": "1"}))
    assert [label for label, _ in forms(page)] == ["Requeue 4"] * 2
    assert "This part is not live" in page.body
    assert forms(await site.answer(Request(path, {"wait": "1"}, refresh=True))) == []
    assert page.live
    assert not (await site.answer(Request(path, {"task": "mail"}))).live


@pytest.mark.usefixtures("incident")
async def test_searching_for_a_task_name_leads_to_its_jobs(emq_, jobs):
    page = await get(console.Site(jobs.conn), f"queue/{jobs.name}/job", id="mail")
    error = (await emq_("job", "mail", code=1)).stderr

    assert f"/queue/{jobs.name}/dead?task=mail" in page.body
    assert "--task mail" in error
    assert "mint" not in page.body + error


async def test_changing_a_declared_limit_warns_and_the_suggested_pause_lasts(emq_, jobs):
    lane = emq.group("TSK", "emq task mail")
    declared = [Limit("mail", lane, 4), Rate("mail", lane, 9, 1_000)]
    await Declarations(jobs, declared).sync()
    await jobs.lanes.enqueue(lane, emq.mint("JOB"), call("mail"))

    for words in (("limit", lane, "1"), ("limit", lane, "0"), ("rate", "1", "--lane", lane)):
        assert f"emq pause {jobs.name} --lane {lane}" in (await emq_(*words)).stderr
    assert "emq pause" not in (await emq_("limit", "CUS:7", "1")).stderr
    await emq_("pause", "--lane", lane)
    await Declarations(jobs, declared).sync()

    (row,) = [row for row in await jobs.admin.browse_lanes() if row.group == lane]
    assert (row.limit, row.paused) == (4, True)
    assert await jobs.lanes.claim() is None


async def test_priority_lanes_show_their_priority(emq_, jobs):
    await jobs.lanes.enqueue(emq.group("PRY", -10), emq.mint("JOB"), call("mail"))

    assert "priority -10" in (await emq_("lanes")).stdout
    assert "priority -10" in (await get(console.Site(jobs.conn), f"queue/{jobs.name}/pending")).body


async def test_a_django_task_is_selected_by_its_path_and_shows_only_its_arguments(emq_, jobs):
    payload = Call("default", ["Ada"], {"urgent": True}).payload("shop.tasks.mail")
    await fail(jobs, payload)
    await jobs.repeats.every("django:default:shop.tasks.mail", every_ms=600_000, payload=payload)

    printed = (await emq_("dead", "--task", "shop.tasks.mail")).stdout
    await emq_("repeats", "--run", "shop.tasks.mail")

    assert 'shop.tasks.mail {"args":["Ada"],"kwargs":{"urgent":true}}\n' in printed
    assert without_facts((await jobs.claim()).payload) == payload.encode()
