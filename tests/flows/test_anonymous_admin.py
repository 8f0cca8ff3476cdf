"""An anonymous admin's commands are always answered.

Her tap carries her own id, which the list of admins omits, so she has to type her settings.
"""

from __future__ import annotations

import re

import pytest

from codemojex.bot.handlers import command_table
from codemojex.play.people.languages import LANGUAGES
from tests.support.wording import has_message, message_text


@pytest.fixture
async def group(game):
    group = await game.group("Fruit", "Bo", admins=["Ada"], supergroup=True)
    await group.ada.says("hello", send_as=group.group)
    return group


def commands_in(text):
    return re.findall(r"^/settings.*", text, re.MULTILINE)


async def test_a_command_is_refused_every_time_even_in_a_quiet_group(game, group):
    await group.ada.says("/new", send_as=group.group)
    await game.pass_time(days=1)
    await group.ada.says("/new", "/settings quiet on", "/new", send_as=group.group)

    assert group.texts.count(message_text("aside-anonymous")) == 3
    assert group.games == []


@pytest.mark.parametrize("as_channel", [False, True])
async def test_every_command_is_answered(game, group, as_channel):
    sender = game.telegram.channel("News", [group.ada.person], bot=False) if as_channel else group.group
    unanswered = []

    for command in command_table():
        message_count = len(group.messages)
        await group.ada.says(f"/{command.name}", send_as=sender)
        if len(group.messages) == message_count:
            unanswered.append(command.name)

    assert unanswered == []


async def test_the_link_that_adds_the_bot_draws_no_refusal(group):
    message_count = len(group.messages)

    await group.ada.says("/start hello", send_as=group.group)

    assert len(group.messages) == message_count


@pytest.mark.game(acts_per_second=0.01)
@pytest.mark.parametrize("command", ["/guess 🍎🍌🍇🍓", "/privacy export"])
async def test_her_refusals_have_the_rate_limit_of_ordinary_commands(group, command):
    await group.ada.says(*[command] * 13, send_as=group.group)

    assert group.texts.count(message_text("aside-anonymous")) == 10
    assert group.texts.count(message_text("refused-too-much")) == 1


async def test_the_typed_forms_lead_her_from_a_tap_to_a_changed_setting(group):
    await group.ada.says("/settings", send_as=group.group)

    [command] = commands_in(await group.ada.presses("/settings level"))
    await group.ada.says(command, send_as=group.group)
    assert "/settings level expert" in commands_in(group.last)
    [command] = commands_in(await group.ada.presses("/settings level expert"))
    await group.ada.says(command, send_as=group.group)

    await group.bo.says("/new")
    assert group.played.level == "expert"


async def test_a_tap_that_shows_the_settings_read_only_names_its_typed_form(group):
    await group.ada.says("/settings", send_as=group.group)

    await group.ada.presses("/settings more")

    assert commands_in(group.last) == ["/settings more"]


@pytest.mark.parametrize("language", LANGUAGES)
async def test_the_greetings_daily_button_names_its_whole_typed_form(group, language):
    await group.ada.says(f"/settings language {language}", send_as=group.group)

    answer = await group.ada.presses("/settings daily", on=group.messages[0])

    [command] = commands_in(answer)
    assert re.fullmatch(r"/settings daily \d\d:\d\d", command)


async def test_a_basic_group_has_no_anonymous_admins_to_advise(game):
    group = await game.group("Small", "Bo", admins=["Ada"])
    await group.ada.says("/settings")

    assert await group.bo.presses("/settings level") == message_text("refused-admins-only")


async def test_a_member_who_types_a_setting_is_not_told_to_type_it(group):
    await group.bo.says("/settings level expert")
    assert group.last == message_text("refused-admins-only")
    await group.bo.says("/settings")
    assert has_message(group.last, "settings-of-admins")
    assert commands_in(group.last) == []
