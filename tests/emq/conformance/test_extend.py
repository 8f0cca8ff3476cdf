"""Extending leases, singly and in batches, for a job in each state."""

from __future__ import annotations

from unittest.mock import AsyncMock

import pytest

import emq
from emq.errors import MalformedArgument, MalformedId
from emq.queue.batches import EXTEND_SLICE
from emq.results import Counts
from emq.scripts import script
from tests.emq.conformance import sends_nothing
from tests.emq.conformance.steps import TABLE
from tests.emq.core.makers import Maker, ids

pytestmark = pytest.mark.core


@pytest.mark.parametrize(("state", "error"), TABLE)
async def test_extend_lock_extends_an_active_lease_and_raises_for_other_states(
    jobs: emq.Queue, make: Maker, state: str, error: type[emq.EmqError] | None
) -> None:
    claim: emq.Claim = await getattr(make, state)()
    old_deadline = await make.score(make.keys.active, claim.id)
    before = await make.server_ms()

    if error is None:
        await jobs.extend_lock(claim.id, claim.token, 600_000)
        assert before + 600_000 <= (await make.score(make.keys.active, claim.id) or 0)
    else:
        with pytest.raises(error):
            await jobs.extend_lock(claim.id, claim.token, 600_000)
        assert await make.score(make.keys.active, claim.id) == old_deadline


@pytest.mark.parametrize(("state", "error"), TABLE)
async def test_extend_locks_returns_the_ids_it_could_not_extend(
    jobs: emq.Queue, make: Maker, state: str, error: type[emq.EmqError] | None
) -> None:
    claim: emq.Claim = await getattr(make, state)()
    old_deadline = await make.score(make.keys.active, claim.id)

    failed = await jobs.extend_locks([(claim.id, claim.token)], 600_000)

    assert failed == ([] if error is None else [claim.id])
    if error is not None:
        assert await make.score(make.keys.active, claim.id) == old_deadline


async def test_extend_locks_uses_one_deadline_and_returns_failed_ids_in_input_order(
    jobs: emq.Queue, make: Maker
) -> None:
    others = [await getattr(make, state)() for state, error in TABLE if error is not None]
    live = [await make.active() for _ in range(3)]
    gone, stale, reaped, scheduled, dead = ((claim.id, claim.token) for claim in others)
    one, two, three = ((claim.id, claim.token) for claim in live)

    held = [dead, one, reaped, gone, two, dead, stale, scheduled, one, three]
    failed = await jobs.extend_locks(held, 600_000)

    assert failed == [id for id, _ in held if id not in {one[0], two[0], three[0]}]
    scores = {await make.score(make.keys.active, id) for id, _ in (one, two, three)}
    assert len(scores) == 1
    assert None not in scores


async def test_extend_locks_does_not_revive_a_reaped_lease(jobs: emq.Queue, make: Maker) -> None:
    claim = await make.reaped()

    await jobs.extend_locks([(claim.id, claim.token)], 600_000)

    assert await jobs.counts() == Counts(1, 0, 0, 0)
    assert await jobs.claim() == emq.Claim(claim.id, claim.payload, 2)


@pytest.mark.parametrize("broken", [False, True], ids=["sound", "a key that is no row"])
async def test_extend_locks_gives_thousands_of_leases_one_deadline_and_reports_completed_jobs(
    jobs: emq.Queue, make: Maker, broken: bool
) -> None:
    many = ids(3_000)
    await jobs.enqueue_many([(id, b"") for id in many])
    assert len(await jobs.claim_batch(3_000)) == 3_000
    done = many[::100]
    await jobs.complete_many([(id, 1) for id in done])
    if broken:
        await make.conn.command("SET", make.keys.job(done[3]), "x")

    assert await jobs.extend_locks([(id, 1) for id in many], 600_000) == done

    # The clock was read once for the whole batch.
    end = await make.score(make.keys.active, many[1])
    assert end is not None
    assert end > await make.server_ms() + 500_000
    assert await make.conn.command("ZCOUNT", make.keys.active, f"{end:.0f}", f"{end:.0f}") == 3_000 - len(
        done
    )


@pytest.mark.parametrize("count", [EXTEND_SLICE + 1, 2 * EXTEND_SLICE])
async def test_extend_locks_reads_the_clock_once_for_two_calls(
    jobs: emq.Queue, make: Maker, monkeypatch: pytest.MonkeyPatch, count: int
) -> None:
    await jobs.enqueue_many([(id, b"") for id in ids(count)])
    held = await jobs.claim_batch(count)
    # A script that read the clock itself could not get this time.
    reading_ms = await make.server_ms() - 1_000
    monkeypatch.setattr(emq.Connector, "clock", AsyncMock(side_effect=[reading_ms]))

    assert await jobs.extend_locks(held, 600_000) == []

    deadline_ms = reading_ms + 600_000
    assert await make.conn.command("ZCOUNT", make.keys.active, deadline_ms, deadline_ms) == count


async def test_extend_locks_script_takes_more_leases_than_lua_can_unpack(
    jobs: emq.Queue, make: Maker
) -> None:
    # emq's client sends small calls, but other clients may not. Lua unpacks about 8,000 values, so the script works in
    # slices of 1,000 leases. The leases that fail are at the edges of those slices.
    many, k = ids(8_100), make.keys
    await jobs.enqueue_many([(id, b"") for id in many])
    await make.conn.command("ZUNIONSTORE", k.active, 1, k.pending)
    reaped, stale = [many[0], many[1_000], many[1_999]], [many[999], many[2_000], many[8_000], many[-1]]
    await make.conn.command("ZREM", k.active, *reaped)
    words = [word for id in many for word in (id, "7" if id in stale else "0")]

    failed = await make.conn.run(script("extend_locks"), (k.active, k.base), ("600000@1000", *words))

    assert [id.decode() for id in failed] == sorted(reaped + stale)
    assert await make.conn.command("ZCOUNT", k.active, 601_000, 601_000) == len(many) - len(failed)
    assert await make.conn.command("ZRANGEBYSCORE", k.active, 0, 0) == [id.encode() for id in stale]


@sends_nothing
async def test_extend_locks_with_no_leases_sends_nothing(jobs: emq.Queue, conn: emq.Connector) -> None:
    await conn.close()

    assert await jobs.extend_locks([], 5_000) == []


async def test_job_key_of_the_wrong_type_fails_only_its_own_extension(jobs: emq.Queue, make: Maker) -> None:
    broken, live = ids(1)[0], await make.active()
    await make.conn.command("SET", make.keys.job(broken), "x")

    assert await jobs.extend_locks([(broken, 1), (live.id, 1)], 600_000) == [broken]
    with pytest.raises(emq.ServerRefused) as refused:
        await jobs.extend_lock(broken, 1, 600_000)
    assert refused.value.code == "WRONGTYPE"


@pytest.mark.parametrize("broken", ["row", "active"])
async def test_extend_locks_script_refuses_the_whole_call_for_a_key_of_the_wrong_type(
    make: Maker, broken: str
) -> None:
    live, other, k = await make.active(), await make.active(), make.keys
    await make.conn.command("SET", k.job(other.id) if broken == "row" else k.active, "x")

    with pytest.raises(emq.ServerRefused) as refused:
        await make.conn.run(script("extend_locks"), (k.active, k.base), ("600000", live.id, 1, other.id, 1))

    assert refused.value.code == "WRONGTYPE"


@sends_nothing
async def test_extend_locks_sends_nothing_if_one_id_is_malformed(jobs: emq.Queue, make: Maker) -> None:
    claim = await make.active()
    old_deadline = await make.score(make.keys.active, claim.id)

    with pytest.raises(MalformedId):
        await jobs.extend_locks([(claim.id, 1), ("nonsense", 1)], 600_000)

    assert await make.score(make.keys.active, claim.id) == old_deadline


@sends_nothing
@pytest.mark.parametrize("lease_ms", [0, -1, 1.5, True, 10**15])
async def test_a_lease_out_of_range_is_refused_before_anything_is_sent(
    jobs: emq.Queue, make: Maker, lease_ms: int
) -> None:
    claim = await make.active()

    with pytest.raises(MalformedArgument):
        await jobs.extend_lock(claim.id, 1, lease_ms)
    with pytest.raises(MalformedArgument):
        await jobs.extend_locks([(claim.id, 1)], lease_ms)


@pytest.mark.parametrize("lease", ["0", "1e3", " 5", "05", "-1", "", "0x10"])
async def test_extend_scripts_reject_a_malformed_lease(make: Maker, lease: str) -> None:
    claim = await make.active()
    k = make.keys
    old_deadline = await make.score(k.active, claim.id)

    for verb, keys, args in (
        ("extend_lock", (k.active, k.job(claim.id)), (claim.id, "1", lease)),
        ("extend_locks", (k.active, k.base), (lease, claim.id, "1")),
    ):
        with pytest.raises(emq.ServerRefused) as refused:
            await make.conn.run(script(verb), keys, args)
        assert refused.value.code == "EMQARG"

    assert await make.score(k.active, claim.id) == old_deadline


async def test_extend_scripts_reject_malformed_keys_and_arguments(make: Maker) -> None:
    claim = await make.active()
    k = make.keys
    old_deadline = await make.score(k.active, claim.id)

    for verb, keys, args in (
        ("extend_locks", (k.active, k.base), ("600000", claim.id)),
        ("extend_locks", (k.active, k.base), ("600000", claim.id, "1", claim.id)),
        ("extend_locks", (k.pending, k.base), ("600000", claim.id, "1")),
        ("extend_locks", (k.active, k.base, k.meta), ("600000", claim.id, "1")),
        ("extend_lock", (k.active, k.job(ids(1)[0])), (claim.id, "1", "600000")),
        ("extend_lock", (k.active, k.job(claim.id), k.meta), (claim.id, "1", "600000")),
    ):
        with pytest.raises(emq.ServerRefused) as refused:
            await make.conn.run(script(verb), keys, args)
        assert refused.value.code == "EMQARG"

    assert await make.score(k.active, claim.id) == old_deadline


async def test_fencing_token_is_compared_as_a_string(make: Maker) -> None:
    claim = await make.active()
    k = make.keys

    for token in ("01", "1.0", " 1", "1e0"):
        assert await make.conn.run(
            script("extend_locks"), (k.active, k.base), ("600000", claim.id, token)
        ) == [claim.id.encode()]
    assert (
        await make.conn.run(script("extend_lock"), (k.active, k.job(claim.id)), (claim.id, "1", 5_000)) == 1
    )


async def test_lease_of_a_lane_job_can_be_extended(jobs: emq.Queue, make: Maker) -> None:
    claim = await make.lane_active("PRT0KHTxoFhxxo")

    assert await jobs.extend_locks([(claim.id, claim.token)], 5_000) == []
    assert await make.in_flight("PRT0KHTxoFhxxo") == 1
