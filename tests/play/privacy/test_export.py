"""The export of a person's data as JSON."""

from __future__ import annotations

import json

import pytest

from codemojex.play.privacy.export import export
from tests.play.makers import ADA, BO, FAR, MISS, NEAR, NONCE, SECRET, finish_days, group
from tests.play.privacy.subjects import ZED, export_all, populate

pytestmark = pytest.mark.slow


async def test_export_contains_all_of_a_players_data_as_json(store):
    _, solo = await populate(store)

    exported = await export_all(store, ZED.id)

    [player] = exported["player"]
    assert (player["id"], player["username"], player["locale"]) == (ZED.id, "zedquux", "ru")
    assert [row["symbols"] for row in exported["guesses"]] == [NEAR, NEAR, FAR, MISS]
    assert [row["points"] for row in exported["guesses"]] == [560, None, None, None]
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
        assert exported[subject], subject
    assert {row["id"] for row in exported["games"]} >= {solo.game.id}


async def test_export_reveals_no_open_secret_and_no_other_player(store):
    crowd, solo = await populate(store)
    exported = json.dumps(await export_all(store, ZED.id), ensure_ascii=False)
    assert SECRET not in exported
    assert NONCE not in exported
    assert str(BO.id) not in exported
    assert (crowd.game.commitment in exported, solo.game.commitment in exported) == (False, False)


async def test_export_of_an_unknown_person_is_empty(store):
    exported = await export_all(store, 42)
    assert set(map(len, exported.values())) == {0}


@pytest.mark.parametrize("page_size", [1, 2, 3, 7])
async def test_export_has_each_row_once_for_any_page_size(store, page_size):
    await populate(store)
    assert await export_all(store, ZED.id, page_size) == await export_all(store, ZED.id)


async def test_export_resumes_from_a_cursor_of_an_older_version(store):
    # The older version ordered guesses by game and number.
    await populate(store)
    older = "[5, [1, 1]]"

    page = await store.read(lambda tx: export(tx, ZED.id, older))

    assert len(page.rows["guesses"]) == 4


async def test_export_has_the_streak_and_points_keys_of_the_first_release(store):
    table = await group(store)
    await table.score(await table.guess(SECRET))
    await table.settle()
    await store.transact(lambda tx: finish_days(tx, ADA.id, "2026-11-20", "2026-11-21", "2026-11-30"))

    exported = await export_all(store, ADA.id)

    [player] = exported["player"]
    assert (player["streak"], player["best_streak"], player["streak_day"]) == (1, 2, "2026-11-30")
    assert [row["points"] for row in exported["seasons"]] == [600, 600]


async def test_export_includes_a_game_in_which_every_guess_was_late(store):
    table = await group(store)
    await table.score(*await table.admit((SECRET, ADA), (NEAR, BO), (FAR, BO)))
    await table.settle()

    exported = await export_all(store, BO.id, page_size=1)

    assert [row["id"] for row in exported["games"]] == [table.game.id]
    assert [row["symbols"] for row in exported["guesses"]] == [NEAR, FAR]
