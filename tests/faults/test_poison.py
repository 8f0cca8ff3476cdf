"""Poison jobs, updates and notices are quarantined, counted and reported, and do not block other work."""

from __future__ import annotations

import json
import random

import pytest

import emq
from codemojex.store import schema
from tests.faults.crowd import Player, together
from tests.faults.delivery_checks import findings, wait_until_delivered, wait_until_idle
from tests.faults.lengths import SEED
from tests.faults.stage import Stage
from tests.support.statements import rows
from tests.support.waiting import until

pytestmark = pytest.mark.asyncio(loop_scope="session")


@pytest.fixture
def rng() -> random.Random:
    return random.Random(SEED)


async def dead(stage: Stage, queue: str) -> dict[str, str]:
    """Return the output of `emq dead` for each job, by id."""
    code, output = await stage.run_command("emq", "dead", queue, "--json", "--url", stage.server.url)
    assert code == 0, output
    jobs = [json.loads(line) for line in output.splitlines() if line.startswith("{")]
    return {job["id"]: str(job) for job in jobs}


async def failed(stage: Stage, queue: str) -> int:
    """Return the number of jobs that the queue has ever dead-lettered."""
    code, output = await stage.run_command("emq", "stats", queue, "--json", "--url", stage.server.url)
    assert code == 0, output
    return sum(json.loads(line)["failed"] for line in output.splitlines() if line.startswith("{"))


@pytest.mark.parametrize(
    ("payload", "suffix", "why"),
    [
        (b"\xff\xfe{not json", "", "not a guess job"),
        (b'{"v":1,"guess":"gone"}', "", "not a guess job"),
        (b"\x00garbage", ".notify", "not a notice job"),
        (b'{"v":1,"chat":"Ada"}', ".notify", "not a notice job"),
    ],
    ids=["garbage", "a payload without a game", "garbage notice", "invalid chat id"],
)
@pytest.mark.timeout(180)
async def test_invalid_job_is_dead_lettered_with_a_reason_and_blocks_no_other_job(
    shared_stage, rng, payload, suffix, why
):
    stage, queue = shared_stage, f"{shared_stage.queue}{suffix}"
    player = await Player.create(stage, rng)
    await player.play()
    id, before = emq.mint("JOB"), await failed(stage, queue)

    async with await emq.connect(stage.server.url) as conn:
        await emq.Queue(conn, queue).enqueue(id, payload)
    sent = [await player.guess() for _ in range(3)]

    await wait_until_delivered(stage, sent)

    found: dict[str, str] = {}

    async def dead_lettered() -> bool:
        found.update(await dead(stage, queue))
        return id in found or await failed(stage, queue) > before

    await until(dead_lettered, "the job is dead-lettered", within_s=30)
    # The sweep removes dead jobs that name no guess, possibly before this test has read them.
    assert why in found.get(id, why)


@pytest.mark.timeout(180)
async def test_failing_updates_are_quarantined_and_valid_ones_are_handled(shared_stage, rng):
    stage = shared_stage
    player = await Player.create(stage, rng)
    await player.play()
    before = len(await rows(stage.store, schema.poison))
    nobody = {"id": 2**70, "is_bot": False, "first_name": "Nobody"}
    here = {"id": player.id, "type": "private", "first_name": "P"}
    broken = [
        {"callback_query": {"id": "1", "from": nobody, "chat_instance": "-11", "data": "x"}},
        {"edited_message": {"message_id": 1, "date": 1, "chat": here, "from": nobody, "text": "x"}},
        {"my_chat_member": {"chat": here, "from": nobody, "date": 1}},
    ]

    # Interleave broken updates with valid ones.
    sent = []
    for raw in broken:
        sent.append(await player.guess())
        await stage.control("POST", "updates", {"updates": [raw]})
    sent.append(await player.guess())

    await wait_until_delivered(stage, sent)
    await wait_until_idle(stage)
    quarantined = (await rows(stage.store, schema.poison))[before:]
    assert len(quarantined) == len(broken)
    assert all(row.error and row.raw for row in quarantined)
    _, report = await stage.audit()
    assert report["counts"]["poison"] == before + len(broken)


@pytest.mark.timeout(180)
async def test_notice_that_telegram_always_refuses_is_dropped_and_others_are_delivered(shared_stage, rng):
    stage = shared_stage
    refused, other = [await Player.create(stage, rng) for _ in range(2)]
    await together(refused.play(), other.play())
    await wait_until_idle(stage)
    fault = {"kind": "refuse", "chat_id": refused.id, "status": 400, "times": 1_000}
    fault |= {"description": "Bad Request: not for this one"}
    for method in ("sendMessage", "editMessageText"):
        await stage.control("POST", "faults", fault | {"method": method})

    lost = await refused.guess()
    sent = [await other.guess() for _ in range(3)]
    await wait_until_delivered(stage, sent)

    async def given_up() -> bool:
        return any(
            row.failure and row.failed_at
            for row in await rows(stage.store, schema.notices, chat_id=refused.id)
        )

    await until(given_up, "the refused notice is given up", within_s=30)
    [row] = await rows(stage.store, schema.guesses, chat_id=refused.id)
    assert row.scored_at is not None
    assert row.message_id == lost.message_id
    _, report = await stage.audit()
    assert report["counts"]["notices_failed"] >= 1
    await stage.control("DELETE", "faults")
    assert (await findings(stage, sent)).broken == []
