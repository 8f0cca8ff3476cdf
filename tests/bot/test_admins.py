"""Group admins are fetched from Telegram only when needed, with a timeout, and cached for a minute."""

from __future__ import annotations

import asyncio

import pytest
from telegram.error import NetworkError, TimedOut

from codemojex.bot import admins as admins_
from codemojex.bot.admins import Admins, groups_needing_admins
from tests.support.intake import ADA, BO, FRUIT, NEAR
from tests.support.system_clock import advance_event_loop
from tests.support.timers import PATIENT_S
from tests.support.waiting import until


def test_only_admin_commands_in_groups_need_an_admin_lookup(offline_harness):
    updates = [
        offline_harness.message(ADA, "/giveup", FRUIT),
        offline_harness.message(ADA, "/Settings@codemojex_bot mode pegs", FRUIT - 1),
        offline_harness.callback(ADA, "/settings mode pegs", FRUIT - 2),
        offline_harness.message(ADA, "/giveup"),
        offline_harness.message(ADA, "/new", FRUIT - 3),
        offline_harness.message(ADA, NEAR, FRUIT - 4),
        offline_harness.callback(ADA, "g:1:1:-", FRUIT - 5),
        offline_harness.message(BO, "/giveup", FRUIT),
        offline_harness.message(ADA, "/settings", FRUIT - 6, sender_chat={"id": FRUIT - 6}),
    ]
    assert groups_needing_admins(updates) == [FRUIT, FRUIT - 1, FRUIT - 2]


class CountingBot:
    """A fake bot that counts admin lookups and passes each to ``answer``."""

    def __init__(self, answer) -> None:
        self.calls = 0
        self._answer = answer

    async def get_chat_administrators(self, chat_id, **_):
        self.calls += 1
        return await self._answer(chat_id)


async def _no_admins(_):
    return ()


async def _no_restricted_groups(_):
    return ()


async def test_new_looks_up_admins_only_in_restricted_groups(offline_harness):
    async def restricted_groups(groups):
        return {FRUIT} & set(groups)

    bot = CountingBot(_no_admins)
    admins = Admins(bot, restricted_groups)  # type: ignore[arg-type]

    known = await admins.of([offline_harness.message(ADA, "/new", FRUIT - n) for n in range(3)])

    assert known == {FRUIT: frozenset()}
    assert bot.calls == 1


async def test_admins_are_cached_for_a_minute(offline_harness):
    now = [0.0]
    bot = CountingBot(_no_admins)
    admins = Admins(bot, _no_restricted_groups, clock=lambda: now[0])  # type: ignore[arg-type]
    batch = [offline_harness.message(ADA, "/giveup", FRUIT)]

    for now[0] in (0.0, 30.0, 59.0, 61.0):
        assert await admins.of(batch) == {FRUIT: frozenset()}

    assert bot.calls == 2


async def test_admin_lookups_are_concurrent_and_a_timeout_affects_only_the_slow_one(
    offline_harness, monkeypatch
):
    monkeypatch.setattr(admins_, "_TIMEOUT_S", PATIENT_S)
    asked, answered, all_asked = set(), set(), asyncio.Event()

    async def slow(chat_id):
        asked.add(chat_id)
        if len(asked) == 20:
            all_asked.set()
        await (asyncio.Event() if chat_id == FRUIT else all_asked).wait()
        answered.add(chat_id)
        return ()

    admins = Admins(CountingBot(slow), _no_restricted_groups)  # type: ignore[arg-type]
    batch = [offline_harness.message(ADA, "/giveup", FRUIT - n) for n in range(20)]

    lookup = asyncio.create_task(admins.of(batch))
    await until(lambda: len(answered) == 19)
    advance_event_loop(PATIENT_S)

    assert set(await lookup) == {FRUIT - n for n in range(1, 20)}


@pytest.mark.parametrize("error", [TimedOut(), NetworkError("away")], ids=str)
async def test_failed_admin_lookup_returns_no_admins_and_is_not_cached(offline_harness, error):
    async def fails(_):
        raise error

    bot = CountingBot(fails)
    admins = Admins(bot, _no_restricted_groups)  # type: ignore[arg-type]
    batch = [offline_harness.message(ADA, "/giveup", FRUIT)]

    assert [await admins.of(batch) for _ in range(2)] == [{}, {}]
    assert bot.calls == 2
