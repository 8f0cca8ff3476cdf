"""A link that would take a player out of a race shows the race, and asks first."""

from __future__ import annotations

import pytest
from playwright.async_api import expect

from tests.miniapp.page.app import FAR, SECRET
from tests.miniapp.page.gateway import gateway, visitor
from tests.miniapp.ways_out import another_room, challenge, rematch
from tests.support.wording import message_text

__all__ = ["gateway", "visitor"]

pytestmark = pytest.mark.game(secret=SECRET)


@pytest.mark.parametrize(
    ("way_out", "prefix", "screen"),
    [(challenge, "c_", "board"), (rematch, "rematch_", "board"), (another_room, "r_", "room")],
)
async def test_a_link_asks_before_it_leaves_a_race(game, api, visitor, way_out, prefix, screen):
    payload = prefix + (await way_out(game, api)).split("/")[2]
    ada = await game.person("Ada")
    await ada.says("/invite", "/new", FAR)
    race_id = ada.chat.played.id

    async def current_game_id():
        current_game = (await api.ok(ada, "GET", "api/session"))["game"]
        return current_game and current_game["id"]

    app = await visitor.opens(payload=payload)
    await expect(app.frame.get_by_role("dialog")).to_contain_text(message_text("refused-leaves-race"))
    await app.check("room-7-leave-race")
    await app.taps(message_text("app-keep-playing"))
    await expect(app.frame.get_by_role("dialog")).to_be_hidden()
    assert await current_game_id() == race_id

    await visitor.page.goto("about:blank")
    app = await visitor.opens(payload=payload)
    async with visitor.page.expect_response(lambda response: "leave_race=" in response.url):
        await app.taps(message_text("app-room-leave"))
    await app.shows(screen)
    await expect(app.frame.get_by_role("dialog")).to_be_hidden()
    assert await current_game_id() != race_id
