"""Admin methods for one job: payload, progress, log and removal."""

from __future__ import annotations

import pytest

import emq
from emq.errors import Locked, MalformedArgument
from emq.queue.admin import Admin
from emq.queue.views import State
from tests.emq.core.makers import Maker
from tests.emq.lanes.consistency import A, fill, find_inconsistencies, keys_of


async def test_update_data_and_update_progress_change_the_row(admin: Admin, make: Maker) -> None:
    id = await make.waiting(b"old")

    await admin.update_data(id, b"new\x00")
    await admin.update_progress(id, "half")

    row = await admin.job(id)
    assert row is not None
    assert (row["payload"], row["progress"], row["state"]) == (b"new\x00", b"half", b"pending")


async def test_a_log_keeps_its_last_lines_in_order(admin: Admin, make: Maker) -> None:
    id = await make.waiting()
    assert await admin.logs(id) == []

    counts = [await admin.add_log(id, f"line {at}", keep=2) for at in range(4)]

    assert counts == [1, 2, 2, 2]
    assert await admin.logs(id) == ["line 2", "line 3"]
    assert await admin.logs(id, 1) == ["line 3"]
    for keep in (0, -1, 1.5):
        with pytest.raises(MalformedArgument):
            await admin.add_log(id, "x", keep=keep)  # type: ignore[arg-type]


async def test_job_methods_raise_gone_for_a_finished_job_and_create_no_row(admin: Admin, make: Maker) -> None:
    id = (await make.gone()).id

    for call in (
        admin.update_data(id, b""), admin.update_progress(id, ""), admin.add_log(id, ""), admin.logs(id),
        admin.remove(emq.mint("JOB")),
    ):  # fmt: skip
        with pytest.raises(emq.Gone):
            await call

    assert await keys_of(make.conn, make.jobs.name) == ["metrics:completed"]


@pytest.mark.slow
@pytest.mark.parametrize("place", ["pending", "lane", "lane active", "active", "scheduled", "dead", "reaped"])
async def test_remove_deletes_a_job_in_any_state_and_keeps_the_queue_consistent(
    admin: Admin, make: Maker, lanes: emq.Lanes, place: str
) -> None:
    if place.startswith("lane"):
        id, other = await fill(lanes, A, 2)
        await lanes.limit(A, 1)
        if place == "lane active":
            assert await lanes.claim() is not None
    elif place == "pending":
        id = await make.waiting()
    else:
        id = (await getattr(make, place)()).id
    await admin.add_log(id, "a line")

    await admin.remove(id)

    assert await admin.state(id) is State.ABSENT
    assert await make.conn.command("EXISTS", make.keys.logs(id)) == 0
    assert await find_inconsistencies(make.conn, lanes.name) == []
    if place == "lane active":
        assert (await lanes.claim() or make).id == other  # type: ignore[union-attr]
    with pytest.raises(emq.Gone):
        await admin.remove(id)


async def test_removing_the_last_job_of_a_lane_takes_the_lane_out_of_the_ring(
    admin: Admin, lanes: emq.Lanes, make: Maker
) -> None:
    (id,) = await fill(lanes, A, 1)

    await admin.remove(id)

    assert await make.ring() == []
    assert await lanes.claim() is None
    assert (await admin.counts()).dropped == 0


@pytest.mark.parametrize("lock", ["key", "field"])
async def test_remove_refuses_a_job_locked_by_another_client(admin: Admin, make: Maker, lock: str) -> None:
    id = await make.waiting()
    if lock == "key":
        await make.conn.command("SET", make.keys.job(id) + ":lock", "1")
    else:
        await make.conn.command("HSET", make.keys.job(id), "lock", "1")

    with pytest.raises(Locked):
        await admin.remove(id)

    assert await make.members(make.keys.pending) == [id]


async def test_remove_frees_a_deduplication_key_only_if_the_job_holds_it(admin: Admin, make: Maker) -> None:
    mine, other = await make.waiting(), await make.waiting()
    await make.conn.command("SET", make.keys.dedup("mine"), mine)
    await make.conn.command("SET", make.keys.dedup("taken"), other)
    assert await admin.dedup_owner("mine") == mine
    assert await admin.dedup_owner("free") is None

    await admin.remove(mine, dedup_id="mine")
    assert await admin.dedup_owner("mine") is None

    extra = await make.waiting()
    await admin.remove(extra, dedup_id="taken")
    assert await admin.dedup_owner("taken") == other
