"""Guesses from the app count once, follow the same rules as in the chat, and are admitted in batches."""

from __future__ import annotations

import asyncio
from dataclasses import replace

import pytest

from codemojex.game.refusals import (
    Banned,
    GameOver,
    KeyReused,
    NoSuchGame,
    NotYourGame,
    UnderMaintenance,
    WrongLength,
)
from codemojex.game.words import Vocabulary
from codemojex.play.actions import chats, pins
from codemojex.play.actions import guesses as chat_guesses
from codemojex.play.actions.guesses import TypedText
from codemojex.play.actions.miniapp import games, guesses, rooms, views
from codemojex.play.actions.miniapp.guesses import AppGuess
from codemojex.play.admission import app_keys
from codemojex.play.context import Actor
from codemojex.play.people import access
from codemojex.play.people.players import Person
from codemojex.store import schema
from codemojex.store.deployment import set_maintenance
from tests.play.actions.front_end import GROUP, new_runner
from tests.play.actions.miniapp.app import ADA, BO, CY, App, in_chat, in_group
from tests.play.makers import FAR, NEAR, SECRET, T0
from tests.support.statements import rows

pytestmark = pytest.mark.slow


def test_message_ids_are_json_safe_integers_distinct_from_draft_and_telegram_ids():
    keys = [(player, f"key-{n}") for player in (1, 11, 2**52) for n in range(100)]

    ids = {app_keys.make_source(player, key, T0).message_id for player, key in keys}

    assert len(ids) == len(keys)
    assert all(-(2**53) < id <= -(2**52) for id in ids)


async def test_repeated_idempotency_key_returns_the_first_receipt_even_after_the_game_ends(app):
    game_id = await app.room(ADA, [BO])
    first = await app.submit(BO, game_id, NEAR, "same-key")
    await app.run(BO, rooms.leave)
    after_leaving = await app.submit(BO, game_id, NEAR, "same-key")
    await app.guess(ADA, game_id, SECRET)

    after_the_end = await app.submit(BO, game_id, NEAR, "same-key")

    assert not first.duplicate
    assert after_leaving == after_the_end == replace(first, duplicate=True)
    assert app.dispatched.guesses == [first.item]
    with pytest.raises(GameOver):
        await app.submit(BO, game_id, FAR, "other-key")


async def test_a_key_cannot_be_reused_for_other_symbols_or_another_game(app):
    solo, group = await app.solo(), await app.group()
    await app.submit(ADA, solo, NEAR, "same-key")

    for actor, game_id, symbols in ((ADA, solo, FAR), (in_group(ADA), group, NEAR)):
        with pytest.raises(KeyReused):
            await app.submit(actor, game_id, symbols, "same-key")

    assert len(await rows(app.store, schema.guesses)) == 1


async def test_keys_belong_to_one_player_and_survive_a_groups_migration(app):
    game_id = await app.group()
    ada, bo = [await app.submit(in_group(each), game_id, NEAR, "same-key") for each in (ADA, BO)]
    await app.run(in_chat(in_group(ADA)), chats.migrate, GROUP.id, -1_002)

    again = await app.submit(replace(BO, chat=replace(GROUP, id=-1_002)), game_id, NEAR, "same-key")

    assert (ada.duplicate, bo.duplicate, bo.player_id) == (False, False, BO.id)
    assert again == replace(bo, duplicate=True)


async def test_a_key_that_reaches_two_processes_at_once_admits_one_guess(crowd, dispatched):
    first, second = (App(new_runner(crowd, dispatched), dispatched) for _ in range(2))
    game_id = await first.group()
    _, [symbols, *_] = await first.codes(game_id)

    # Bo is not stored yet, so there is no row of his to lock.
    sent = [
        each.submit(in_group(actor), game_id, symbols, "same-key")
        for actor in (ADA, BO)
        for each in (first, second)
    ]
    receipts = await asyncio.gather(*sent)

    assert sorted(receipt.duplicate for receipt in receipts) == [False, False, True, True]
    assert len(await rows(crowd, schema.guesses)) == 2


async def test_a_batch_judges_each_guess_on_its_own(app):
    game_id = await app.solo()
    await app.store.transact(lambda tx: access.ban(tx, CY.id, app.runner.rules.hash_id(CY.id), T0))
    batch = [
        AppGuess(ADA, game_id, "one", NEAR[:3]),
        AppGuess(ADA, game_id, "one", NEAR),
        AppGuess(ADA, game_id, "one", NEAR),
        AppGuess(ADA, game_id, "one", FAR),
        AppGuess(BO, game_id, "two", NEAR),
        AppGuess(ADA, 2**63, "three", NEAR),
        AppGuess(CY, game_id, "four", NEAR),
    ]

    short, first, again, *refused = await app.batch(guesses.submit_in_order, batch)
    await app.store.transact(lambda tx: set_maintenance(tx, T0))
    closed = await app.batch(guesses.submit_in_order, batch)

    assert [type(each) for each in (short, *refused)] == [
        WrongLength,
        KeyReused,
        NotYourGame,
        NoSuchGame,
        Banned,
    ]
    assert (first.number, again) == (1, replace(first, duplicate=True))
    assert {type(each) for each in closed} == {UnderMaintenance}
    assert app.dispatched.guesses == [first.item]
    assert [player.id for player in await rows(app.store, schema.players)] == [ADA.id]


async def test_a_batch_takes_as_many_statements_as_two_guesses(app, statements):
    actors = [Actor.for_app(Person(id, "Player")) for id in range(1, 7)]
    batch = [AppGuess(actor, await app.solo(actor), "key", NEAR) for actor in actors]
    gate = await app.runner.load_gate()

    with statements(app.store) as two:
        await app.runner.transact(lambda session: guesses.submit_in_order(session, batch[:2]), gate)
    with statements(app.store) as many:
        await app.runner.transact(lambda session: guesses.submit_in_order(session, batch[2:]), gate)

    assert len(app.dispatched.guesses) == len(actors)
    assert two == many
    # PostgreSQL also locks the shared rooms, and locks the players before their UPDATE.
    assert len(many) == (9 if app.store.file is None else 7)


async def test_pins_do_not_change_an_app_guess(app):
    game_id = await app.solo()
    await app.run(in_chat(ADA), pins.pin, "1", SECRET[0], Vocabulary({}))

    with pytest.raises(WrongLength):
        await app.submit(ADA, game_id, SECRET[1:])
    seen = await app.guess(ADA, game_id, FAR)

    assert [guess.symbols for guess in seen.guesses] == [tuple(FAR)]


async def test_chat_guesses_go_to_the_game_last_played_in_the_app(app):
    solo, daily = await app.solo(), await app.daily()
    _, wrong = await app.codes(daily)

    async def current():
        return (await app.run(ADA, views.session)).game.game.id

    assert await current() == daily
    await app.guess(ADA, solo, NEAR)
    assert (await app.run(in_chat(ADA), chat_guesses.submit, TypedText(FAR, 1))).receipt.game_id == solo
    await app.guess(ADA, daily, wrong[0])
    await app.guess(in_group(ADA), await app.group(), NEAR)
    assert (await app.run(in_chat(ADA), chat_guesses.submit, TypedText(wrong[1], 2))).receipt.game_id == daily
    assert await app.solo() == solo == await current()
    assert (await app.run(ADA, games.daily)).game.id == daily == await current()
