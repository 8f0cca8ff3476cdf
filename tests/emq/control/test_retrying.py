"""One customer's jobs are retrying among many delayed ones. Operators find them, and act on only those."""

from __future__ import annotations

import html
import re
from urllib.parse import parse_qsl, urlsplit

import pytest

import emq
from emq import console
from emq.console.pages.queues import LIST_TABS
from emq.console.routing import Failed
from emq.queue import lane_lookup, task_jobs
from emq.queue.declarations import Declarations, Schedule
from emq.queue.search import extract_job_id
from tests.emq.control.command import lines
from tests.emq.control.console import call, fail, forms, get, press, retry_in, stage_retries, words

pytestmark = pytest.mark.slow


@pytest.fixture
def site(jobs):
    return console.Site(jobs.conn, [jobs.name])


async def due_ids(jobs):
    k = emq.Keyspace(jobs.name)
    now_ms = await jobs.conn.clock(k.base)
    return [id.decode() for id in sorted(await jobs.conn.command("ZRANGE", k.schedule, 0, now_ms, "BYSCORE"))]


async def test_the_console_counts_retries_by_lane_and_retries_one_lane(site, jobs):
    acme, _ = await stage_retries(jobs)
    path = f"queue/{jobs.name}/retrying"

    for page in (await get(site, path), await get(site, f"queue/{jobs.name}/lanes")):
        assert "Example error acme 3 HTTPError: 503 bolt 1 HTTPError: 503" in words(page)
        assert "customer-" not in page.body
    page = await get(site, path, lane="acme")
    assert re.findall(r">(JOB\w+)<", page.body) == acme[::-1]
    await retry_in(jobs, "acme")  # the button has not counted this one

    assert (
        await press(site, path, "retry-task", **dict(forms(page))["Retry 3"])
        == "Retrying 3 jobs in lane acme now."
    )
    assert await due_ids(jobs) == acme


async def test_removing_a_lanes_retries_keeps_its_other_jobs(site, jobs):
    acme, bolt = await stage_retries(jobs)
    await jobs.lanes.enqueue("acme", waiting := emq.mint("JOB"), call("deliver"))
    path = f"queue/{jobs.name}/retrying"

    message = await press(
        site, path, "remove-task", **dict(forms(await get(site, path, lane="acme")))["Remove 3"]
    )

    assert message == "Removed 3 jobs in lane acme."
    assert await jobs.admin.states([*acme, *bolt, waiting]) == [*["cancelled"] * 3, "scheduled", "pending"]
    assert (await jobs.admin.counts()).scheduled == 201


async def test_a_retry_that_has_become_due_is_not_removed_as_a_retry(site, jobs):
    due, _ = await retry_in(jobs, "acme", "acme")
    path = f"queue/{jobs.name}/retrying"
    shown = dict(forms(await get(site, path)))["Remove 2"]
    await task_jobs.retry_now(jobs, [due])
    await jobs.lanes.promote()

    assert isinstance(await press(site, path, "remove-task", **shown), Failed)
    assert await jobs.admin.state(due) == "pending"


async def test_the_commands_list_count_retry_and_remove_by_lane(emq_, jobs):
    acme, bolt = await stage_retries(jobs)

    assert "--retrying" in (await emq_("lanes")).stderr
    counts = [
        (row["lane_name"], row["retrying"]) for row in lines(await emq_("lanes", "--retrying", "--json"))
    ]
    assert counts == [("acme", 3), ("bolt", 1)]
    assert {row["id"] for row in lines(await emq_("browse", "retrying", "--json"))} == {*acme, *bolt}

    await emq_("requeue", "--lane", "acme", "--task", "other", "--retries", code=1)
    await emq_("requeue", "--lane", "bolt", "--retries")
    assert await due_ids(jobs) == bolt

    await jobs.lanes.enqueue("acme", emq.mint("JOB"), call("deliver"))
    await emq_("remove", "--lane", "acme", "--retries", "--delayed", code=2)
    removed = [
        lines(await emq_("remove", "--lane", "acme", "--json", *flags))[0]["jobs"]
        for flags in (["--retries"], [], ["--delayed"])
    ]
    assert (removed, (await jobs.admin.counts()).scheduled) == ([3, 1, 1], 200)


@pytest.mark.parametrize("kept", [{"lane": "acme"}, {"task": "deliver"}], ids=["lane", "task"])
async def test_a_filtered_pages_links_and_buttons_keep_its_filter(site, jobs, kept):
    await retry_in(jobs, "acme", "bolt", max_attempts=1)
    await retry_in(jobs, "acme", "bolt")
    await jobs.lanes.enqueue_many([(lane, emq.mint("JOB"), call("deliver")) for lane in ("acme", "bolt")])

    for tab in LIST_TABS:
        page = await get(site, f"queue/{jobs.name}/{tab}", **kept)
        for url, label in re.findall(r'<a href="([^"]*)"[^>]*>(.*?)</a>', page.body):
            link = urlsplit(html.unescape(url))
            if link.path.rpartition("/")[2] in LIST_TABS and label != "Show all":
                assert kept.items() <= dict(parse_qsl(link.query)).items(), (tab, url)
        assert 'value="pause"' not in page.body
        for label, fields in forms(page):
            assert {*kept.values()} <= {*fields.values()}, (tab, label)


async def test_the_pause_button_of_a_lanes_page_pauses_that_lane(site, jobs):
    path = f"queue/{jobs.name}/dead"

    for label, action, paused_count in (("Pause lane", "pause-lane", 1), ("Resume lane", "resume-lane", 0)):
        await press(site, path, action, **dict(forms(await get(site, path, lane="acme")))[label])
        assert (len(await jobs.lanes.parked()), await jobs.admin.paused()) == (paused_count, False)


SETTINGS = {
    "pause": (lambda lanes, lane: lanes.pause(lane), lambda lanes, lane: lanes.resume(lane)),
    "limit": (lambda lanes, lane: lanes.limit(lane, 2), lambda lanes, lane: lanes.unlimit(lane)),
    "rate": (lambda lanes, lane: lanes.rate(lane, 2), lambda lanes, lane: lanes.rate(lane, 0)),
    "weight": (lambda lanes, lane: lanes.weight(lane, 2), lambda lanes, lane: lanes.weight(lane, 1)),
}


@pytest.mark.parametrize("setting", SETTINGS)
async def test_an_idle_lane_keeps_its_name_for_as_long_as_it_has_a_setting(jobs, setting):
    (apply, undo), group = SETTINGS[setting], emq.group("LAN", "Société")
    await apply(jobs.lanes, "Société")

    for other_apply, other_undo in (pair for name, pair in SETTINGS.items() if name != setting):
        await other_apply(jobs.lanes, group)
        await other_undo(jobs.lanes, group)
        assert await lane_lookup.names_of_lanes(jobs.conn, jobs.name, [group]) == {group: "Société"}

    await undo(jobs.lanes, group)
    assert await jobs.conn.command("EXISTS", emq.Keyspace(jobs.name).gnames) == 0


async def test_a_page_says_that_it_knows_no_such_lane(site, jobs, monkeypatch):
    await stage_retries(jobs)

    for tab in ("dead", "retrying", "lanes"):
        assert "has no lane Acme" in words(await get(site, f"queue/{jobs.name}/{tab}", lane="Acme"))
        assert "spelling" not in words(await get(site, f"queue/{jobs.name}/{tab}", lane="customer-198"))
    monkeypatch.setattr(lane_lookup, "SEARCH_JOBS", 5)
    assert "has no lane" not in words(await get(site, f"queue/{jobs.name}/dead", lane="customer-198"))


async def test_a_page_says_that_it_knows_no_such_queue(jobs):
    await fail(jobs, call("mail"))
    site = console.Site(jobs.conn)

    assert f"has no queue {jobs.name}x" in words(await get(site, f"queue/{jobs.name}x/dead"))
    assert "has no queue" not in words(await get(site, f"queue/{jobs.name}/dead"))


async def test_a_declared_schedule_has_no_cancel_button_and_both_say_what_stops_it(site, jobs, emq_):
    await Declarations(jobs, [Schedule("report", call("report"), None, every_ms=600_000)]).sync()
    path = f"queue/{jobs.name}/repeats"

    page, answer = await get(site, path), await press(site, path, "cancel", quoted_name="report")

    assert 'value="cancel"' not in page.body
    assert isinstance(answer, Failed)
    assert len(await jobs.repeats.browse()) == 1
    printed = (await emq_("repeats", "--cancel", "report")).stdout
    assert "Cancelled" not in printed
    assert all("restart the workers" in each for each in (page.body, answer, printed))


@pytest.mark.parametrize("pasted", ['"{}"', "'{}',", "`{}`", "“{}”", "id={}", "b'{}'", "mail-{}-x7"])
def test_a_pasted_id_is_found_among_punctuation(pasted):
    assert extract_job_id(pasted.format("JOB0KHTOWnGLuA")) == "JOB0KHTOWnGLuA"
