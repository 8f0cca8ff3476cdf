"""Entries in pending without a valid job row ("ghosts") are dropped and counted in metrics:dropped."""

from __future__ import annotations

import pytest

import emq
from tests.emq.core.makers import Maker, ids


async def test_claim_drops_and_counts_an_id_without_a_row(jobs: emq.Queue, make: Maker) -> None:
    ghost, real = ids(2)
    await make.conn.command("ZADD", make.keys.pending, 0, ghost)
    await jobs.enqueue(real, b"x")

    claim = await jobs.claim()

    assert claim is not None
    assert claim.id == real
    assert await make.members(make.keys.pending) == []
    assert await make.conn.command("EXISTS", make.keys.job(ghost)) == 0
    assert (await jobs.counts()).dropped == 1


GARBAGE: list[str | bytes] = [
    "x", "", "JOB", "JOB0KHTOWnGLu-", "JOB0KHTOWnGLuA:lock", "job0KHTOWnGLuA", "JOBAzL8n0Y58m8", "JOBzzzzzzzzzzz",
    "JOB0KHTOWnGLu\n", "{other}:job:x", b"\xff\x00", "JOB٠KHTOWnGLu", "JOB0KHTOWnGLuAA", "JOBA-000000000",
]  # fmt: skip
HIGHEST = ["JOBA0zzzzzzzzz", "JOBAzL8n0Y58m6", "JOBAzL8n0Y58m7"]  # valid ids at the end of the range


async def test_claim_drops_malformed_ids_in_pending(jobs: emq.Queue, make: Maker) -> None:
    for id in (*GARBAGE, *HIGHEST):
        row = f"{make.keys.base}job:".encode() + (id.encode() if isinstance(id, str) else id)
        await make.conn.command("HSET", row, "attempts", "0", "payload", "x")
        await make.conn.command("ZADD", make.keys.pending, 0, id)
    real = await make.waiting()

    claims = await jobs.claim_batch(100)

    assert [claim.id for claim in claims] == [real, *HIGHEST]
    assert await jobs.pending_size() == 0
    assert (await jobs.counts()).dropped == len(GARBAGE)


@pytest.mark.parametrize(
    "row",
    [
        ("SET", "a string"),
        ("HSET", "lock", "1"),
        ("HSET", "attempts", "0"),
        ("HSET", "attempts", "x", "payload", "x"),
        ("HSET", "attempts", "1" * 16, "payload", "x"),
        ("HSET", "payload", "x"),
    ],
    ids=str,
)
async def test_claim_drops_a_corrupt_row_and_returns_the_other_jobs(
    jobs: emq.Queue, make: Maker, row: tuple[str, ...]
) -> None:
    one, broken, three = ids(3)
    await jobs.enqueue_many([(one, b"x"), (three, b"x")])
    await make.conn.command(row[0], make.keys.job(broken), *row[1:])
    await make.conn.command("ZADD", make.keys.pending, 0, broken)

    claims = await jobs.claim_batch(2)

    assert [claim.id for claim in claims] == [one, three]
    assert (await jobs.counts()).dropped == 1


async def test_claim_finds_a_job_behind_thousands_of_ids_without_rows(jobs: emq.Queue, make: Maker) -> None:
    # More than one script call examines.
    ghosts = ids(2_500)
    await make.conn.command("ZADD", make.keys.pending, *(word for id in ghosts for word in ("0", id)))
    real = await make.waiting()

    assert (await jobs.claim() or make).id == real  # type: ignore[union-attr]
    assert (await jobs.counts()).dropped == 2_500

    await make.conn.command("ZADD", make.keys.pending, *(word for id in ghosts for word in ("0", id)))
    real = await make.waiting()
    assert [claim.id for claim in await jobs.claim_batch(3)] == [real]
