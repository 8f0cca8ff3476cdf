"""Buttons that earlier releases left in chats still work."""

import re

import pytest

from codemojex.bot.buttons import COMMANDS
from codemojex.game import refusals
from codemojex.play.outbox.buttons import read_tap
from codemojex.store import schema
from tests.compat.frozen import missing, recorded
from tests.compat.probes import button_effects, internals
from tests.compat.probes.buttons import players
from tests.support.statements import rows

WITH_EFFECTS = {tuple(line.split(" | ")[:3]) for line in recorded("button_effects")}
WITHOUT_EFFECTS = sorted(
    {tuple(line.split(" ", 1)) for line in recorded("buttons")}
    - {(kind, data) for kind, _, data in WITH_EFFECTS}
)
# Since 0.3.0, only starting or joining a game or saving a setting stores a player. The changelog lists this.
NO_LONGER_REGISTER = re.compile(r"71dd5f3: group \| the menus \| /(new \?|rules).* \| registered = 1")
NOT_UNDERSTOOD = {
    refusal.reason
    for refusal in (
        refusals.BadOption,
        refusals.ConflictingOptions,
        refusals.NotASetting,
        refusals.UnknownArgument,
    )
}


async def is_understood(game, player, data):
    """Press a button. A refusal because of the game's state, such as "no game in progress", counts as understood."""
    if read_tap(data):
        return True
    await player.forges(data)
    reason = await internals.last_refusal(game)
    return COMMANDS.get(data, data).split()[0] in internals.bot_commands() and reason not in NOT_UNDERSTOOD


@pytest.mark.thorough
async def test_frozen_buttons_have_the_same_effects_as_in_their_release(game):
    changed = missing(await button_effects.describe(game, WITH_EFFECTS), "button_effects")

    assert [line for line in changed if not NO_LONGER_REGISTER.fullmatch(line)] == []


@pytest.mark.parametrize("kind", ["private", "group"])
async def test_frozen_buttons_without_recorded_effects_are_still_recognized(game, kind):
    player = (await players(game))[kind]
    await player.says("/help")
    invalid = ["x:unknown", "/unknown", "/settings mode unknown", "/new unknown", "/top unknown"]
    frozen = [data for chat, data in WITHOUT_EFFECTS if chat == kind]
    assert frozen

    assert [data for data in invalid + frozen if not await is_understood(game, player, data)] == invalid


@pytest.mark.parametrize("mode", ["classic", "pegs", "blind"])
async def test_old_mode_button_sets_the_mode(game, mode):
    ada = await game.person("Ada")
    await ada.says("/settings")

    await ada.forges(f"s:mode:{mode}")

    await ada.says("/new")
    assert ada.chat.played.mode == mode


async def test_old_language_button_in_a_group_needs_an_admin(game):
    group = await game.group("Fruit", "Cy", admins=["Bo"])
    await group.bo.says("/settings")

    for player, expected in ((group.cy, "en"), (group.bo, "ru")):
        await player.forges("s:language:ru")
        [chat] = await rows(game.app.store, schema.chats, id=group.id)
        assert chat.locale == expected


async def test_old_privacy_buttons_keep_or_forget_the_player(game):
    ada = await game.person("Ada")
    await ada.says("/new", "/privacy forget")

    await ada.forges("p:keep")
    assert "players.id" in await game.mentions(ada.id)

    await ada.forges("p:forget")
    assert "players.id" not in await game.mentions(ada.id)
