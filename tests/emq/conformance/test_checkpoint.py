"""A checkpoint stores data and extends the lease atomically. Only the lease holder can write it."""

from __future__ import annotations

from unittest.mock import patch

import pytest

import emq
from emq.queue.leases import Checkpoint
from emq.scripts import script
from tests.emq.conformance.steps import TABLE
from tests.emq.core.makers import Maker


@pytest.mark.parametrize(("state", "error"), TABLE)
async def test_checkpoint_requires_the_current_lease(
    jobs: emq.Queue, make: Maker, state: str, error: type[emq.EmqError] | None
) -> None:
    claim: emq.Claim = await getattr(make, state)()
    old_deadline, before = await make.score(make.keys.active, claim.id), await make.server_ms()

    if error is None:
        await jobs.checkpoint(claim.id, claim.token, b"\x00 half", 600_000)
        assert await jobs.restore(claim.id) == b"\x00 half"
        assert before + 600_000 <= (await make.score(make.keys.active, claim.id) or 0)
    else:
        with pytest.raises(error, match=claim.id):
            await jobs.checkpoint(claim.id, claim.token, "half", 600_000)
        assert await jobs.restore(claim.id) is None
        assert await make.score(make.keys.active, claim.id) == old_deadline


async def test_checkpoint_survives_death_and_requeue_and_is_deleted_on_completion(
    jobs: emq.Queue, make: Maker
) -> None:
    claim = await make.active()
    await jobs.checkpoint(claim.id, claim.token, "page 3", 60_000)
    await jobs.retry(claim.id, claim.token, max_attempts=1)

    await make.conn.run(
        script("dead_requeue"), (make.keys.dead, make.keys.job(claim.id), make.keys.base), (claim.id,)
    )
    again = await jobs.claim()

    assert again == emq.Claim(claim.id, claim.payload, 2, uncounted=1)
    assert await jobs.restore(claim.id) == b"page 3"
    await jobs.complete(claim.id, 2)
    assert await jobs.restore(claim.id) is None


@pytest.mark.parametrize("lease", ["0", "1e3", "-1", ""])
async def test_checkpoint_script_rejects_a_malformed_lease(make: Maker, lease: str) -> None:
    claim = await make.active()
    keys = (make.keys.active, make.keys.base)
    with pytest.raises(emq.ServerRefused) as refused:
        await make.conn.run(script("checkpoint"), keys, (lease, 0, claim.id, "1", "half"))

    assert refused.value.code == "EMQARG"
    assert await make.field(claim.id, "checkpoint") is None


async def test_checkpoints_share_script_calls_and_each_gets_its_own_verdict(
    make: Maker, jobs: emq.Queue
) -> None:
    first, large, stale, last = [await make.active() for _ in range(4)]
    checkpoints = [
        Checkpoint.of(first.id, first.token, "first"),
        Checkpoint.of(large.id, large.token, "x" * 200_000),
        Checkpoint.of(stale.id, stale.token + 1, "stale"),
        *[Checkpoint.of(emq.mint("JOB"), 1, "gone")] * 99,
        Checkpoint.of(last.id, last.token, "last"),
    ]

    with patch.object(jobs.conn, "flush", wraps=jobs.conn.flush) as flush:
        replies = await jobs._store_checkpoints(checkpoints, 60_000, marks=True)

    assert [(len(args) - 2) // 3 for _, args in flush.call_args.args[1]] == [1, 1, 100, 1]
    assert [getattr(reply, "code", reply) for reply in replies] == [1, 1, "EMQSTALE", *[0] * 99, 1]
    assert [await jobs.restore(claim.id) for claim in (first, stale, last)] == [b"first", None, b"last"]
    assert [await make.field(claim.id, "started") for claim in (stale, last)] == [None, b"1"]
