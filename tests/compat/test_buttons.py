"""Buttons that earlier releases left in chats still work."""

import pytest
from sqlalchemy import select

from codemojex.bot.handlers import handlers
from codemojex.compat.buttons import COMMANDS
from codemojex.game import refusals
from codemojex.play.outbox.buttons import read_tap
from codemojex.store import schema
from tests.compat.frozen import RELEASES, interface
from tests.compat.probes.buttons import players
from tests.play.makers import rows

BUTTONS = sorted(
    {tuple(line.split(" ", 1)) for release in RELEASES for line in interface(release, "buttons")}
)
NOT_UNDERSTOOD = {
    refusal.reason
    for refusal in (refusals.BadOption, refusals.OneOfAKind, refusals.NotASetting, refusals.UnknownArgument)
}


async def is_understood(game, player, data):
    """Press a button. A refusal because of the game's state, such as "no game in progress", counts as understood."""
    if read_tap(data):
        return True
    commands = {f"/{name}" for handler in handlers() for name in getattr(handler, "commands", ())}
    await player.forges(data)
    latest = select(schema.updates.c.reason).order_by(schema.updates.c.update_id.desc()).limit(1)
    reason = await game.app.store.read(lambda tx: tx.scalar(latest))
    return COMMANDS.get(data, data).split()[0] in commands and reason not in NOT_UNDERSTOOD


@pytest.mark.parametrize("kind", ["private", "group"])
async def test_every_frozen_button_is_understood(game, kind):
    player = (await players(game))[kind]
    await player.says("/help")
    invalid = ["x:unknown", "/unknown", "/settings mode unknown", "/new unknown", "/top unknown"]
    frozen = [data for chat, data in BUTTONS if chat == kind]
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
