"""The export of a person's data as JSON."""

from __future__ import annotations

import json

import pytest

from codemojex.play.privacy.export import export
from tests.play.makers import ADA, BO, FAR, MISS, NEAR, NONCE, SECRET, finish_days, group
from tests.play.privacy.test_privacy import ZED, live


async def _exported(store, player_id, most=500):
    """Return all pages of a player's export, merged."""
    told, after = {}, None
    while True:
        page = await store.read(lambda tx, after=after: export(tx, player_id, after, most))
        for subject, found in page.rows.items():
            told.setdefault(subject, []).extend(json.loads(row) for row in found)
        after = page.after
        if after is None:
            return told


async def test_everything_about_a_person_is_handed_out_as_plain_json(store):
    _, solo = await live(store)

    told = await _exported(store, ZED.id)

    [about] = told["player"]
    assert (about["id"], about["username"], about["locale"]) == (ZED.id, "zedquux", "ru")
    assert [row["symbols"] for row in told["guesses"]] == [NEAR, NEAR, FAR, MISS]
    assert [row["points"] for row in told["guesses"]] == [560, None, None, None]
    for subject in (
        "pins",
        "hints",
        "drafts",
        "votes",
        "finishes",
        "seasons",
        "points",
        "totals",
        "rooms",
        "messages",
        "updates",
        "set_aside",
    ):
        assert told[subject], subject
    assert {row["id"] for row in told["games"]} >= {solo.game.id}


async def test_what_is_handed_out_tells_no_open_games_secret_and_nobody_else(store):
    crowd, solo = await live(store)
    told = json.dumps(await _exported(store, ZED.id), ensure_ascii=False)
    assert SECRET not in told
    assert NONCE not in told
    assert str(BO.id) not in told
    assert (crowd.game.commitment in told, solo.game.commitment in told) == (False, False)


async def test_of_somebody_who_is_not_known_nothing_is_handed_out(store):
    told = await _exported(store, 42)
    assert set(map(len, told.values())) == {0}


@pytest.mark.parametrize("most", [1, 2, 3, 7])
async def test_pages_of_any_length_hold_each_row_once(store, most):
    await live(store)
    assert await _exported(store, ZED.id, most) == await _exported(store, ZED.id)


async def test_an_export_that_an_older_version_has_begun_goes_on(store):
    # The older version ordered guesses by game and number.
    await live(store)
    older = "[5, [1, 1]]"

    page = await store.read(lambda tx: export(tx, ZED.id, older))

    assert len(page.rows["guesses"]) == 4


async def test_export_has_the_streak_and_points_keys_of_the_first_release(store):
    table = await group(store)
    await table.score(await table.guess(SECRET))
    await table.settle()
    await store.transact(lambda tx: finish_days(tx, ADA.id, "2026-11-20", "2026-11-21", "2026-11-30"))

    exported = await _exported(store, ADA.id)

    [player] = exported["player"]
    assert (player["streak"], player["best_streak"], player["streak_day"]) == (1, 2, "2026-11-30")
    assert [row["points"] for row in exported["seasons"]] == [600, 600]


async def test_export_includes_a_game_in_which_every_guess_was_late(store):
    table = await group(store)
    await table.score(*await table.admit((SECRET, ADA), (NEAR, BO), (FAR, BO)))
    await table.settle()

    exported = await _exported(store, BO.id, most=1)

    assert [row["id"] for row in exported["games"]] == [table.game.id]
    assert [row["symbols"] for row in exported["guesses"]] == [NEAR, FAR]
