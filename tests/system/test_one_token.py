"""Several bots with one token share Telegram's rate limits, which apply per token."""

from __future__ import annotations

import asyncio

from tests.support.waiting import until
from tests.system.deployment import Deployment

PEOPLE = 20
BOTS = 4


async def test_four_bots_with_one_token_never_get_a_429(short_folder, own_postgres_url, valkey_url, queue):
    # This Telegram answers 429 beyond its limits. One bot polls; the others are on standby but also send.
    names = {"GUESS_QUEUE": queue, "NOTIFY_QUEUE": f"{queue}.notify", "ACTS_PER_SECOND": "0"}
    deployment = Deployment(short_folder, own_postgres_url, valkey_url, names)
    try:
        await deployment.start_telegram("--budgets")
        people = [await deployment.person(f"P{n}") for n in range(PEOPLE)]
        for _ in range(BOTS):
            deployment.start("bot")

        # Each player sends /ping three times, and two of them also do so in a group.
        members = {"title": "Fruit", "members": [each.id for each in people[:2]]}
        group = (await deployment.control("POST", "groups", members))["id"]
        for n in range(3):
            await asyncio.gather(*(each.send("/ping") for each in people))
            for each in people[:2]:
                body = {"text": f"/ping@codemojex_bot{' ' * n}", "chat": group}
                await deployment.control("POST", f"people/{each.id}/send", body)

        async def all_delivered() -> bool:
            if await deployment.pending() or not all([await each.inbox() for each in people]):
                return False
            return (await deployment.audit()).counts["notices_waiting"] == 0

        await until(all_delivered, "all replies are delivered")

        requests = await deployment.control("GET", "requests?method=sendMessage")
        assert [each for each in requests if each["status"] == 429] == []
        assert len(requests) > PEOPLE
    finally:
        await deployment.close()
