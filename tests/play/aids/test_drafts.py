"""Drafts: a guess composed with buttons is submitted once, however often the buttons are tapped."""

from __future__ import annotations

import asyncio

import pytest

from codemojex.game.refusals import (
    Empty,
    GameOver,
    NotOnKeyboard,
    StaleDraft,
    WrongLength,
    WrongLengthWithPins,
)
from codemojex.play.admission.guesses import Guesses, Source
from codemojex.play.aids import draft_edits, drafts
from codemojex.store import schema
from tests.play.makers import ADA, BO, SECRET, edit_draft, group, mint, open_table, tap_draft
from tests.support.statements import rows

pytestmark = pytest.mark.slow


async def _tap(table, *keys, version=0, person=ADA, seconds=1):
    for key in keys:
        draft = await table.store.transact(
            lambda tx, key=key: tap_draft(
                tx, table.game, table.people[person.id], key, version, table.at(seconds)
            )
        )
    return draft


async def _submit(table, version=0, person=ADA):
    """Submit the draft in one transaction, as the submit button does."""

    def submit(tx):
        receipts = []

        def admit(draft):
            symbols = draft.build_guess(version)
            draft_edits.create_missing(tx, [draft])
            source = Source(table.chat_of(person), draft.message_id, table.at(2))
            guesses = Guesses(tx, table.at(2), mint, table.limits)
            receipts.append(guesses.submit(table.game, table.people[person.id], symbols, source))
            draft.start_next_version("".join(symbols))

        draft = edit_draft(tx, table.game, person.id, admit)
        return receipts[0], draft

    return await table.store.transact(submit)


async def test_taps_add_symbols_in_order(table):
    draft = await _tap(table, 2, 0, 1)
    assert draft.symbols == tuple("🍇🍎🍌")
    [row] = await rows(table.store, schema.drafts)
    assert (row.id, row.symbols, row.version) == (draft.id, "🍇🍎🍌", 0)


async def test_del_removes_the_last_symbol_and_clear_removes_all(table):
    await _tap(table, 2, 0, 1)
    assert (await _tap(table, "del")).symbols == tuple("🍇🍎")
    assert (await _tap(table, "clear")).symbols == ()
    assert (await _tap(table, "del")).symbols == ()


async def test_tap_ignores_a_repeated_or_seventh_symbol(table):
    assert (await _tap(table, 0, 0, 0)).symbols == ("🍎",)
    full = await _tap(table, 1, 2, 3, 4, 5)
    assert len(full.symbols) == 6
    assert (await _tap(table, 6, 0)).symbols == full.symbols


@pytest.mark.parametrize("key", [12, 99, -1])
async def test_tap_refuses_a_key_outside_the_keyboard(table, key):
    with pytest.raises(NotOnKeyboard):
        await _tap(table, key)


async def test_taps_fill_only_unpinned_positions(table):
    for position in (1, 2):
        await table.store.transact(
            lambda tx, position=position: drafts.pin(
                tx, table.game, table.ada, position, SECRET[position - 1], table.at(1)
            )
        )

    draft = await _tap(table, 0, 1, 2, 3, 4, 5, 6)

    assert draft.symbols == tuple(SECRET[2:])
    receipt, _ = await _submit(table)
    assert [(row.id, row.symbols) for row in await table.guesses()] == [(receipt.id, SECRET)]


async def test_submitting_a_draft_stores_a_guess_and_starts_the_next_version(table):
    draft = await _tap(table, 0, 1, 2, 3, 4, 5)

    receipt, next_ = await _submit(table)

    [row] = await table.guesses()
    assert (row.id, row.symbols, row.message_id) == (receipt.id, SECRET, -(draft.id * 10_000))
    assert (next_.symbols, next_.version) == ((), 1)
    assert next_.message_id != draft.message_id
    assert (await _tap(table, 3, version=1)).symbols == ("🍓",)


@pytest.mark.parametrize("tap", [0, "del", "clear"])
async def test_tap_with_a_stale_version_changes_nothing(table, tap):
    await _tap(table, 0, 1, 2, 3, 4, 5)
    await _submit(table)
    await _tap(table, 0, version=1)

    for version in (0, 2):
        with pytest.raises(StaleDraft):
            await _tap(table, tap, version=version)

    [draft] = await rows(table.store, schema.drafts)
    assert (draft.symbols, draft.version) == ("🍎", 1)


async def test_concurrent_submits_of_a_draft_store_one_guess(table):
    await _tap(table, 0, 1, 2, 3, 4, 5)
    outcomes = await asyncio.gather(*(_submit(table) for _ in range(6)), return_exceptions=True)
    assert sum(isinstance(outcome, StaleDraft) for outcome in outcomes) == 5
    assert len(await table.guesses()) == 1


async def test_shared_buttons_submit_each_players_own_draft_once(store):
    table = await group(store)
    await _tap(table, 0, 1, 2, 3, 4, 5, version=None, person=ADA)
    await _tap(table, 5, 4, 3, version=None, person=BO)

    outcomes = await asyncio.gather(*(_submit(table, None) for _ in range(4)), return_exceptions=True)

    assert sum(isinstance(outcome, Empty) for outcome in outcomes) == 3
    assert [(row.player_id, row.symbols) for row in await table.guesses()] == [(ADA.id, SECRET)]
    assert (await _tap(table, 2, version=None, person=BO)).symbols == tuple("🍍🍒🍓🍇")


async def test_double_submit_on_shared_buttons_stores_one_guess_when_every_position_is_pinned(store):
    # With every position pinned, the draft is empty both before and after it is submitted.
    table = await group(store)
    for position, symbol in enumerate(SECRET[::-1], 1):
        await table.store.transact(
            lambda tx, at=position, s=symbol: drafts.pin(tx, table.game, table.ada, at, s, table.at(1))
        )

    outcomes = [await _submit(table, None)]
    with pytest.raises(StaleDraft):
        await _submit(table, None)

    assert [row.id for row in await table.guesses()] == [outcomes[0][0].id]

    # Different pins make a new guess.
    await table.store.transact(lambda tx: drafts.unpin(tx, table.game, table.ada, 1))
    await table.store.transact(lambda tx: drafts.pin(tx, table.game, table.ada, 1, "🍋", table.at(3)))
    await _submit(table, None)
    assert len(await table.guesses()) == 2


async def test_concurrent_taps_are_all_kept(table):
    await asyncio.gather(*(_tap(table, key) for key in range(6)))
    [draft] = await rows(table.store, schema.drafts)
    assert sorted(draft.symbols) == sorted(SECRET)


async def test_incomplete_draft_is_refused_and_kept(table):
    with pytest.raises(Empty):
        await _submit(table)
    await _tap(table, 0, 1)
    with pytest.raises(WrongLength) as refusal:
        await _submit(table)
    assert (refusal.value.count, len(await table.guesses())) == (2, 0)
    assert (await _tap(table, 2)).symbols == tuple(SECRET[:3])


async def test_draft_that_leaves_unpinned_positions_empty_is_refused(table):
    await table.store.transact(lambda tx: drafts.pin(tx, table.game, table.ada, 1, "🍎", table.at(1)))
    await _tap(table, 1, 2)
    with pytest.raises(WrongLengthWithPins) as refusal:
        await _submit(table)
    assert (refusal.value.count, refusal.value.free) == (2, 5)


async def test_expired_game_refuses_taps(store):
    table = await open_table(store, minutes=1)
    with pytest.raises(GameOver):
        await _tap(table, 0, seconds=60)
    assert await rows(store, schema.drafts) == []
