"""Queue administration: states, counts, ages, draining and obliterating."""

from __future__ import annotations

from unittest.mock import Mock

import pytest

import emq
from emq.errors import MalformedArgument, MalformedId, WrongState
from emq.ids import encode
from emq.queue.admin import Admin
from emq.queue.views import State
from emq.results import Counts
from emq.scripts import script
from tests.emq.core.makers import Maker, ids
from tests.emq.lanes.consistency import A, B, C, fill, find_inconsistencies, keys_of


async def in_every_state(make: Maker, lanes: emq.Lanes) -> dict[str, str]:
    """Create a job in each state, plus one in a lane, and return their ids by state."""
    made = {"dead": (await make.dead()).id, "scheduled": (await make.scheduled()).id}
    made["active"] = (await make.active()).id
    made["pending"] = await make.waiting()
    (made["lane"],) = await fill(lanes, A, 1)
    return made


async def test_state_reports_each_job_state(admin: Admin, make: Maker, lanes: emq.Lanes) -> None:
    made = await in_every_state(make, lanes)

    states = {name: await admin.state(id) for name, id in made.items()}

    assert states == {
        "dead": State.DEAD, "scheduled": State.SCHEDULED, "active": State.ACTIVE,
        "pending": State.PENDING, "lane": State.PENDING,
    }  # fmt: skip
    assert await admin.state(emq.mint("JOB")) is State.ABSENT


async def test_states_returns_results_in_input_order(admin: Admin, make: Maker, lanes: emq.Lanes) -> None:
    made = await in_every_state(make, lanes)
    asked = [made["lane"], emq.mint("JOB"), made["dead"], made["active"], made["lane"]]

    states = await admin.states(asked)

    assert states == [await admin.state(id) for id in asked]
    assert states[:2] == [State.PENDING, State.ABSENT]
    assert await admin.states([]) == []
    with pytest.raises(MalformedId):
        await admin.states([made["dead"], "nobody"])


async def test_state_reports_orphaned_rows_as_unknown_and_parents_as_awaiting_children(
    admin: Admin, make: Maker
) -> None:
    lost, parent = ids(2)
    await make.conn.command("HSET", make.keys.job(lost), "state", "pending", "attempts", "0")
    await make.conn.command("HSET", make.keys.job(parent), "state", "awaiting_children", "attempts", "0")

    assert await admin.state(lost) is State.UNKNOWN
    assert await admin.state(parent) is State.AWAITING_CHILDREN


async def test_counts_covers_every_state_and_lane_in_one_round_trip(
    admin: Admin, make: Maker, lanes: emq.Lanes, monkeypatch: pytest.MonkeyPatch
) -> None:
    await in_every_state(make, lanes)
    await make.conn.command("HINCRBY", make.keys.metric("completed"), "count", 7)
    await fill(lanes, B, 3)
    await lanes.pause(B)
    await lanes.limit(C, 1)
    await fill(lanes, C, 3)
    while (claim := await lanes.claim()) is not None and claim.group != C:
        await lanes.complete(claim.id, claim.token)
    deliveries = Mock(wraps=make.conn._delivery)
    monkeypatch.setattr(make.conn, "_delivery", deliveries)

    counts = await admin.counts()

    assert counts == Counts(1, 2, 1, 1, completed=8, failed=1, dropped=0, in_lanes=5)
    assert counts.waiting == 6
    assert deliveries.call_count == 1


@pytest.mark.slow
async def test_counts_covers_more_lanes_than_fit_in_one_step(admin: Admin, lanes: emq.Lanes) -> None:
    await lanes.enqueue_many([(emq.group("PLR", at), id, b"") for at, id in enumerate(ids(1_203))])

    assert (await admin.counts()).in_lanes == 1_203


async def test_ages_reports_the_age_of_the_oldest_job_in_each_state(
    admin: Admin, make: Maker, lanes: emq.Lanes
) -> None:
    now = await make.server_ms()

    def minted(ago_ms: int) -> str:
        return encode("JOB", (now - ago_ms - 1_704_067_200_000) << 22)

    await emq.Queue(make.conn, lanes.name).enqueue_many([(minted(60_000), b""), (minted(3_600_000), b"")])
    await lanes.enqueue_many([(A, minted(10_000), b""), (B, minted(7_200_000), b"")])
    await lanes.enqueue_at(A, minted(5_000), b"", now - 2_000)

    ages = await admin.ages()

    def near(found: int | None, ago_ms: int) -> bool:
        return found is not None and ago_ms <= found < ago_ms + 60_000

    assert near(ages.pending, 3_600_000)
    assert near(ages.in_lanes, 7_200_000)
    assert near(ages.scheduled, 5_000)
    assert near(ages.overdue, 2_000)
    assert (ages.active, ages.lapsed, ages.dead) == (None, None, None)


async def test_expired_lease_age_is_measured_from_its_deadline(admin: Admin, make: Maker) -> None:
    await make.active()
    lapsed, now = (await make.active()).id, await make.server_ms()
    assert (await admin.ages()).lapsed is None
    await make.conn.command("ZADD", make.keys.active, now - 60_000, lapsed)

    found = (await admin.ages()).lapsed

    assert found is not None
    assert 60_000 <= found < 120_000


async def test_throughput_samples_the_counters_and_validates_its_interval(admin: Admin, make: Maker) -> None:
    found = await admin.throughput(0.05)
    assert (found.completed, found.failed) == (0, 0)

    for seconds in (0, -1, 4_000):
        with pytest.raises(MalformedArgument):
            await admin.throughput(seconds)


@pytest.mark.parametrize(
    ("scheduled", "lanes_too", "gone"), [(False, False, 251), (True, False, 252), (True, True, 254)]
)
async def test_drain_removes_only_the_requested_waiting_jobs(
    admin: Admin, make: Maker, lanes: emq.Lanes, scheduled: bool, lanes_too: bool, gone: int
) -> None:
    # More pending jobs than one step removes.
    made = await in_every_state(make, lanes)
    await emq.Queue(make.conn, lanes.name).enqueue_many([(id, b"") for id in ids(250)])
    await fill(lanes, B, 1)
    await admin.add_log(made["pending"], "a line")

    removed = await admin.drain(scheduled=scheduled, lanes=lanes_too)

    assert removed == gone
    for id in (made["active"], made["dead"]):
        assert await admin.job(id) is not None
    assert await admin.job(made["pending"]) is None
    assert await make.conn.command("EXISTS", make.keys.logs(made["pending"])) == 0
    assert (await admin.counts()).in_lanes == (0 if lanes_too else 2)
    assert await find_inconsistencies(make.conn, lanes.name) == []


async def test_drain_keeps_jobs_that_belong_to_a_flow(admin: Admin, make: Maker) -> None:
    child, other = await make.waiting(), await make.waiting()
    await make.conn.command("HSET", make.keys.job(child), "parent", other)

    assert await admin.drain() == 1

    assert await make.members(make.keys.pending) == [child]


async def test_obliterate_requires_a_paused_queue_without_active_jobs(
    admin: Admin, make: Maker, lanes: emq.Lanes
) -> None:
    await in_every_state(make, lanes)
    before = await keys_of(make.conn, lanes.name)

    with pytest.raises(WrongState, match="not paused"):
        await admin.obliterate(force=True)
    await admin.pause()
    with pytest.raises(WrongState, match="in flight"):
        await admin.obliterate()

    assert await keys_of(make.conn, lanes.name) == sorted({*before, "meta"})
    assert await admin.obliterate(force=True) is True
    assert await keys_of(make.conn, lanes.name) == []


async def test_obliterate_deletes_every_key_of_the_queue_and_no_others(
    admin: Admin, make: Maker, lanes: emq.Lanes
) -> None:
    # Create every kind of key, including EchoMQ's, and a second queue whose name has the same prefix.
    await in_every_state(make, lanes)
    await fill(lanes, C, 3)
    await lanes.limit(C, 1)
    await lanes.weight(C, 4)
    await lanes.claim_batch(4)
    await lanes.pause(B)
    base, parent = make.keys.base, emq.mint("JOB")
    row = f"job:{parent}"
    for key in (
        f"{row}:dependencies", f"{row}:lock", "de:abc", "limiter", "stream:log:archived"
    ):  # fmt: skip
        await make.conn.command("SET", base + key, "1")
    for key in (
        f"{row}:processed",
        f"{row}:failed",
        f"{row}:unsuccessful",
        "repeat:x",
        row,
        "metrics:dropped",
    ):
        await make.conn.command("HSET", base + key, "state", "awaiting_children")
    for key in ("flow:outbox", f"{row}:logs", "metrics:completed:data"):
        await make.conn.command("RPUSH", base + key, "x")
    await make.conn.command("ZADD", base + "repeat", 1, "x")
    neighbour = emq.Queue(make.conn, lanes.name + "x")
    await neighbour.enqueue(emq.mint("JOB"), b"")

    await admin.pause()
    assert await admin.obliterate(force=True) is True

    assert await keys_of(make.conn, lanes.name) == []
    assert await neighbour.pending_size() == 1
    assert await admin.paused() is False
    assert await make.waiting()


@pytest.mark.slow
async def test_obliterate_resumes_after_using_up_its_budget(admin: Admin, lanes: emq.Lanes) -> None:
    await lanes.enqueue_many([(A, id, b"") for id in ids(3_000)])
    await admin.pause()

    calls = 1
    while not await admin.obliterate(budget=1_000):
        assert await admin.paused()
        calls += 1

    assert calls > 1
    with pytest.raises(WrongState):
        await admin.obliterate()


@pytest.mark.slow
@pytest.mark.parametrize("text", ["1e3", " 5", "-1", "", "0x10", "1.0"])
async def test_admin_scripts_reject_malformed_numbers(make: Maker, text: str) -> None:
    id, k = await make.waiting(), make.keys
    await make.conn.command("HSET", k.meta, "paused", "1")

    for verb, keys, args in (
        ("drain", (k.pending, k.base), ("", text, "5")),
        ("drain", (k.pending, k.base), ("", "0", text)),
        ("obliterate", (k.meta, k.active, k.base), (text, "5", "")),
        ("obliterate", (k.meta, k.active, k.base), ("0", text, "")),
        ("add_log", (k.job(id), k.logs(id)), ("x", text)),
        ("counts", (k.pending, k.active, k.schedule, k.dead, k.base), (text,)),
        ("dead_purge", (k.dead, k.base), (text, "0", "", "5")),
        ("dead_purge", (k.dead, k.base), ("5", "0", "", text)),
        ("drain", (k.lane(A), k.base), (A, text, "5")),
        ("drain", (k.lane(A), k.base), (A, "0", text)),
        ("lane_reap", (k.active, k.lane(A), k.base), (A, text, "5")),
        ("lane_reap", (k.active, k.lane(A), k.base), (A, "0", text)),
        ("delay", (k.active, k.schedule, k.job(id), k.base), (id, "1", text)),
    ):
        with pytest.raises(emq.ServerRefused) as refused:
            await make.conn.run(script(verb), keys, args)
        assert refused.value.code == "EMQARG"

    assert await make.members(k.pending) == [id]
