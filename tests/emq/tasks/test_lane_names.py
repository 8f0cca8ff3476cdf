"""A lane can be given by its name, which travels in the payload of a task's call."""

from __future__ import annotations

import enum
import json
from datetime import timedelta
from uuid import UUID

import pytest

import emq
from emq.outbox.rows import Row, new_row
from emq.queue.dead_letter_log import task_name
from emq.queue.lane_names import lane_id, parse_lane, read_name, resolve, spell_lane
from emq.support.stamps import read_stamp
from emq.testing import held_job

app = emq.App()
ACME = emq.group("LAN", "acme")
ACCOUNT = UUID("12345678-1234-5678-1234-567812345678")


class Plan(str, enum.Enum):  # noqa: UP042
    FREE = "free"


@app.task
async def report(job: emq.HeldJob, note: str = "") -> tuple[str | None, str | None]:
    return job.group, job.lane


@pytest.mark.parametrize(
    ("lane", "name"),
    [
        *(
            (name, name)
            for name in ("acme", "Acme", "Société 株式会社", "می\u200cخواهم", "😀" * 200, "7", "007")
        ),
        *((name, name) for name in ("<b>&amp;", '","arguments":{', "{" * 200, "back\\", "CUS:7", "LAN:acme")),
        *((name, name) for name in (ACME[:-1], ACME.lower(), "tenant:7")),
        *((number, str(number)) for number in (0, -5, 2**62, 10**30)),
        (ACCOUNT, str(ACCOUNT)),
        (Plan.FREE, "free"),
    ],
    ids=lambda value: ascii(value)[:16],
)
def test_a_name_means_its_group_and_survives_the_payload_and_the_command_line(lane, name):
    group = emq.group("LAN", name)
    payload = report.using(lane=lane).prepare("note").payload.encode()

    assert resolve(lane) == (group, name)
    assert (read_name(group, payload), json.loads(payload)["arguments"]) == (name, {"note": "note"})
    assert (task_name(payload, strict=True), read_stamp(payload)) == ("report", app._context.stamp)
    assert lane_id(parse_lane(spell_lane(group, name))) == group


@pytest.mark.parametrize(
    "lane",
    [
        "",
        "-",
        " ",
        "acme ",
        "a\nb",
        "a\tb",
        "\x1b[2J",
        "a\u202eb",
        "\ud800",
        "x" * 201,
        True,
        7.0,
        b"acme",
        [7],
    ],
    ids=lambda value: ascii(value)[:16],
)
def test_using_refuses_what_cannot_be_shown_or_typed(lane):
    with pytest.raises(emq.MalformedArgument, match="a lane") as refusal:
        report.using(lane=lane)

    assert str(refusal.value).isprintable()


@pytest.mark.parametrize("group", [emq.group("CUS", 7), ACME])
def test_a_group_id_keeps_its_meaning_and_its_payload(group):
    call = report.using(lane=group).prepare()

    assert (call.route.options.lane, call.payload) == (group, report.prepare().payload)


def test_every_way_to_enqueue_carries_the_name(emq_worker):
    acme, queue, ids = report.using(lane="acme"), report.queue, emq.mint_many("JOB", 6)
    child, payload = acme.prepare(), report.payload()
    handles = [
        acme.enqueue(),
        report.using(lane="acme", key="key").enqueue(),
        report.using(lane="acme", delay=timedelta(hours=1)).enqueue(),
        *app.enqueue_many([acme.prepare(), acme.prepare().after(child)]),
    ]
    queue.lanes.enqueue("acme", ids[0], payload)
    queue.lanes.enqueue("acme", ids[1], payload.encode(), key="other")
    queue.lanes.enqueue_in("acme", ids[2], payload, timedelta(minutes=1))
    queue.lanes.enqueue_many([("acme", ids[3], payload)])
    queue.flows.enqueue(emq.Flow((ids[4], payload), [(ids[5], payload)], group="acme"))
    queue.repeats.every("daily", timedelta(days=1), payload=payload, group="acme")
    ids += [child.id, *(handle.id for handle in handles), queue.repeats.run("daily")]

    rows = [queue.admin.job(id) for id in ids]

    assert {(row["group"].decode(), json.loads(row["payload"])["lane"]) for row in rows} == {(ACME, "acme")}
    emq_worker(app)
    assert handles[0].result() == (ACME, "acme")


async def test_an_async_enqueue_carries_the_name(default_queue):
    await report.using(lane=0).aenqueue()

    assert [(row.group, row.name) for row in await default_queue.admin.browse_lanes()] == [
        (emq.group("LAN", 0), "0")
    ]


def test_an_outbox_row_has_the_name_in_its_payload_and_the_id_in_its_options():
    values = new_row(report.using(lane="acme").prepare().outgoing())

    job = Row(1, values["job_id"], "default", 0, None, None, values["payload"], values["options"]).job(0)

    assert json.loads(values["options"]) == {"lane": ACME}  # the previous release refuses any other option
    assert read_name(job.options.lane, job.payload.encode()) == "acme"


@pytest.mark.parametrize("payload", [b"", b"\xff", b'{"task":"x"}', b'{"task":"x","lane":"mine"}'])
async def test_a_raw_payload_stays_unchanged(jobs, payload):
    await jobs.lanes.enqueue("acme", id := emq.mint("JOB"), payload)

    assert await jobs.lanes.claim() == emq.Claim(id, payload, 1, ACME)


async def test_settings_take_names(jobs):
    lanes, (first, second) = jobs.lanes, emq.mint_many("JOB", 2)
    await lanes.enqueue_many([("acme", first, report.payload()), ("acme", second, report.payload())])
    await lanes.limit("acme", 2)
    await lanes.rate("acme", 5)
    await lanes.weight("acme", 3)
    await lanes.pause("acme")

    (row,) = await jobs.admin.browse_lanes()

    assert (row.group, row.name, row.limit, row.rate.jobs, row.weight, row.paused) == (
        ACME,
        "acme",
        2,
        5,
        3,
        True,
    )
    assert await lanes.resume("acme")
    assert await lanes.unlimit("acme")
    assert await lanes.reassign(first, 7)
    assert await lanes.depths(["acme", 7]) == {"acme": 1, "7": 1}
    # The moved job's payload still says "acme", which must not become the name of its new lane.
    assert {row.name for row in await jobs.admin.browse_lanes()} == {"acme", None}
    assert (await lanes.drain("acme"), await lanes.depth(7)) == (1, 1)


def test_held_job_takes_a_name():
    jobs = [
        held_job(group="acme"),
        held_job(report.payload(), group="acme"),
        held_job(group="acme", results={}),
    ]

    assert {(job.group, job.lane) for job in jobs} == {(ACME, "acme")}
    assert (held_job().lane, held_job().payload, held_job(group=ACME).lane) == (None, b"", ACME)
