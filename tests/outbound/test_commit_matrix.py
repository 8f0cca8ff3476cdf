"""Every kind of message arrives exactly once, whichever commit of its sending fails or loses its reply."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, replace
from functools import cache

import pytest
from sqlalchemy import update

import emq
from codemojex.outbound import pictures
from codemojex.outbound.notifier import Notifier
from codemojex.play.outbox import cards
from codemojex.play.rooms import preferences
from codemojex.store import schema
from tests.commits import SUCCEEDS, FaultyCommits
from tests.outbound.desk import OPTIONS, Desk
from tests.outbound.matches import EDIT, SEND, Match, group_match, solo_match
from tests.outbound.test_pictures import CARD
from tests.play.makers import NEAR, rows

# Scripts for `FaultyCommits`. In the last, the recovery from one fault succeeds and the retry meets the next.
FAULTS = ("F", "L", "FFF", "LLL", "LF.L.L")
# Timing must not change the steps: the notifier does not poll, and no backoff is long enough to let a board move.
BACKOFF_S, BOARD_LAG_S, NEVER_S = 60.0, 1e7, 1e9
STEADY = replace(
    OPTIONS, refill_s=NEVER_S, budgets=replace(OPTIONS.budgets, board_lag_s=BOARD_LAG_S, board_move_s=NEVER_S)
)
DRAW_ONCE = cache(pictures.draw)


@dataclass(frozen=True)
class Case:
    """A chat with pending messages, and the calls that Telegram must accept for it, in any order."""

    chat_id: int
    calls: list[str]


Scenario = Callable[[Desk], Awaitable[Case]]


async def notices(desk: Desk) -> Case:
    ada = await desk.person()
    await desk.tell(ada.id, "first", markup={"inline_keyboard": [[{"text": "Go", "callback_data": "go"}]]})
    await desk.tell_all([(ada.id, "second"), (ada.id, "merged with the second")])
    return Case(ada.id, [SEND, SEND])


async def reminder(desk: Desk) -> Case:
    """A reminder has only one attempt."""
    ada = await desk.person()
    await desk.write(ada.id, "reminder", {"now": 0, "ends_at": 3_600, "streak": 3, "last": False})
    return Case(ada.id, [SEND])


async def picture(desk: Desk) -> Case:
    pytest.importorskip("PIL")
    ada = await desk.person()
    await desk.write(ada.id, "picture", {"text": "Cracked", "card": CARD})
    return Case(ada.id, ["sendPhoto"])


async def document(desk: Desk) -> Case:
    ada = await desk.person()
    await desk.write(ada.id, "document", {"name": "codemojex.json", "content": "{}"})
    return Case(ada.id, ["sendDocument"])


async def notice_after_a_flood_wait(desk: Desk) -> Case:
    ada = await desk.person()
    await desk.tell(ada.id, "hello")
    desk.tg.fail_next(SEND, ada.id, 429, retry_after=1)
    return Case(ada.id, [SEND])


async def notice_after_a_dropped_request(desk: Desk) -> Case:
    """The request uses up the first attempt, so the second must not be wasted."""
    ada = await desk.person()
    await desk.tell(ada.id, "hello")
    desk.tg.drop_next(SEND, ada.id)
    return Case(ada.id, [SEND])


async def notice_with_a_lost_telegram_reply(desk: Desk) -> Case:
    """This is the only reason to repeat a message."""
    ada = await desk.person()
    await desk.tell(ada.id, "hello")
    desk.tg.lose_answer(SEND, ada.id, times=2)
    return Case(ada.id, [SEND, SEND])


async def edited_card(desk: Desk) -> Case:
    ada = await desk.person()
    match = await shown(desk, await solo_match(desk, ada))
    await match.submit(NEAR, ada)
    return Case(ada.id, [EDIT])


async def moved_card(desk: Desk) -> Case:
    match = await shown(desk, await solo_match(desk, await desk.person()))
    await match.repost()
    return Case(match.chat_id, ["deleteMessage", SEND])


async def pinned_board(desk: Desk) -> Case:
    group, match = await group_match(desk, [await desk.person()])
    group.promote_bot()
    sees_all = update(schema.chats).where(schema.chats.c.id == group.id).values(sees_all=True)
    await desk.store.transact(lambda tx: tx.execute(sees_all))
    await match.refresh()
    return Case(group.id, [SEND, "pinChatMessage"])


async def board_edit_that_deletes_the_guess(desk: Desk) -> Case:
    ada = await desk.person()
    group, match = await group_match(desk, [ada])
    group.promote_bot()
    await desk.store.transact(lambda tx: preferences.choose(tx, group.id, preferences.SHARED["clean"], "on"))
    await shown(desk, match)
    await match.guess(NEAR, ada, message_id=(await ada.say(group, NEAR)).message_id)
    return Case(group.id, [EDIT, "deleteMessages"])


async def reply_and_later_board_edit(desk: Desk) -> Case:
    """The board is out of sight and too new to move, so the housekeeper requests an edit later."""
    ada = await desk.person()
    group, match = await group_match(desk, [ada])
    await shown(desk, match)
    await match.guess(NEAR, ada, message_id=1_000)
    return Case(group.id, [SEND, EDIT])


async def later_board_move(desk: Desk) -> Case:
    """A quiet group's board is edited, moved later, and the old message is shrunk and then deleted."""
    ada = await desk.person()
    group, match = await group_match(desk, [ada])
    await desk.store.transact(lambda tx: preferences.choose(tx, group.id, preferences.SHARED["quiet"], "on"))
    await shown(desk, match)
    await match.guess(NEAR, ada, message_id=1_000)
    return Case(group.id, [EDIT, SEND, EDIT, "deleteMessages"])


async def shown(desk: Desk, match: Match) -> Match:
    """Send a game's card for the first time, and wait out its cooldown."""
    ref = await desk.store.transact(lambda tx: cards.refresh(tx, emq.mint, desk.clock.now(), match.card_id))
    assert ref is not None
    async with desk.running():
        await desk.settled(ref)
    desk.clock.advance(OPTIONS.budgets.board_rest_s)
    return match


SCENARIOS = (
    notices,
    reminder,
    picture,
    document,
    notice_after_a_flood_wait,
    notice_after_a_dropped_request,
    notice_with_a_lost_telegram_reply,
    edited_card,
    moved_card,
    pinned_board,
    board_edit_that_deletes_the_guess,
    reply_and_later_board_edit,
    later_board_move,
)


@pytest.mark.parametrize("scenario", SCENARIOS)
async def test_a_message_arrives_once_whichever_commit_fails_or_loses_its_reply(
    desk: Desk, scenario: Scenario, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(pictures, "draw", DRAW_ONCE)
    transactions = await send_and_check(desk, scenario, script="")
    assert transactions >= 2  # a claim and its outcome

    for healthy in range(transactions):
        for fault in FAULTS:
            assert await send_and_check(desk, scenario, SUCCEEDS * healthy + fault) > healthy


async def send_and_check(desk: Desk, scenario: Scenario, script: str) -> int:
    """Send a scenario's messages with commits that follow ``script``, and return the number of transactions."""
    case = await scenario(desk)
    earlier = len(desk.tg.requests)

    with FaultyCommits(desk.store, script) as commits:
        async with desk.running(STEADY) as notifier:
            notifier.wake([case.chat_id])
            await run_until_idle(desk, notifier, commits)

    requests = [each for each in desk.tg.requests[earlier:] if each.chat_id == case.chat_id]
    accepted = [each.method for each in requests if (each.reply or {}).get("ok")]
    assert sorted(accepted) == sorted(case.calls), script
    assert all(row.sent_at for row in await rows(desk.looking, schema.notices, chat_id=case.chat_id)), script
    return commits.begun


async def run_until_idle(desk: Desk, notifier: Notifier, commits: FaultyCommits) -> None:
    """Let time pass whenever the notifier waits for it, until it has nothing left to do, now or later."""
    async with asyncio.timeout(60):
        while notifier.waiting() or notifier._housekeeper._tasks:
            await asyncio.sleep(0.001)
            if not commits.running and (commits.failing or not notifier.in_flight()):
                desk.clock.advance(BACKOFF_S if notifier.waiting() else BOARD_LAG_S)
