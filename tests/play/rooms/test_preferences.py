"""Settings of players and groups, their languages, and one-time warnings."""

from __future__ import annotations

import asyncio

import pytest

from codemojex.play.outbox import addressees, once
from codemojex.play.people import languages
from codemojex.play.people.players import Person, seen
from codemojex.play.rooms import preferences, rooms
from codemojex.play.rooms.rooms import ChatRef
from codemojex.store import schema
from tests.play.makers import ADA, GROUP, T0
from tests.play.makers import rows as rows_of

IVAN = Person(5_000_000_201, "Иван", language="ru-RU")


async def _met(store):
    def meet(tx):
        seen(tx, ADA, T0)
        seen(tx, IVAN, T0)
        rooms.enter(tx, ChatRef(GROUP, "supergroup", "Fruit"), T0)

    await store.transact(meet)


async def _set(store, id, name, word, thread_id=0):
    setting = preferences.settings_of(id)[name]
    await store.transact(lambda tx: preferences.choose(tx, id, setting, word, thread_id))


async def _chosen(store, id, thread_id=0):
    return await store.read(lambda tx: preferences.chosen(tx, id, thread_id))


@pytest.mark.parametrize("id", [ADA.id, GROUP])
async def test_a_choice_holds_until_another_is_made_and_leaves_the_others_alone(store, id):
    await _met(store)
    before = await _chosen(store, id)
    await _set(store, id, "language", "ru")
    await _set(store, id, "mode", "classic")
    assert await _chosen(store, id) == before | {"language": "ru", "mode": "classic"}
    await _set(store, id, "language", "en")
    assert await _chosen(store, id) == before | {"language": "en", "mode": "classic"}


async def test_a_topic_has_what_was_chosen_there_and_else_what_the_group_has(store):
    await _met(store)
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


async def test_of_two_who_choose_at_once_neither_takes_back_the_others_choice(store):
    await _met(store)
    these = {"level": "hard", "clock": "5", "theme": "food"}
    await asyncio.gather(*(_set(store, GROUP, name, word) for name, word in these.items()))
    assert await _chosen(store, GROUP) == these


async def test_what_no_version_knows_any_more_counts_as_not_chosen(store):
    await _met(store)
    await _set(store, GROUP, "level", "impossible")
    assert await _chosen(store, GROUP) == {}


async def test_who_is_not_known_has_chosen_nothing(store):
    await _set(store, -1, "language", "ru")
    assert await _chosen(store, 1) == {}
    assert await _chosen(store, -1) == {}


async def test_what_somebody_chose_survives_their_next_message(store):
    await _met(store)
    await _set(store, ADA.id, "mode", "classic")
    await _met(store)
    assert (await _chosen(store, ADA.id))["mode"] == "classic"


@pytest.mark.parametrize(
    ("code", "language"),
    [
        ("ru", "ru"), ("ru-RU", "ru"), ("RU_ru", "ru"), ("en-GB", "en"),
        ("de", "en"), ("rue", "en"), (None, "en"), ("", "en"),
    ],
)  # fmt: skip
def test_what_telegram_calls_a_language_is_spoken_where_it_can_be(code, language):
    assert languages.language_for(code) == language


async def _languages(store, *ids):
    return await store.read(lambda tx: addressees.languages_of(tx, ids))


async def test_a_chosen_language_goes_before_the_one_telegram_tells(store):
    await _met(store)
    assert await _languages(store, ADA.id, IVAN.id) == {ADA.id: "en", IVAN.id: "ru"}
    await _set(store, ADA.id, "language", "ru")
    await _set(store, IVAN.id, "language", "en")
    assert await _languages(store, ADA.id, IVAN.id) == {ADA.id: "ru", IVAN.id: "en"}


async def test_a_group_speaks_the_language_of_whoever_was_first_until_it_chooses(store):
    await _met(store)
    assert await _languages(store, GROUP) == {GROUP: "en"}

    await store.transact(lambda tx: languages.adopt_language(tx, GROUP, IVAN.language))
    await store.transact(lambda tx: languages.adopt_language(tx, GROUP, ADA.language))

    assert await _languages(store, GROUP) == {GROUP: "ru"}
    await _set(store, GROUP, "language", "en")
    assert await _languages(store, GROUP, ADA.id) == {GROUP: "en", ADA.id: "en"}


async def test_thousands_of_chats_are_asked_about_at_once(store):
    await _met(store)
    ids = [*range(1, 2_000), *range(-2_000, -1), IVAN.id]
    found = await _languages(store, *ids)
    assert set(found) == set(ids)
    assert [id for id, language in found.items() if language != "en"] == [IVAN.id]
    assert await _languages(store) == {}


async def test_a_group_is_noted_with_its_title_and_is_reachable_once_it_is_heard_of(store):
    await _met(store)
    await store.transact(lambda tx: rooms.unreachable(tx, GROUP, T0))
    await store.transact(lambda tx: rooms.unreachable(tx, -5, T0))
    [row] = await rows_of(store, schema.chats)
    assert (row.id, row.kind, row.title, row.unreachable_at) == (GROUP, "supergroup", "Fruit", T0)

    await store.transact(lambda tx: rooms.enter(tx, ChatRef(GROUP, "supergroup", "Nuts", thread_id=7), T0))

    [row] = await rows_of(store, schema.chats)
    assert (row.title, row.unreachable_at) == ("Nuts", None)


async def test_a_private_chat_is_no_group(store):
    await store.transact(lambda tx: rooms.enter(tx, ChatRef(ADA.id, "private", "Ada"), T0))
    assert await rows_of(store, schema.chats) == []


async def _first(store, chat_id, subject):
    return await store.transact(lambda tx: once.first_time(tx, chat_id, subject, T0))


async def test_a_subject_is_told_once_in_each_chat(store):
    assert await _first(store, GROUP, "edited")
    assert not await _first(store, GROUP, "edited")
    assert await _first(store, GROUP, "anonymous")
    assert await _first(store, ADA.id, "edited")


async def test_of_many_who_are_about_to_tell_one_does(store):
    told = await asyncio.gather(*(_first(store, GROUP, "edited") for _ in range(6)))
    assert sum(told) == 1


async def test_each_of_a_group_is_told_once(store):
    subjects = [once.subject_for("edited", id) for id in (ADA.id, IVAN.id, ADA.id)]
    assert [await _first(store, GROUP, subject) for subject in subjects] == [True, True, False]


async def test_what_was_not_committed_was_not_told(store):
    def tell(tx):
        assert once.first_time(tx, GROUP, "edited", T0)
        raise RuntimeError("before the commit")

    with pytest.raises(RuntimeError, match="before the commit"):
        await store.transact(tell)
    assert await _first(store, GROUP, "edited")
