"""What a player does in the app sends them no chat message. Other people are notified as usual."""

from __future__ import annotations

import json
from dataclasses import replace
from datetime import timedelta

import pytest

import emq
from codemojex.game.rating import PROVISIONAL_GAMES
from codemojex.play.actions import daily as chat_daily
from codemojex.play.actions import games as chat_games
from codemojex.play.actions import guesses as chat_guesses
from codemojex.play.actions import hints as chat_hints
from codemojex.play.actions.guesses import TypedText
from codemojex.play.actions.miniapp import games, rooms, settings
from codemojex.play.lifecycle import settlement
from codemojex.play.outbox import card_delivery, cards
from codemojex.play.outbox.outage_notices import notify_outage
from codemojex.play.rooms.games import EndReason
from codemojex.play.views.cards import card_views
from codemojex.store import schema
from tests.play.actions.front_end import GROUP, HARD
from tests.play.actions.miniapp.app import ADA, BO, in_chat, in_group
from tests.play.makers import FAR, NEAR, SECRET, T0
from tests.support.statements import rows

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("end", [EndReason.CRACKED, EndReason.OUT_OF_GUESSES, EndReason.GAVE_UP])
async def test_a_solo_game_in_the_app_sends_nothing(app, end):
    game_id = await app.solo()
    secret, wrong = await app.codes(game_id)
    await app.run(ADA, games.hint, game_id, 1)
    await app.run(ADA, games.hint, game_id, 2)

    await app.guess(ADA, game_id, *{"cracked": [NEAR, secret], "out_of_guesses": wrong}.get(end, [NEAR]))
    seen = await app.run(ADA, games.give_up, game_id)

    assert (seen.ending.reason, seen.ending.secret) == (end, tuple(SECRET))
    assert (await app.deliver(), app.dispatched.notices) == ({}, [])
    assert {guess.told_at for guess in await rows(app.store, schema.guesses)} == {T0}


async def test_finishing_the_daily_in_the_app_sends_nothing(app):
    game_id = await app.daily()
    secret, _ = await app.codes(game_id)

    await app.guess(ADA, game_id, secret)

    assert await app.deliver() == {}


async def test_finishing_the_daily_in_the_app_updates_its_card_in_the_chat(app):
    game_id = (await app.run(in_chat(ADA), chat_daily.start)).id
    await app.run(in_chat(BO), chat_daily.start)
    await app.deliver()
    secret, wrong = await app.codes(game_id)

    await app.guess(ADA, game_id, wrong[0])
    assert await app.deliver() == {}

    await app.guess(ADA, game_id, secret)
    assert await app.deliver() == {ADA.id: ["card"]}  # it loses its buttons


async def test_player_who_becomes_ranked_in_the_app_gets_the_name_consent_prompt_in_the_chat(app):
    for _ in range(PROVISIONAL_GAMES):
        await app.guess(ADA, await app.solo(), SECRET)

    assert await app.deliver() == {ADA.id: ["ranked"]}


async def test_only_the_rival_is_sent_the_result_of_a_duel(app):
    first = await app.solo(BO)
    await app.guess(BO, first, SECRET)
    code = (await app.run(BO, games.share, first)).challenge_code
    duel = (await app.run(ADA, games.accept, code)).game.game.id

    await app.guess(ADA, duel, SECRET)

    assert await app.deliver() == {BO.id: ["duel"]}


async def test_other_room_members_are_notified_of_app_play_as_usual(app):
    game_id = await app.room(ADA, [BO])
    assert await app.deliver() == {ADA.id: ["joined"], BO.id: ["card"]}

    await app.guess(BO, game_id, FAR)
    assert await app.deliver() == {}  # Ada has no card, and Bo's own guess does not edit his

    await app.guess(ADA, game_id, NEAR)
    assert await app.deliver() == {BO.id: ["card"]}

    await app.run(ADA, games.give_up, game_id)
    assert await app.deliver() == {BO.id: ["vote"]}

    await app.guess(BO, game_id, SECRET)
    assert await app.deliver() == {ADA.id: ["ended"], BO.id: ["card"]}  # his card loses its buttons


async def test_an_app_guess_in_a_group_only_refreshes_the_board(app):
    game_id = await app.group()
    await app.deliver()

    await app.guess(in_group(BO), game_id, NEAR)
    assert await app.deliver() == {GROUP.id: ["card"]}

    await app.run(in_group(BO), games.hint, game_id, 1)
    await app.group(BO)
    assert await app.deliver() == {}

    await app.guess(in_group(BO), game_id, SECRET)
    assert await app.deliver() == {GROUP.id: ["card", "ended"]}


async def test_timeout_of_an_app_game_is_announced_in_the_chat(app):
    game_id = await app.solo(options=replace(HARD, minutes=1))
    await app.guess(ADA, game_id, NEAR)

    await app.store.transact(
        lambda tx: settlement.settle(tx, game_id, T0 + timedelta(minutes=1), emq.mint, tz="UTC")
    )

    assert await app.deliver() == {ADA.id: ["ended"]}


async def test_the_first_chat_guess_shows_a_card_with_the_app_guesses(app):
    await app.guess(ADA, await app.solo(), FAR)

    await app.run(in_chat(ADA), chat_guesses.submit, TypedText(NEAR, 1))
    await app.work()

    [waiting] = (await app.store.read(lambda tx: card_delivery.pending_by_chat(tx, [ADA.id], 10)))[ADA.id]
    views = await app.store.read(lambda tx: card_views(tx, [waiting.card]))
    assert waiting.notice.kind == "result"
    assert [line.symbols for line in views[waiting.card.id].guesses] == [FAR, NEAR]


async def test_a_chat_card_is_edited_only_at_the_end_of_a_game_continued_in_the_app(app):
    game_id = (await app.run(in_chat(ADA), chat_games.start, HARD)).game.id
    await app.deliver()

    await app.solo()
    await app.guess(ADA, game_id, NEAR)
    assert await app.deliver() == {}

    await app.guess(ADA, game_id, SECRET)
    [last] = [row for row in await rows(app.store, schema.notices) if row.sent_at is None]
    assert (last.kind, json.loads(last.data)) == ("card", cards.FINAL)


async def test_a_chat_guess_gets_its_result_when_the_game_is_given_up_in_the_app(app):
    game_id = await app.solo()
    await app.run(in_chat(ADA), chat_guesses.submit, TypedText(NEAR, 1))

    await app.run(ADA, games.give_up, game_id)

    assert await app.deliver() == {ADA.id: ["card", "result"]}  # sent as one message


async def test_a_queue_outage_is_not_announced_for_app_guesses(app):
    await app.submit(ADA, await app.solo(), NEAR)
    later = T0 + timedelta(hours=1)

    assert await app.store.transact(lambda tx: notify_outage(tx, emq.mint, later, later, 10)) == []


async def test_a_player_who_never_allowed_messages_is_unreachable_until_they_write(app):
    stranger = replace(ADA, reachable=False)
    await app.group(BO)
    await app.guess(stranger, await app.solo(stranger), NEAR)
    await app.run(stranger, rooms.enter)

    assert await app.run(in_chat(in_group(ADA)), chat_hints.ask) is None

    await app.run(in_chat(ADA), chat_games.current)
    await app.solo(stranger)  # with initData from before the message
    assert await app.run(in_chat(in_group(ADA)), chat_hints.ask) is not None


async def test_turning_the_reminder_on_makes_a_player_reachable(app):
    stranger = replace(ADA, reachable=False)
    await app.solo(stranger)

    assert (await app.run(stranger, settings.set_reminder, True, "Europe/Berlin")).at is not None

    [player], [reminder] = await rows(app.store, schema.players), await rows(app.store, schema.reminders)
    assert (player.unreachable_at, reminder.zone) == (None, "Europe/Berlin")
    assert (await app.run(stranger, settings.set_reminder, False)).at is None
