"""A call can have both a key and a delay. The first call's time stands."""

from __future__ import annotations

import asyncio
import enum
import uuid
from datetime import UTC, datetime, timedelta

import pytest

import emq
from emq.testing import run_until_empty
from tests.emq.lanes.consistency import find_inconsistencies

HOUR, DAY = timedelta(hours=1), timedelta(days=1)


@pytest.fixture
def ran() -> list[str]:
    return []


@pytest.fixture
def remind(valkey_url, queue, ran):
    app = emq.App(valkey_url)

    @app.task(queue=queue)
    async def remind(label: str) -> None:
        ran.append(label)

    yield remind
    app._producer.close()


async def hours_until_due(jobs: emq.Queue, id: str) -> float:
    due_ms = float(await jobs.conn.command("ZSCORE", emq.Keyspace(jobs.name).schedule, id))
    return round((datetime.fromtimestamp(due_ms / 1_000, UTC) - datetime.now(UTC)) / HOUR, 1)


async def hours_held(jobs: emq.Queue) -> float:
    (key,) = await jobs.conn.command("KEYS", f"{emq.Keyspace(jobs.name).base}de:*")
    return round(timedelta(milliseconds=await jobs.conn.command("PTTL", key)) / HOUR, 1)


async def run_all(jobs: emq.Queue, task) -> None:
    await run_until_empty(jobs, emq.tasks(task.app), skip_delays=True)


def after(option: str, delay: timedelta) -> dict[str, object]:
    return {option: delay if option == "delay" else datetime.now(UTC) + delay}


def through_buffer(task, calls) -> None:
    with task.app.buffer() as buffer:
        for options, label in calls:
            buffer.add(task.using(**options).prepare(label))


SENDERS = {
    "enqueue": lambda task, calls: [task.using(**options).enqueue(label) for options, label in calls],
    "prepared": lambda task, calls: [task.using(**each).prepare(label).enqueue() for each, label in calls],
    "enqueue_many": lambda task, calls: task.app.enqueue_many(
        task.using(**options).prepare(label) for options, label in calls
    ),
    "buffer": through_buffer,
}


@pytest.mark.parametrize(("sender", "option"), [*zip(SENDERS, ["delay", "at"] * 2, strict=True)])
async def test_the_first_call_keeps_its_time_and_its_arguments(jobs, remind, ran, sender, option):
    calls = [
        ({"key": 1}, "undelayed"),  # the later calls of this kind must not be sent along with it
        ({"key": 2, **after(option, DAY)}, "first"),
        ({"key": "2"}, "at once"),
        ({"key": 2, **after(option, HOUR)}, "sooner"),
        ({"key": 2, **after(option, 2 * DAY)}, "later"),
        (after(option, 3 * DAY), "no key"),
    ]
    await asyncio.to_thread(SENDERS[sender], remind, calls)

    holder = await remind.using(key=2).aenqueue("probe")
    assert (holder.duplicate, await holder.status()) == (True, "scheduled")
    assert await hours_until_due(jobs, holder.id) == 24
    await run_all(jobs, remind)
    assert ran == ["undelayed", "first", "no key"]
    assert not (await remind.using(key=2).aenqueue("free again")).duplicate


@pytest.mark.parametrize("option", ["delay", "at"])
@pytest.mark.parametrize(("delay", "hours"), [(DAY, 25), (-DAY, 1)], ids=["future", "past"])
async def test_the_ttl_starts_when_the_job_is_due(jobs, remind, option, delay, hours):
    handle = await remind.using(key=1, ttl=HOUR, **after(option, delay)).aenqueue("first")

    assert await hours_held(jobs) == hours
    assert await handle.status() == ("scheduled" if delay == DAY else "pending")


@pytest.mark.parametrize("ttl", [None, HOUR])
async def test_a_repeated_call_cancels_the_job_by_its_key(jobs, remind, ran, ttl):
    tomorrow = remind.using(key=1, delay=DAY, ttl=ttl)
    first = await tomorrow.aenqueue("cancelled")

    await (await tomorrow.aenqueue("dropped")).cancel()

    assert await first.status() == "cancelled"
    await tomorrow.aenqueue("new")
    await run_all(jobs, remind)
    assert ran == ["new"]


@pytest.mark.parametrize("place", [{"lane": "acme"}, {"priority": 5}], ids=["lane", "priority"])
async def test_the_job_enters_its_lane_when_it_is_due(jobs, remind, place):
    await remind.using(**place).aenqueue("undelayed")
    await remind.using(key=1, delay=DAY, **place).aenqueue("delayed")
    assert (await remind.using(key=1, delay=DAY).aenqueue("dropped")).duplicate
    (member,) = await jobs.conn.command("ZRANGE", schedule := emq.Keyspace(jobs.name).schedule, 0, -1)

    await jobs.conn.command("ZADD", schedule, 1, member)
    await jobs.promote()

    first, second = await jobs.lanes.claim_any(9)
    assert first.group == second.group is not None
    assert await find_inconsistencies(jobs.conn, jobs.name) == []


async def test_a_debounced_call_replaces_a_delayed_job_and_its_time(jobs, remind, ran):
    first = await remind.using(key=1, delay=DAY).aenqueue("first")
    await remind.using(key=1, debounce=HOUR).aenqueue("last")

    assert await hours_until_due(jobs, first.id) == 1
    await run_all(jobs, remind)
    assert ran == ["last"]


@pytest.mark.parametrize("option", ["delay", "at"])
def test_one_call_cannot_have_both_a_debounce_and_a_delay(remind, option):
    with pytest.raises(emq.MalformedArgument, match="debounce cannot be used with delay or at"):
        remind.using(key=1, debounce=HOUR, **after(option, DAY))


class Plan(int, enum.Enum):
    PRO = 7


ORDER = "6f1c0f3e-8b0a-4c55-9a57-0d2f4b7e9a11"


@pytest.mark.parametrize(("key", "text"), [(0, "0"), (-7, "-7"), (Plan.PRO, "7"), (uuid.UUID(ORDER), ORDER)])
def test_an_integer_or_a_uuid_means_its_text(remind, key, text):
    first, second = (remind.using(key=each).enqueue("label") for each in (key, text))

    assert (first.duplicate, second.duplicate, second.id) == (False, True, first.id)
