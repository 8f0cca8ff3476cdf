"""A link's sender gets one message a day, whatever the size of the crowd and wherever a process dies."""

from __future__ import annotations

import asyncio
from datetime import timedelta

import pytest

import emq
from codemojex.play.actions import friends, settings
from codemojex.play.context import Context
from codemojex.play.friends import friendships
from codemojex.play.friends.friendships import MAX_FRIENDS
from codemojex.play.lifecycle import friend_reports
from codemojex.play.outbox.outbox import MAX_PENDING_BULK
from codemojex.play.people import access
from tests.outbound.harness import OPTIONS, Harness, send_and_die
from tests.play.actions.front_end import Dispatched, app_actor, new_runner
from tests.play.makers import T0

pytestmark = pytest.mark.slow

FIRST_VISITOR_ID = 1_000_000
LATER = T0 + timedelta(minutes=10)  # when a new friend without a result is reported


class Crash(Exception):
    pass


class SharedLink:
    """Ada's link, with the real actions and the sweep's step."""

    def __init__(self, harness: Harness):
        self.harness, self.visitor_count = harness, 0
        self.runner = new_runner(harness.store, Dispatched())

    async def share(self):
        self.ada = await self.harness.person()
        self.token = await self.runner.run(app_actor(self.ada.id), friends.link_token)
        return self

    async def is_accepted_by(self, count):
        def accept(session):
            for id in range(self.visitor_count, self.visitor_count + count):
                with Context(session, app_actor(FIRST_VISITOR_ID + id)) as ctx:
                    ctx.register()
                    friends.accept_link(ctx, self.token)

        await self.runner.transact(accept, await self.runner.load_gate())
        self.visitor_count += count

    async def sweep(self, *, crashes=False):
        def report(tx):
            refs = friend_reports.report(tx, emq.mint, LATER, "UTC", MAX_PENDING_BULK)
            if crashes:
                raise Crash
            return refs

        return await self.harness.store.transact(report)

    async def messages(self, *refs):
        async with self.harness.running():
            self.harness.clock.advance(OPTIONS.claim_timeout_s)
            await self.harness.wait_settled(*refs)
        return self.harness.sent_to(self.ada.id)


@pytest.fixture
async def link(harness):
    link = await SharedLink(harness).share()
    yield link
    await link.runner.close()


@pytest.mark.timeout(900)  # the crowd takes 30 s on PostgreSQL, and ten times that on a saturated machine
@pytest.mark.parametrize("crowd", [2, 4 * MAX_FRIENDS, pytest.param(10_000, marks=pytest.mark.thorough)])
@pytest.mark.parametrize("crash", ["sweep", "sender"])
async def test_the_sender_gets_exactly_one_message_across_a_crash(harness, link, crowd, crash):
    await link.is_accepted_by(1)
    if crash == "sweep":
        with pytest.raises(Crash):
            await link.sweep(crashes=True)
    refs = [ref for each in await asyncio.gather(link.sweep(), link.sweep()) for ref in each]
    if crash == "sender":
        await send_and_die(harness, link.ada.id)

    while link.visitor_count < crowd:
        await link.is_accepted_by(min(link.visitor_count, 500, crowd - link.visitor_count))
        refs += await link.sweep()

    assert len(await link.messages(*refs)) == 1
    assert len(refs) <= 6  # a full list causes no more edits
    assert not await harness.store.read(lambda tx: friend_reports.any_due(tx, LATER))
    assert len(await harness.store.read(lambda tx: friendships.friends_of(tx, link.ada.id))) == min(
        crowd, MAX_FRIENDS
    )


@pytest.mark.parametrize("change", ["opts out", "removes the friend", "is banned"])
async def test_a_pending_message_is_withdrawn_if_it_is_no_longer_wanted(harness, link, change):
    await link.is_accepted_by(1)
    [ref] = await link.sweep()

    ada_id, now = link.ada.id, harness.clock.now()
    if change == "opts out":
        await link.runner.run(app_actor(ada_id), settings.change, "friends", "off")
    elif change == "removes the friend":
        await harness.store.transact(lambda tx: friendships.remove(tx, ada_id, FIRST_VISITOR_ID, now))
    else:
        await harness.store.transact(lambda tx: access.ban(tx, ada_id, "mark", now))

    assert await link.messages(ref) == []


async def test_the_message_is_not_merged_with_another_that_its_edit_would_erase(harness, link):
    await link.is_accepted_by(1)
    refs = [await harness.write_text(link.ada.id, "hello"), *await link.sweep()]

    first_text, _ = await link.messages(*refs)

    assert first_text == "hello"
