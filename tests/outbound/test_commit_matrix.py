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
from codemojex.play.people import preferences
from codemojex.store import schema
from tests.outbound.harness import CARD, OPTIONS, Harness
from tests.outbound.matches import EDIT, SEND, Match, group_match, solo_match
from tests.play.makers import NEAR
from tests.support.commits import SUCCEEDS, FaultyCommits
from tests.support.statements import rows

pytestmark = pytest.mark.slow

# Scripts for `FaultyCommits`. In the last, the recovery from one fault succeeds and the retry meets the next.
FAULTS = ("F", "L", "FFF", "LLL", "LF.L.L")
# Timing must not change the steps: the notifier does not poll, and no backoff is long enough to let a board move.
BACKOFF_S, BOARD_LAG_S, NEVER_S = 60.0, 1e7, 1e9
STEADY = replace(
    OPTIONS,
    poll_interval_s=NEVER_S,
    budgets=replace(OPTIONS.budgets, board_lag_s=BOARD_LAG_S, board_move_s=NEVER_S),
)
DRAW_ONCE = cache(pictures.draw)


@dataclass(frozen=True)
class Case:
    """A chat with pending messages, and the calls that Telegram must accept for it, in any order."""

    chat_id: int
    calls: list[str]


Scenario = Callable[[Harness], Awaitable[Case]]


async def notices(harness: Harness) -> Case:
    ada = await harness.person()
    await harness.write_text(
        ada.id, "first", markup={"inline_keyboard": [[{"text": "Go", "callback_data": "go"}]]}
    )
    await harness.write_texts([(ada.id, "second"), (ada.id, "merged with the second")])
    return Case(ada.id, [SEND, SEND])


async def reminder(harness: Harness) -> Case:
    """A reminder has only one attempt."""
    ada = await harness.person()
    await harness.write(ada.id, "reminder", {"now": 0, "ends_at": 3_600, "streak": 3, "last": False})
    return Case(ada.id, [SEND])


async def picture(harness: Harness) -> Case:
    pytest.importorskip("PIL")
    ada = await harness.person()
    await harness.write(ada.id, "picture", {"text": "Cracked", "card": CARD})
    return Case(ada.id, ["sendPhoto"])


async def document(harness: Harness) -> Case:
    ada = await harness.person()
    await harness.write(ada.id, "document", {"name": "codemojex.json", "content": "{}"})
    return Case(ada.id, ["sendDocument"])


async def notice_after_a_flood_wait(harness: Harness) -> Case:
    ada = await harness.person()
    await harness.write_text(ada.id, "hello")
    harness.tg.fail_next(SEND, ada.id, 429, retry_after=1)
    return Case(ada.id, [SEND])


async def notice_after_a_dropped_request(harness: Harness) -> Case:
    """The request uses up the first attempt, so the second must not be wasted."""
    ada = await harness.person()
    await harness.write_text(ada.id, "hello")
    harness.tg.drop_next(SEND, ada.id)
    return Case(ada.id, [SEND])


async def notice_with_a_lost_telegram_reply(harness: Harness) -> Case:
    """This is the only reason to repeat a message."""
    ada = await harness.person()
    await harness.write_text(ada.id, "hello")
    harness.tg.lose_answer(SEND, ada.id, times=2)
    return Case(ada.id, [SEND, SEND])


async def edited_card(harness: Harness) -> Case:
    ada = await harness.person()
    match = await show_card(harness, await solo_match(harness, ada))
    await match.submit(NEAR, ada)
    return Case(ada.id, [EDIT])


async def moved_card(harness: Harness) -> Case:
    match = await show_card(harness, await solo_match(harness, await harness.person()))
    await match.repost()
    return Case(match.chat_id, [SEND, "deleteMessage"])


async def pinned_board(harness: Harness) -> Case:
    group, match = await group_match(harness, [await harness.person()])
    group.promote_bot()
    sees_all = update(schema.chats).where(schema.chats.c.id == group.id).values(sees_all=True)
    await harness.store.transact(lambda tx: tx.execute(sees_all))
    await match.refresh()
    return Case(group.id, [SEND, "pinChatMessage"])


async def board_edit_that_deletes_the_guess(harness: Harness) -> Case:
    ada = await harness.person()
    group, match = await group_match(harness, [ada])
    group.promote_bot()
    await harness.store.transact(
        lambda tx: preferences.choose(tx, group.id, preferences.GROUP_CHAT_SETTINGS["clean"], "on")
    )
    await show_card(harness, match)
    await match.guess(NEAR, ada, message_id=(await ada.say(group, NEAR)).message_id)
    return Case(group.id, [EDIT, "deleteMessages"])


async def reply_and_later_board_edit(harness: Harness) -> Case:
    """The board is out of sight and too new to move, so the housekeeper requests an edit later."""
    ada = await harness.person()
    group, match = await group_match(harness, [ada])
    await show_card(harness, match)
    await match.guess(NEAR, ada, message_id=1_000)
    return Case(group.id, [SEND, EDIT])


async def later_board_move(harness: Harness) -> Case:
    """A quiet group's board is edited, moved later, and the old message is shrunk and then deleted."""
    ada = await harness.person()
    group, match = await group_match(harness, [ada])
    await harness.store.transact(
        lambda tx: preferences.choose(tx, group.id, preferences.GROUP_CHAT_SETTINGS["quiet"], "on")
    )
    await show_card(harness, match)
    await match.guess(NEAR, ada, message_id=1_000)
    return Case(group.id, [EDIT, SEND, EDIT, "deleteMessages"])


async def show_card(harness: Harness, match: Match) -> Match:
    """Send a game's card for the first time, and wait out its cooldown."""
    ref = await harness.store.transact(
        lambda tx: cards.refresh(tx, emq.mint, harness.clock.now(), match.card_id)
    )
    assert ref is not None
    async with harness.running():
        await harness.wait_settled(ref)
    harness.clock.advance(OPTIONS.budgets.board_cooldown_s)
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


@pytest.mark.sampled(3)
@pytest.mark.parametrize("scenario", SCENARIOS)
async def test_a_message_arrives_once_whichever_commit_fails_or_loses_its_reply(
    harness: Harness, scenario: Scenario, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(pictures, "draw", DRAW_ONCE)
    transactions = await send_and_check(harness, scenario, script="")
    assert transactions >= 2  # a claim and its outcome

    for healthy in range(transactions):
        for fault in FAULTS:
            assert await send_and_check(harness, scenario, SUCCEEDS * healthy + fault) > healthy


async def send_and_check(harness: Harness, scenario: Scenario, script: str) -> int:
    """Send a scenario's messages with commits that follow ``script``, and return the number of transactions."""
    case = await scenario(harness)
    earlier = len(harness.tg.requests)

    with FaultyCommits(harness.store, script) as commits:
        async with harness.running(STEADY) as notifier:
            notifier.wake([case.chat_id])
            await run_until_idle(harness, notifier, commits)

    requests = [each for each in harness.tg.requests[earlier:] if each.chat_id == case.chat_id]
    accepted = [each.method for each in requests if (each.reply or {}).get("ok")]
    assert sorted(accepted) == sorted(case.calls), script
    assert all(row.sent_at for row in await rows(harness.observer, schema.notices, chat_id=case.chat_id)), (
        script
    )
    return commits.begun


async def run_until_idle(harness: Harness, notifier: Notifier, commits: FaultyCommits) -> None:
    """Let time pass whenever the notifier waits for it, until it has nothing left to do, now or later."""
    async with asyncio.timeout(60):
        while notifier.waiting() or notifier._housekeeper._tasks:
            await asyncio.sleep(0.001)
            if not commits.running and (commits.failing or not notifier.in_flight()):
                harness.clock.advance(BACKOFF_S if notifier.waiting() else BOARD_LAG_S)
