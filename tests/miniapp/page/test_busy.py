"""The page on a server that is full."""

from __future__ import annotations

import math

import pytest
from playwright.async_api import expect

from codemojex.play.actions.runner import Runner
from tests.miniapp.page.app import FAR, SECRET
from tests.miniapp.page.devices import SMALL_LIGHT, on
from tests.miniapp.page.gateway import gateway, hang, visitor
from tests.support.wording import message_text

__all__ = ["gateway", "visitor"]

pytestmark = pytest.mark.game(secret=SECRET)


@on(SMALL_LIGHT)
async def test_a_newcomer_is_told_that_the_game_is_busy_and_gets_a_board_without_reloading(
    gateway, visitor, monkeypatch
):
    await visitor.page.clock.install()
    with monkeypatch.context() as patch:
        patch.setattr(Runner, "waited_s", math.inf)
        app = await visitor.opens("problem")
        await expect(app.title).to_have_text(message_text("app-busy-title"))
        await app.check("loading-0-busy")

    while not await app.header.count():
        await visitor.page.clock.fast_forward(1_000)
    await app.shows("board")
    assert gateway.requests.count("/") == 1

    monkeypatch.setattr(Runner, "waited_s", math.inf)
    await app.guesses(FAR)
    app = await visitor.opens()
    await expect(app.results).to_contain_text([FAR])


async def test_a_slow_server_is_asked_for_a_review_only_by_the_player(gateway, visitor):
    await visitor.page.clock.install()

    async def take_two_seconds(_):
        await visitor.page.clock.fast_forward(2_000)

    # Hold the result back until the page has measured its request, so that the two cannot race.
    gateway.fail("/api/events", hang)
    gateway.fail("/api/games/[0-9]+(/guesses)?$", take_two_seconds)
    app = await visitor.opens()
    await app.cracks(SECRET)
    await expect(app.button(message_text("app-review-open"))).to_be_visible()
    assert [each for each in gateway.requests if each.endswith("/review")] == []
