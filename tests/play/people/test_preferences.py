"""Settings of players and groups, their languages, and one-time warnings."""

from __future__ import annotations

import asyncio

import pytest

from codemojex.play.outbox import addressees, once
from codemojex.play.people import languages, preferences
from codemojex.play.people.players import Person, upsert_player
from codemojex.play.rooms import rooms
from codemojex.play.rooms.rooms import ChatRef
from codemojex.store import schema
from tests.play.makers import ADA, GROUP, T0
from tests.support.statements import rows as rows_of

pytestmark = pytest.mark.slow

IVAN = Person(5_000_000_201, "Иван", language="ru-RU")


async def _register(store):
    def register(tx):
        upsert_player(tx, ADA, T0)
        upsert_player(tx, IVAN, T0)
        rooms.enter(tx, ChatRef(GROUP, "supergroup", "Fruit"), T0)

    await store.transact(register)


async def _set(store, id, name, word, thread_id=0):
    setting = preferences.settings_of(id)[name]
    await store.transact(lambda tx: preferences.choose(tx, id, setting, word, thread_id))


async def _chosen(store, id, thread_id=0):
    return await store.read(lambda tx: preferences.chosen(tx, id, thread_id))


@pytest.mark.parametrize("id", [ADA.id, GROUP])
async def test_setting_keeps_its_value_until_changed_and_leaves_others_alone(store, id):
    await _register(store)
    before = await _chosen(store, id)
    await _set(store, id, "language", "ru")
    await _set(store, id, "mode", "classic")
    assert await _chosen(store, id) == before | {"language": "ru", "mode": "classic"}
    await _set(store, id, "language", "en")
    assert await _chosen(store, id) == before | {"language": "en", "mode": "classic"}


async def test_topic_settings_fall_back_to_the_group_settings(store):
    await _register(store)
    await _set(store, GROUP, "level", "hard")
    await _set(store, GROUP, "mode", "classic")

    await _set(store, GROUP, "mode", "pegs", thread_id=7)
    await _set(store, GROUP, "clock", "45", thread_id=7)
    await _set(store, GROUP, "language", "ru", thread_id=7)  # applies to the whole group

    assert await _chosen(store, GROUP, 7) == {
        "level": "hard",
        "mode": "pegs",
        "clock": "45",
        "language": "ru",
    }
    assert await _chosen(store, GROUP) == {"level": "hard", "mode": "classic", "language": "ru"}


async def test_concurrent_changes_do_not_overwrite_each_other(store):
    await _register(store)
    settings = {"level": "hard", "clock": "5", "theme": "food"}
    await asyncio.gather(*(_set(store, GROUP, name, word) for name, word in settings.items()))
    assert await _chosen(store, GROUP) == settings


async def test_invalid_stored_value_counts_as_unset(store):
    await _register(store)
    await _set(store, GROUP, "level", "impossible")
    assert await _chosen(store, GROUP) == {}


async def test_unknown_chat_has_no_settings(store):
    await _set(store, -1, "language", "ru")
    assert await _chosen(store, 1) == {}
    assert await _chosen(store, -1) == {}


async def test_settings_survive_the_players_next_message(store):
    await _register(store)
    await _set(store, ADA.id, "mode", "classic")
    await _register(store)
    assert (await _chosen(store, ADA.id))["mode"] == "classic"


@pytest.mark.parametrize(
    ("code", "language"),
    [
        ("ru", "ru"), ("ru-RU", "ru"), ("RU_ru", "ru"), ("en-GB", "en"),
        ("de", "en"), ("rue", "en"), (None, "en"), ("", "en"),
    ],
)  # fmt: skip
def test_language_lookup_maps_telegram_codes_and_falls_back_to_english(code, language):
    assert languages.language_for(code) == language


async def _languages(store, *ids):
    return await store.read(lambda tx: addressees.languages_by_chat(tx, ids))


async def test_chosen_language_overrides_the_telegram_language(store):
    await _register(store)
    assert await _languages(store, ADA.id, IVAN.id) == {ADA.id: "en", IVAN.id: "ru"}
    await _set(store, ADA.id, "language", "ru")
    await _set(store, IVAN.id, "language", "en")
    assert await _languages(store, ADA.id, IVAN.id) == {ADA.id: "ru", IVAN.id: "en"}


async def test_group_adopts_the_first_users_language_until_it_chooses_one(store):
    await _register(store)
    assert await _languages(store, GROUP) == {GROUP: "en"}

    await store.transact(lambda tx: languages.adopt_language(tx, GROUP, IVAN.language))
    await store.transact(lambda tx: languages.adopt_language(tx, GROUP, ADA.language))

    assert await _languages(store, GROUP) == {GROUP: "ru"}
    await _set(store, GROUP, "language", "en")
    assert await _languages(store, GROUP, ADA.id) == {GROUP: "en", ADA.id: "en"}


async def test_language_lookup_handles_thousands_of_chats(store):
    await _register(store)
    ids = [*range(1, 2_000), *range(-2_000, -1), IVAN.id]
    found = await _languages(store, *ids)
    assert set(found) == set(ids)
    assert [id for id, language in found.items() if language != "en"] == [IVAN.id]
    assert await _languages(store) == {}


async def test_entering_a_group_updates_its_title_and_marks_it_reachable(store):
    await _register(store)
    await store.transact(lambda tx: rooms.mark_unreachable(tx, GROUP, T0))
    await store.transact(lambda tx: rooms.mark_unreachable(tx, -5, T0))
    [row] = await rows_of(store, schema.chats)
    assert (row.id, row.kind, row.title, row.unreachable_at) == (GROUP, "supergroup", "Fruit", T0)

    await store.transact(lambda tx: rooms.enter(tx, ChatRef(GROUP, "supergroup", "Nuts", thread_id=7), T0))

    [row] = await rows_of(store, schema.chats)
    assert (row.title, row.unreachable_at) == ("Nuts", None)


async def test_private_chat_is_not_stored_as_a_group(store):
    await store.transact(lambda tx: rooms.enter(tx, ChatRef(ADA.id, "private", "Ada"), T0))
    assert await rows_of(store, schema.chats) == []


async def _first_time(store, chat_id, subject):
    return await store.transact(lambda tx: once.record_if_new(tx, chat_id, subject, T0))


async def test_first_time_is_true_once_per_chat_and_subject(store):
    assert await _first_time(store, GROUP, "edited")
    assert not await _first_time(store, GROUP, "edited")
    assert await _first_time(store, GROUP, "anonymous")
    assert await _first_time(store, ADA.id, "edited")


async def test_first_time_is_true_for_exactly_one_concurrent_caller(store):
    results = await asyncio.gather(*(_first_time(store, GROUP, "edited") for _ in range(6)))
    assert sum(results) == 1


async def test_first_time_tracks_each_member_of_a_group_separately(store):
    subjects = [once.subject_for("edited", id) for id in (ADA.id, IVAN.id, ADA.id)]
    assert [await _first_time(store, GROUP, subject) for subject in subjects] == [True, True, False]


async def test_first_time_is_true_again_after_a_rollback(store):
    def warn_and_fail(tx):
        assert once.record_if_new(tx, GROUP, "edited", T0)
        raise RuntimeError("before the commit")

    with pytest.raises(RuntimeError, match="before the commit"):
        await store.transact(warn_and_fail)
    assert await _first_time(store, GROUP, "edited")
