"""Operators see lanes by name, and list and requeue the dead letters of one lane."""

from __future__ import annotations

import itertools

import pytest

import emq
from emq import console
from emq.django.calls import Call
from emq.queue import dead_index, dead_letters, labels, search
from emq.queue.lane_names import spell_lane
from tests.emq.control.command import lines
from tests.emq.control.console import call, forms, get, press, words

pytestmark = pytest.mark.slow

MARKUP = '<img src=x onerror="alert(1)"> [bold]&amp; :email:'


async def fail_in(jobs, *lanes, task="deliver", error="HTTPError: 410 Gone"):
    """Make one dead letter in each of these lanes, and return the ids. No other job may be claimable."""
    ids = emq.mint_many("JOB", len(lanes))
    await jobs.lanes.enqueue_many([(lane, ids[n], call(task, event=n)) for n, lane in enumerate(lanes)])
    await fail_waiting(jobs, len(ids), error)
    return ids


async def fail_waiting(jobs, count, error="HTTPError: 410 Gone"):
    for claim in await jobs.lanes.claim_batch(count):
        await jobs.retry(claim.id, claim.token, max_attempts=1, error=error, delay_ms=0)


async def next_millisecond(jobs):
    """Wait for the server's clock to advance, so that the next death is later than all earlier ones."""
    base = emq.Keyspace(jobs.name).base
    start_ms = await jobs.conn.clock(base)
    while await jobs.conn.clock(base) == start_ms:
        pass


@pytest.fixture
async def incident(jobs):
    """Of 1,000 customers, one is backed up and one is failing. Return the ids of the failing one's dead letters."""
    customers = [f"customer-{number}" for number in range(998)]
    ids = await fail_in(jobs, *[MARKUP] * 30)
    await fail_in(jobs, *customers[:120], "Globex Süd", error="TimeoutError: no answer")
    lanes = [*customers, *["Globex Süd"] * 500]
    await jobs.lanes.enqueue_many([(lane, emq.mint("JOB"), call("deliver")) for lane in lanes])
    return ids


async def test_the_console_names_both_of_1000_customers_and_requeues_only_the_failing_one(
    conn, jobs, queue, incident
):
    site = console.Site(conn, [queue])

    overview, dead = await get(site, f"queue/{queue}"), await get(site, f"queue/{queue}/dead")
    label, fields = next(form for form in forms(dead) if "lane" in form[1])
    message = await press(site, f"queue/{queue}/dead", "requeue-group", **fields)

    assert "Deepest lanes Lane Waiting Active Globex Süd 500" in words(overview)
    assert f"By lane Lane Dead letters Latest error {MARKUP} 30 HTTPError: 410 Gone" in words(dead)
    assert "116 more lanes" in words(dead)
    assert (label, "<img" in dead.body + message) == ("Requeue 30", False)
    assert set(await jobs.admin.states(incident)) == {"pending"}
    assert await jobs.dead_letters.count() == 121


@pytest.mark.thorough
async def test_an_engineer_finds_and_requeues_the_failing_customer_in_a_browser(
    browser, conn, jobs, queue, incident
):
    async with console.serving(console.Site(conn, [queue])) as url, await browser.new_context() as context:
        page = await context.new_page()
        await page.goto(url)
        await page.locator("a.card").click()
        await page.get_by_role("link", name="Lanes").click()
        await page.wait_for_url("**/lanes")
        assert await page.locator("a.lane").first.inner_text() == "Globex Süd"

        await page.get_by_role("link", name="Dead letters").click()
        await page.locator("section a.lane").first.click()
        await page.get_by_text(f"Only the jobs in lane {MARKUP}.").wait_for()
        await page.get_by_role("button", name="Requeue 30 …").click()
        await page.get_by_role("button", name="Requeue 30", exact=True).click()
        await page.get_by_text(f"Requeued 30 jobs of deliver in lane {MARKUP}.").wait_for()

        assert await page.locator("img").count() == 0
    assert set(await jobs.admin.states(incident)) == {"pending"}
    assert await jobs.dead_letters.count() == 121


async def test_a_lanes_button_applies_only_to_what_its_page_counted(conn, jobs, queue):
    site, path = console.Site(conn, [queue]), f"queue/{queue}/dead"
    shown, died_again = await fail_in(jobs, "acme", "acme")
    others = [*await fail_in(jobs, "acme", task="charge"), *await fail_in(jobs, "bolt")]
    page = await get(site, path, task="deliver")
    (fields,) = [fields for _, fields in forms(page) if fields.get("lane") == "acme"]
    await jobs.dead_letters.requeue(died_again)
    await next_millisecond(jobs)
    await fail_waiting(jobs, 1)
    others += [died_again, *await fail_in(jobs, "acme")]

    message = await press(site, path, "requeue-group", **fields)

    assert message == "Requeued 1 job of deliver in lane acme."
    assert await jobs.admin.states([shown, *others]) == ["pending", *["dead"] * 4]


async def test_a_page_of_one_lane_has_no_button_that_reaches_another(conn, jobs, queue):
    site = console.Site(conn, [queue])
    await fail_in(jobs, "acme", "bolt")
    await fail_in(jobs, "acme", task="charge")
    await jobs.lanes.enqueue_many([(lane, emq.mint("JOB"), call("deliver")) for lane in ("acme", "bolt")])

    dead = await get(site, f"queue/{queue}/dead", lane=" acme ")
    waiting = await get(site, f"queue/{queue}/pending", lane="acme", task="deliver")

    assert [(label, fields["lane"]) for label, fields in forms(dead)] == [
        (label, "acme") for label in ("Pause lane", "Requeue 1", "Requeue 1", "Requeue 2")
    ]
    assert [(label, fields["lane"]) for label, fields in forms(waiting)] == [("Remove 1", "acme")]
    assert "bolt" not in words(dead) + words(waiting)
    assert "no setting" in words(await get(site, f"queue/{queue}/lanes", lane="Acme"))
    assert "no setting" not in words(await get(site, f"queue/{queue}/lanes", lane="acme"))


async def test_python_lists_and_requeues_one_lane(jobs, letters, monkeypatch):
    for module in (dead_index, labels, search, dead_letters):
        monkeypatch.setattr(module, "STEP_JOBS", 2)
    ids = await fail_in(jobs, 0, "bolt", "bolt", "bolt", "bolt", 0, 0, emq.group("CUS", 0))

    first, second = await letters.browse(2, lane=0)

    assert (first.lane, first.task_name, first.arguments, second.id) == ("0", "deliver", {"event": 0}, ids[5])
    assert await letters.ids(lane="0", after=second.id) == [ids[6]]
    assert await letters.ids(1, lane=0, newest=True) == [ids[6]]
    assert await letters.count(lane="bolt") == 4
    with pytest.raises(emq.MalformedId):
        await letters.requeue_lane(None)
    assert await letters.requeue_lane(0) == 3
    assert await letters.ids() == [*ids[1:5], ids[7]]


async def test_the_arguments_of_a_django_task_leave_out_its_secret(jobs, letters, emq_):
    django_call = Call("default", [1], {"to": "ada"}, None)
    await jobs.lanes.enqueue("acme", emq.mint("JOB"), django_call.payload("shop.tasks.send"))
    await fail_waiting(jobs, 1)

    ((letter,), (printed,)) = await letters.browse(), lines(await emq_("dead", "--json"))

    assert letter.arguments == printed["arguments"] == {"args": [1], "kwargs": {"to": "ada"}}
    assert django_call.secret not in (await emq_("dead")).stdout + repr(letter)


async def test_commands_show_names_and_requeue_one_lane(jobs, letters, emq_):
    ids = await fail_in(jobs, MARKUP, "bolt", MARKUP)

    assert MARKUP in (await emq_("dead", "--counts")).stdout
    listed = lines(await emq_("dead", "--lane", MARKUP, "--json"))
    assert [(job["id"], job["lane_name"], job["arguments"]) for job in listed] == [
        (ids[n], MARKUP, {"event": n}) for n in (0, 2)
    ]
    assert "has the lane Bolt" in (await emq_("requeue", "--lane", "Bolt")).stderr
    await emq_("requeue", "--lane", "bolt", "--task", "deliver", "--retries", "--all", code=2)
    await emq_("requeue", "--lane", MARKUP)

    assert await letters.ids() == [ids[1]]
    for command in (["lanes"], ["peek"], ["browse", "--lane", MARKUP], ["job", ids[0]]):
        assert MARKUP in (await emq_(*command)).stdout
    assert lines(await emq_("pause", "--lane", MARKUP, "--json"))[0]["lane"] == emq.group("LAN", MARKUP)


@pytest.mark.parametrize("command", ["pause", "resume", "drain", "peek", "lanes", "rate 1", "limit 1"])
async def test_a_command_warns_of_a_lane_without_a_job_or_setting(jobs, emq_, command):
    await jobs.lanes.enqueue("acme", emq.mint("JOB"), call("deliver"))

    def arguments(lane):
        return ["limit", lane, "1"] if command == "limit 1" else [*command.split(), "--lane", lane]

    assert "lane Acme has no waiting or active job" in (await emq_(*arguments("Acme"))).stderr
    assert "warning" not in (await emq_(*arguments("acme"))).stderr


async def test_a_lane_is_in_use_and_named_whatever_the_state_of_its_job(jobs, emq_):
    # One name in 512 has a hash that looks like a number.
    numeric = next(
        name for n in itertools.count() if ":" in spell_lane(emq.group("LAN", name := f"customer-{n}"))
    )
    await fail_in(jobs, "dead")
    await jobs.lanes.enqueue("active", emq.mint("JOB"), call("deliver"))
    await jobs.lanes.claim()
    await jobs.lanes.enqueue_in("delayed", emq.mint("JOB"), call("deliver"), delay_ms=600_000)
    await jobs.lanes.enqueue(numeric, emq.mint("JOB"), call("deliver", body="x" * 100_000))
    await jobs.lanes.weight("weighted", 2)

    for lane in ("dead", "active", "delayed", numeric, "weighted"):
        assert "warning" not in (await emq_("pause", "--lane", lane)).stderr

    names = {row.get("lane_name") for row in lines(await emq_("lanes", "--json"))}
    assert names == {"dead", "active", "delayed", numeric, "weighted"}


async def test_requeue_all_leaves_out_the_lanes_that_failed_after_the_page_was_read(conn, jobs, queue):
    site, path = console.Site(conn, [queue]), f"queue/{queue}/dead"
    await fail_in(jobs, *["acme"] * 26)
    _, fields = forms(await get(site, path))[-1]
    await next_millisecond(jobs)
    later = await fail_in(jobs, "bolt")

    assert await press(site, path, "requeue-all", until=fields["until"]) == "Requeued 26 jobs."
    assert await jobs.dead_letters.ids() == later
