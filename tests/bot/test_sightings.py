"""What the bot records about the people in groups."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import timedelta

import pytest

from codemojex.play.people import sightings
from codemojex.store import schema
from tests.support.intake import ADA, BO, CY, FRUIT, MISS, T0, IntakeHarness, person
from tests.support.statements import rows

pytestmark = pytest.mark.slow


@dataclass
class Harness(IntakeHarness):
    app_url: str | None = "https://game.example/"

    async def stored(self):
        """Return the presence and time of each person's sighting."""
        ids = {self.rules.hash_id(id): id for id in (ADA, BO, CY)}
        return {
            ids[row.mark]: (row.presence, row.seen_at) for row in await rows(self.store, schema.sightings)
        }

    def service(self, sender, **fields):
        raw = self.message(sender, "", FRUIT, **fields)
        del raw["message"]["text"]
        return raw


@pytest.fixture
def bot(store):
    return Harness(store)


async def test_an_active_member_is_written_once_a_day_and_expires(bot, store):
    await bot.group(ADA, "/new")
    bot.now += timedelta(minutes=1)
    await bot.group(ADA, MISS, "hello")
    assert await bot.stored() == {ADA: ("present", T0)}

    bot.now += timedelta(days=1)
    await bot.group(ADA, "hello")
    assert await bot.stored() == {ADA: ("present", bot.now)}

    bot.now += timedelta(days=1)
    await bot.take(bot.service(BO, new_chat_members=[person(BO), person(CY)]))
    later = bot.now + sightings.LIFETIME - timedelta(hours=1)
    assert await store.transact(lambda tx: sightings.delete_expired(tx, later, 10)) == 1
    assert (await bot.stored()).keys() == {BO, CY}


async def test_a_late_update_does_not_undo_a_departure(bot):
    late_tap, late_message = bot.callback(ADA, "x", FRUIT), bot.message(BO, "hello", FRUIT)
    await bot.take(bot.service(ADA, left_chat_member=person(ADA)))
    await bot.take(bot.service(CY, left_chat_member=person(BO)), late_message, late_tap)
    assert await bot.stored() == {ADA: ("absent", T0), BO: ("absent", T0), CY: ("present", T0)}

    bot.now += timedelta(days=8)  # after a week without updates, Telegram may continue with a lower id
    await bot.take(bot.message(ADA, "hello", FRUIT) | {"update_id": 1})
    assert (await bot.stored())[ADA] == ("present", bot.now)


async def test_sightings_follow_a_group_to_its_supergroup(bot, store):
    old_id = -4_000_000_001
    await bot.take(bot.message(ADA, "/new", old_id), bot.message(BO, "hello", old_id))
    await bot.take(bot.service(BO, left_chat_member=person(BO)))

    await bot.take(bot.service(ADA, migrate_from_chat_id=old_id), bot.message(CY, "hello", old_id))

    assert await bot.stored() == {ADA: ("present", T0), BO: ("absent", T0), CY: ("present", T0)}
    assert {row.chat_id for row in await rows(store, schema.sightings)} == {FRUIT}


async def test_only_a_person_who_acts_in_a_group_is_recorded(bot):
    edit, tap = bot.message(ADA, "hello", FRUIT), bot.callback(ADA, "x", FRUIT)
    edit["edited_message"] = edit.pop("message")
    tap["callback_query"] |= {"from": None, "chat_instance": "\0"}

    await bot.take(
        edit,
        tap,
        bot.message(ADA, "hello"),
        bot.message(ADA, "hello", FRUIT, sender_chat={"id": -5, "type": "channel", "title": "News"}),
        bot.service(ADA, new_chat_members=[7, {"id": "7"}, person(BO) | {"is_bot": True}], **{"from": []}),
    )

    assert await bot.stored() == {}


async def test_nothing_is_recorded_without_the_mini_app(store):
    bot = Harness(store, app_url=None)
    await bot.group(ADA, "/new")

    assert await bot.stored() == {}
