"""During a server outage, memory stays bounded, players are informed, and the backlog later drains in order."""

from __future__ import annotations

import asyncio
import random
import time
from pathlib import Path

import pytest
from sqlalchemy import func, select

from codemojex.store import schema
from codemojex.texts import texts_in
from tests.faults.crowd import Player, together
from tests.faults.delivery_checks import findings, wait_until_delivered
from tests.faults.harms import busy
from tests.faults.lengths import LONG, SEED
from tests.faults.stage import Stage
from tests.support.requirements import needs_proc
from tests.support.waiting import until

pytestmark = pytest.mark.asyncio(loop_scope="session")

OUTAGE_S = 60.0 if LONG else 6.0
PEOPLE, GUESSES_PER_PLAYER = 6, 25
GROWTH_BYTES = 32 << 20
REASSURANCES = {texts_in("en").notice("safe", {"guesses": count}) for count in (1, 2)}


async def crowd(stage: Stage) -> list[Player]:
    rng = random.Random(SEED)
    players = [await Player.create(stage, rng) for _ in range(PEOPLE)]
    await together(*(player.play() for player in players))
    return players


def memory(stage: Stage) -> int:
    """Return the bot's resident memory in bytes."""
    status = Path(f"/proc/{stage.bot.now.pid}/status").read_text()
    [proxy] = [proxy for proxy in status.splitlines() if proxy.startswith("VmRSS")]
    return int(proxy.split()[1]) * 1024


async def admitted(stage: Stage) -> int:
    query = select(func.count()).select_from(schema.guesses)
    return int(await stage.store.read(lambda tx: _scalar(tx, query)))


def _scalar(tx, query):
    return tx.execute(query).scalar_one()


async def received_texts(player: Player) -> list[str]:
    events = await player.stage.control("GET", f"people/{player.id}/inbox")
    return [event["text"] for event in events if event["kind"] in ("message", "edited") and event["text"]]


@pytest.mark.timeout(400)
@needs_proc
async def test_guesses_survive_a_queue_outage_with_a_delay_notice_and_are_scored_in_order(stage):
    # Keep one worker, because two could score a player's guesses out of order.
    await asyncio.to_thread(stage.actors["worker2"].now.stop)
    players = await crowd(stage)
    before, began = memory(stage), time.monotonic()
    proxy = stage.bot.proxies.queue
    await asyncio.to_thread(stage.server.kill)
    connections_before = proxy.counts.connections

    rounds = [await together(*(player.guess() for player in players)) for _ in range(GUESSES_PER_PLAYER)]
    sent = [guess for each in rounds for guess in each]

    async def all_admitted() -> bool:
        return await admitted(stage) == len(sent)

    await until(all_admitted, "every guess is admitted without a queue", within_s=60)
    await asyncio.sleep(max(0.0, OUTAGE_S - (time.monotonic() - began)))

    # Each player is reassured, memory stays bounded, and reconnects back off.
    async def all_know() -> bool:
        received = await together(*(received_texts(player) for player in players))
        return all(REASSURANCES.intersection(texts) for texts in received)

    await until(all_know, "every player knows that the guesses are safe", within_s=30)
    seconds = time.monotonic() - began
    assert proxy.counts.connections - connections_before < 20 * seconds
    assert memory(stage) - before < GROWTH_BYTES

    commands_before = proxy.counts.commands
    await asyncio.to_thread(stage.server.start)
    await wait_until_delivered(stage, sent, 90)

    # The backlog drains in order, without a flood of commands.
    assert proxy.counts.commands - commands_before < 12 * len(sent)
    found = await findings(stage, sent)
    assert found.broken == []
    for player in players:
        received = await received_texts(player)
        assert sum(text in REASSURANCES for text in received) == 1
        transcript = "\n".join(received)
        mine = [guess.symbols for guess in sent if guess.chat_id == player.id]
        positions = [transcript.index(symbols) for symbols in mine]
        assert positions == sorted(positions)
    code, report = await stage.audit()
    assert (code, report["violations"]) == (0, [])


@pytest.mark.timeout(400)
async def test_database_outage_leaves_updates_at_telegram_and_pauses_polling(stage):
    players = await crowd(stage)
    bot = stage.bot.proxies

    async def polls() -> int:
        return len(await stage.control("GET", "requests?method=getUpdates"))

    async def send() -> list:
        return await together(*(player.guess() for player in players for _ in range(3)))

    if bot.database is not None:
        await bot.database.stop()
        sent = await send()
        await asyncio.sleep(1)
        polls_before = await polls()
        await asyncio.sleep(OUTAGE_S / 2)
        waiting, more = (await stage.control("GET", "health"))["pending"], await polls() - polls_before
        await bot.database.start()
    else:
        with busy(stage.database_url, 5.0):
            sent = await send()
            await asyncio.sleep(1)
            polls_before = await polls()
            await asyncio.sleep(OUTAGE_S / 2)
            waiting, more = (await stage.control("GET", "health"))["pending"], await polls() - polls_before

    assert waiting >= len(sent)
    assert more <= 2
    await wait_until_delivered(stage, sent, 90)
    found = await findings(stage, sent)
    assert found.broken == []
    code, report = await stage.audit()
    assert (code, report["violations"]) == (0, [])
