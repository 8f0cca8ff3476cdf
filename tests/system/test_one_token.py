"""Several bots with one token: together they keep Telegram's limits, which belong to the token."""

from __future__ import annotations

import asyncio

from tests.system.deployment import Deployment, until

PEOPLE = 20
BOTS = 4


async def test_four_bots_are_never_told_to_wait(
    starts_processes, short_folder, own_postgres_url, valkey_url, queue
):
    # given: a Telegram that answers 429 beyond its limits; one bot polls, the others stand by and send as well
    names = {"GUESS_QUEUE": queue, "NOTIFY_QUEUE": f"{queue}.notify", "ACTS_PER_SECOND": "0"}
    deployment = Deployment(short_folder, own_postgres_url, valkey_url, names)
    try:
        await deployment.start_telegram("--budgets")
        people = [await deployment.person(f"P{n}") for n in range(PEOPLE)]
        for _ in range(BOTS):
            deployment.start("bot")

        # when: each asks three times, and two of them in a group as well
        members = {"title": "Fruit", "members": [each.id for each in people[:2]]}
        group = (await deployment.control("POST", "groups", members))["id"]
        for n in range(3):
            await asyncio.gather(*(each.send("/ping") for each in people))
            for each in people[:2]:
                told = {"text": f"/ping@codemojex_bot{' ' * n}", "chat": group}
                await deployment.control("POST", f"people/{each.id}/send", told)

        async def all_told() -> bool:
            if await deployment.pending() or not all([await each.inbox() for each in people]):
                return False
            return (await deployment.audit()).counts["notices_waiting"] == 0

        await until(all_told, "everybody has their answers")

        requests = await deployment.control("GET", "requests?method=sendMessage")
        assert [each for each in requests if each["status"] == 429] == []
        assert len(requests) > PEOPLE
    finally:
        await deployment.close()
