"""What the app shares with the chat: launch buttons, settings and the way back."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest
from playwright.async_api import expect

from tests.miniapp.page.devices import SMALL_LIGHT, on
from tests.support.wording import level_name, message_text, option_name


@pytest.mark.game(at=datetime.now(UTC).replace(hour=12))
@on(SMALL_LIGHT)
async def test_launch_buttons_records_and_settings_carry_over_from_the_chat(game, phones):
    ada = await game.person("Ada")
    await ada.says("/daily")
    (daily,) = await game.played()
    await ada.guesses(daily.secret)
    await ada.says("/new first")
    await ada.guesses(ada.chat.played.secret)
    phone = await phones.of("Ada", timezone_id="Asia/Tokyo")
    phone.expected.append("status of 404")
    app = await phone.launches(screen="ending")

    await app.relaunches("new")
    await app.shows("board")
    await app.relaunches(f"game_{daily.id}")
    await app.shows("ending")
    await app.frame.wait_for_function("location.search === ''")  # so a reload does not repeat the action
    await app.relaunches("game_999999")
    await app.shows("ending")
    await app.relaunches("daily_forged")
    await expect(app.announcements).to_contain_text(message_text("app-friend-unavailable"))
    await app.shows("ending")
    await app.relaunches("new")
    await app.shows("board")

    await app.switches_to(message_text("app-change-level"))
    await app.sheet.locator("summary", has_text=message_text("app-more")).tap()
    await app.check("handover-0-levels")
    await app.sheet.get_by_role("button", name=option_name("animals")).tap()
    await app.sheet.locator(".primary").tap()
    await expect(app.key("🐶")).to_be_visible()

    await app.taps(message_text("app-stats"))
    await expect(app.sheet.locator(".day.cracked[aria-current]")).to_have_count(1)
    await expect(app.sheet).not_to_contain_text("rating", ignore_case=True)
    for level in (daily.level, ada.chat.games[0].level):  # one win on each, which the chart keeps apart
        await app.taps(level_name(level))
        await expect(app.sheet.locator(".distribution li:not(.empty) .bar")).to_have_text(["1"])
    await app.check("handover-1-stats")

    await app.taps(*map(message_text, ("app-close", "app-menu", "app-settings")))
    for label in ("setting-check", "setting-friends"):
        switch = app.sheet.get_by_role("switch", name=message_text(label))
        await switch.tap()
        await expect(switch).not_to_be_checked()
    await expect(app.sheet).not_to_contain_text(message_text("setting-name"))
    await app.sheet.get_by_role("switch", name=message_text("app-remind")).tap()
    async with phone.page.expect_response(
        lambda response: "19:00" in (response.request.post_data or "")
    ) as saved:
        await app.sheet.get_by_role("combobox").select_option("19:00")
    assert (await (await saved.value).json())["time_zone"] == "Asia/Tokyo"
    await expect(app.frame.locator("#app[data-busy]")).to_have_count(0)
    await app.taps("Русский")
    await expect(app.sheet).to_contain_text(message_text("app-settings", language="ru"))
    await expect(app.sheet).to_contain_text(message_text("setting-friends", language="ru"))
    await expect(app.sheet.get_by_role("combobox")).to_have_value("19:00")
    await app.check("handover-3-settings")

    await app.taps(
        *(message_text(key, language="ru") for key in ("app-close", "app-menu", "app-play-in-chat"))
    )
    await phone.received(
        "open_tg_link", path_full=f"/codemojex_bot?start=game_{(await game.played())[-1].id}"
    )
    await expect(phone.sheet).to_be_hidden()
