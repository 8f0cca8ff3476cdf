"""After ``/privacy forget``, the page clears the device and registers the player again only if they tap Play."""

from __future__ import annotations

import pytest
from playwright.async_api import expect

from tests.miniapp.page.app import FAR, SECRET, App
from tests.miniapp.stored import is_registered
from tests.support.wording import message_text

pytestmark = pytest.mark.game(secret=SECRET)


async def stored_keys(app: App) -> list[str]:
    return await app.frame.evaluate("Object.keys(localStorage).filter((key) => key.startsWith('codemojex:'))")


async def test_open_page_clears_local_storage_after_forget_and_waits_for_a_tap(game, phones):
    phone, ada = await phones.of("Ada"), await game.person("Ada")
    phone.expected.append("403")
    app = await phone.launches()
    await app.guesses(FAR)
    assert f"codemojex:{ada.id}:draft" in await stored_keys(app)

    await ada.says("/privacy forget yes")

    await expect(app.title).to_have_text(message_text("app-forgotten-title"))
    await app.check("problem-forgotten")
    async with phone.page.expect_response("**/api/session"):
        await app.frame.evaluate("setTimeout(() => location.reload())")
    await expect(app.title).to_have_text(message_text("app-forgotten-title"))
    assert await stored_keys(app) == []
    assert not await is_registered(game, ada.id)

    await app.taps(message_text("app-play"))
    await app.guesses(FAR)
    assert await is_registered(game, ada.id)


async def test_page_that_was_offline_does_not_restore_a_forgotten_player(game, phones):
    phone, ada = await phones.of("Ada"), await game.person("Ada")
    phone.expected += ["net::ERR_", "403"]
    await phone.page.route("**/api/events*", lambda route: route.abort())
    app = await phone.launches()
    await app.switches_to(message_text("app-daily"))
    await expect(app.header).to_contain_text(message_text("app-daily"))
    await phone.page.route("**/api/games/*/guesses", lambda route: route.abort())
    await game.rest()
    await app.composes(game.games[-1].secret)
    await app.submit.tap()
    assert f"codemojex:{ada.id}:outbox" in await stored_keys(app)

    await ada.says("/privacy forget yes")
    await phone.page.unroute_all()

    await expect(app.title).to_have_text(message_text("app-forgotten-title"))
    assert await stored_keys(app) == []
    assert not await is_registered(game, ada.id)


@pytest.mark.parametrize("in_between", [(), ("/new",)], ids=["unregistered", "registered again"])
async def test_next_launch_clears_local_storage_if_the_app_was_closed_during_forget(game, phones, in_between):
    phone, ada = await phones.of("Ada"), await game.person("Ada")
    await ada.says("/new")
    app = await phone.launches()
    old = f"codemojex:{ada.id}:seenDuels"
    await app.frame.evaluate("(key) => localStorage.setItem(key, '[1]')", old)
    await phone.closes_app()

    await ada.says("/privacy forget yes", *in_between)
    app = await phone.launches()

    assert old not in await stored_keys(app)


async def test_reopening_a_group_game_after_forget_rejoins_it(game, phones):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.bo.says("/new")
    await group.ada.guesses(FAR)
    await group.ada.alone.says("/privacy forget yes")
    phone = await phones.of("Ada", chat="Fruit")

    app = await phone.launches(phone.log.get_by_text(message_text("open-app")).last)

    await app.cracks(SECRET)
    assert [each.player_id for each in await group.guessed()] == [group.ada.id] * 2
