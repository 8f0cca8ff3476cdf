"""Boards under load: edits are coalesced, chats do not delay each other, and reactions use only spare capacity."""

from __future__ import annotations

from itertools import pairwise

import pytest

from codemojex.game.modes import Mode
from codemojex.local.telegram.model import EventKind
from codemojex.outbound.limits.rate_limits import Budgets
from codemojex.outbound.next_message import MAX_GROUP_SIZE
from codemojex.outbound.options import NotifierOptions
from codemojex.texts.markup import MAX_CODE_POINTS
from tests.outbound.harness import Harness
from tests.outbound.matches import EDIT, MANY, deliver_now, shown_match
from tests.play.makers import FAR, NEAR, WRONG
from tests.support.waiting import until

pytestmark = pytest.mark.slow


async def test_board_cooldown_delays_its_next_edit_but_no_other_message(harness: Harness) -> None:
    ada = await harness.person()
    group, match = await shown_match(harness, [ada])

    async with harness.running() as notifier:
        await deliver_now(harness, notifier, *await match.guess(NEAR, ada))
        second = await match.guess(FAR, ada)

        harness.clock.advance(2.9)
        other = await harness.write_text(group.id, "something else")
        notifier.wake([group.id])
        await harness.wait_settled(other)

        assert len(match.requests(EDIT)) == 1
        assert await match.delivered() == [True, False]
        harness.clock.advance(0.2)
        await harness.wait_settled(*second)
    assert len(match.requests(EDIT)) == 2


async def test_backlog_of_results_does_not_delay_other_messages_in_the_group(harness: Harness) -> None:
    ada = await harness.person()
    group, match = await shown_match(harness, [ada], limits=MANY)

    async with harness.running() as notifier:
        await deliver_now(harness, notifier, *await match.guess(NEAR, ada))
        refs = [
            ref
            for guess_symbols in WRONG[: MAX_GROUP_SIZE + 10]
            for ref in await match.submit(guess_symbols, ada)
        ]
        other = await harness.write_text(group.id, "something else")

        notifier.wake([group.id])

        await harness.wait_settled(other)
        harness.clock.advance(3.0)
        await harness.wait_settled(*refs[:MAX_GROUP_SIZE])
        assert (await match.delivered()).count(True) == 1 + MAX_GROUP_SIZE
        harness.clock.advance(3.0)
        await harness.wait_settled(*refs)
    assert len(match.requests(EDIT)) == 3


async def test_sixty_guesses_are_coalesced_into_a_few_edits_without_delaying_other_chats(
    harness: Harness,
) -> None:
    people = [await harness.person(f"Player {n}") for n in range(12)]
    group, match = await shown_match(harness, people, limits=MANY)
    zoe = await harness.person("Zoe")
    clock_start, refs = harness.clock.at_s, []
    edited_at: list[float] = []

    async with harness.running(NotifierOptions(tz="UTC")) as notifier:
        # Twelve guesses a second, for five seconds.
        for n in range(60):
            symbols = WRONG[n]
            refs += await match.submit(symbols, people[n % len(people)], seconds=1 + n)
            notifier.wake([group.id])
            await until(lambda: _nothing_in_flight(harness, group.id))
            if len(match.requests(EDIT)) > len(edited_at):
                edited_at.append(harness.clock.at_s)
            harness.clock.advance(5.0 / 60)
        hello = await harness.write_text(zoe.id, "hello")
        notifier.wake([zoe.id])
        await harness.wait_settled(hello)

        async def all_delivered() -> bool:
            harness.clock.advance(0.5)
            if len(match.requests(EDIT)) > len(edited_at):
                edited_at.append(harness.clock.at_s)
            return all(await match.delivered())

        await until(all_delivered)

    assert harness.clock.at_s - clock_start < 15.0
    assert len(match.requests(EDIT)) <= 5
    assert all(later - earlier >= 2.5 for earlier, later in pairwise(edited_at))
    assert all(len(text) <= MAX_CODE_POINTS for text in match.requests(EDIT))
    assert {(await harness.row(ref)).sends for ref in refs} == {1}
    edits = "\n".join(match.requests(EDIT))
    assert all(guess_symbols in edits for guess_symbols in WRONG[:60])


async def _nothing_in_flight(harness: Harness, chat_id: int) -> bool:
    return not await harness.has_claim(chat_id)


async def test_a_lone_guess_in_a_quiet_group_gets_a_reaction(harness: Harness) -> None:
    ada = await harness.person()
    group, match = await shown_match(harness, [ada])
    guess = await ada.say(group, "/guess " + NEAR)

    async with harness.running() as notifier:
        await deliver_now(harness, notifier, *await match.guess(NEAR, ada, message_id=guess.message_id))
        await group.heard(lambda event: event.kind is EventKind.REACTION)

        await until(lambda: notifier.counts.reactions == 1)
    assert group.reactions(guess) == {harness.bot.id: ["🔥"]}


async def test_reactions_are_skipped_when_the_rate_limit_is_exhausted(harness: Harness) -> None:
    ada = await harness.person()
    group, match = await shown_match(harness, [ada])
    options = NotifierOptions(budgets=Budgets(), tz="UTC")
    guesses = [await ada.say(group, "/guess") for _ in range(4)]

    async with harness.running(options) as notifier:
        for guess, guess_symbols in zip(guesses, WRONG, strict=False):
            refs = await match.guess(guess_symbols, ada, message_id=guess.message_id)
            notifier.wake([group.id])
            await harness.wait_settled(*refs)
            harness.clock.advance(3.0)

    reacted = [request for request in harness.tg.requests if request.method == "setMessageReaction"]
    assert len(reacted) == 1


async def test_rejected_reaction_does_not_affect_later_results(harness: Harness) -> None:
    ada = await harness.person()
    group, match = await shown_match(harness, [ada], mode=Mode.PEGS)
    harness.tg.fail_next("setMessageReaction", group.id, 400, description="Bad Request: REACTION_INVALID")
    guess = await ada.say(group, "/guess")

    async with harness.running() as notifier:
        await deliver_now(harness, notifier, *await match.guess(NEAR, ada, message_id=guess.message_id))
        await until(lambda: notifier.counts.reactions == 1)
        harness.clock.advance(3.0)
        refs = await match.guess(FAR, ada)
        notifier.wake([group.id])

        await harness.wait_settled(*refs)
