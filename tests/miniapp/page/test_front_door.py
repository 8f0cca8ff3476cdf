"""A newcomer who only presses the main button ends their visit with a streak, a reminder offer and Share."""

from __future__ import annotations

from dataclasses import replace
from datetime import UTC, datetime

import pytest
from playwright.async_api import expect

from tests.miniapp.page.app import FAR, SECRET
from tests.miniapp.page.devices import DEVICES, LARGE_LIGHT, SCREENSHOTS, SMALL_DARK, on
from tests.support.wording import level_name, message_text

pytestmark = pytest.mark.game(secret=SECRET, at=datetime.now(UTC).replace(hour=12))

both_sizes = pytest.mark.parametrize("device", DEVICES if SCREENSHOTS else [LARGE_LIGHT, SMALL_DARK], ids=str)


async def daily_secret(game):
    return [each.secret for each in await game.played() if each.day][-1]


@both_sizes
async def test_in_the_app(game, phones):
    phone = await phones.of("Ada")
    await phone.starts()
    app = await phone.launches(phone.keyboard().get_by_role("button").first)
    await app.cracks(SECRET)

    await app.frame.locator(".actions .primary").tap()
    await expect(app.header).to_contain_text(message_text("app-daily"))
    await app.cracks(await daily_secret(game))

    await app.check("door-1-app")
    for part in (
        app.frame.get_by_text(message_text("app-streak-days", n=1)),
        app.frame.get_by_role("switch", name=message_text("app-remind")),
        app.frame.locator(".actions .primary", has_text=message_text("app-share")),
    ):
        await expect(part).to_be_in_viewport(ratio=1)

    await phone.closes_app()
    app = await phone.launches(screen="ending")
    await app.taps(message_text("app-play-more"))  # Ada leaves this game untouched
    await expect(app.header).to_contain_text(message_text("app-title-solo", level=level_name("easy")))
    await phone.closes_app()
    await game.pass_time(days=1)
    app = await phone.launches()
    await expect(app.header).to_contain_text(message_text("app-daily"))
    assert len({each.day for each in await game.played() if each.day}) == 2


@both_sizes
async def test_in_the_chat(game, phones):
    phone = await phones.of("Ada")
    await phone.starts()
    await phone.presses(message_text("button-in-chat"))
    await phone.sees(message_text("guide-begin", n=4))
    await phone.says(SECRET)
    await phone.sees(message_text("ended-you-won", n=1))

    await phone.keyboard().get_by_role("button").first.tap()
    await phone.sees(message_text("daily-now"))
    await phone.says(await daily_secret(game))

    result = await phone.sees(message_text("daily-streak", n=1))
    for part in (
        result,
        phone.keyboard().get_by_role("button", name=message_text("button-remind-me")),
        phone.keyboard().get_by_role("button", name=message_text("share-button")),
    ):
        await expect(part).to_be_in_viewport(ratio=0.99)


@on(SMALL_DARK)
async def test_an_ending_offers_to_compare_with_a_rival_who_has_a_friends_name(game, phones):
    ada, friend, rival = await game.person("Ada"), await game.person("Bo"), await game.person("Other")
    rival.person.user = replace(rival.person.user, first_name="Bo")
    await ada.says("/start", "/friends invite")
    await friend.says("/start", f"/friends accept {ada.last.split('=daily_')[1].split()[0]}")
    rival_app = await rival.open_app()
    await rival_app.new_game()
    await rival_app.guess(FAR)
    await rival_app.guess(SECRET)

    phone = await phones.native()
    link = (await rival_app.share())["link"]
    app = await phone.loads(game.telegram.mini_apps.from_link(ada.person, link))
    await app.cracks(SECRET)

    await app.taps(message_text("app-compare", name="Bo"))
    await expect(app.announcements).to_contain_text(message_text("app-friend-requested", name="Bo"))
    await expect(app.frame.locator(".offer")).to_have_count(0)
