"""The web client as a Mini App's host, tested with a blank app that only loads Telegram's script."""

from __future__ import annotations

import contextlib
from urllib.parse import parse_qs

import httpx
import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer
from playwright.async_api import expect
from telegram import InlineKeyboardButton as Button
from telegram import InlineKeyboardMarkup, InlineQueryResultArticle, InputTextMessageContent, WebAppInfo
from telegram.error import Forbidden

from codemojex.local.telegram import LocalTelegram
from codemojex.local.web import Listener, People
from tests.local.telegram.conftest import client
from tests.local.web.conftest import served
from tests.local.web.tab import PHONE
from tests.miniapp.page import scripts

APP = "Telegram.WebApp"


@pytest.fixture
async def site():
    """The web client, at a Telegram whose main Mini App is a blank page on another origin."""
    with contextlib.closing(Listener()) as listener:
        script = scripts.source(scripts.TELEGRAM)
        page = '<!doctype html><meta charset="utf-8"><script src="app.js"></script><button>Inside</button>'

        async def serve(request):
            if request.path == "/app.js":
                return web.Response(text=script, content_type="text/javascript")
            return web.Response(text=page, content_type="text/html")

        async with RawTestServer(serve) as app, LocalTelegram() as telegram:
            telegram.set_main_web_app(str(app.make_url("/")))
            telegram.set_menu_button("Open app", str(app.make_url("/")))
            roster = People(telegram)
            roster.add_defaults()
            async with served(roster, listener) as site:
                yield site


async def launch_data(frame):
    return {name: value for name, [value] in parse_qs(await frame.evaluate(f"{APP}.initData")).items()}


async def test_each_person_opens_their_own_app_from_the_menu_a_button_or_a_link(windows, site):
    telegram = site.roster.telegram
    (ada, *_), (group,) = telegram.people.values(), telegram.groups.values()
    await ada.start()
    async with client(telegram) as bot:
        button = Button("Button", web_app=WebAppInfo(telegram.world.options.main_web_app))
        await bot.send_message(ada.id, "Private", reply_markup=InlineKeyboardMarkup([[button]]))
        link = Button("Link", url="https://t.me/codemojex_bot?startapp=g_1")
        await bot.send_message(group.id, "Shared", reply_markup=InlineKeyboardMarkup([[link]]))
    tab = await windows.window("Ada")

    first = await tab.opens_app(tab.keyboard().get_by_role("button", name="Button"))
    assert await first.evaluate(f"{APP}.initDataUnsafe.user.first_name") == "Ada"
    assert "query_id" in await launch_data(first)
    await first.evaluate(f"{APP}.onEvent('activated', () => window.activated = true)")

    await tab.becomes("Bo")
    await expect(tab.sheet).to_be_hidden()
    await tab.opens("Code breakers")
    second = await tab.opens_app(tab.keyboard().get_by_role("link", name="Link"))
    assert await second.evaluate(f"{APP}.initDataUnsafe.user.first_name") == "Bo"
    assert (await launch_data(second)).items() >= {"start_param": "g_1", "chat_type": "group"}.items()

    # Ada's app kept running, and a request from Bo's does not affect it.
    await second.evaluate(f"setTimeout({APP}.close)")
    await expect(tab.sheet).to_be_hidden()
    await tab.becomes("Ada")
    await expect(tab.sheet).to_contain_text("Ada")
    await first.wait_for_function("window.activated")


async def test_app_sheet_fills_a_phone_screen_and_adapts_to_its_theme_size_and_keyboard(windows):
    tab = await windows.window("Ada", size=PHONE)
    await tab.opens("codemojex")
    app = await tab.opens_app()
    assert await tab.sheet.bounding_box() == {"x": 0, "y": 0, "width": 390, "height": 844}
    await expect(tab.log).to_be_hidden()
    assert await app.evaluate(f"[{APP}.colorScheme, {APP}.themeParams.bg_color]") == ["light", "#ffffff"]
    assert await app.evaluate(f"['6.9', '8.0', '10.0'].map({APP}.isVersionAtLeast)") == [True, True, False]

    await app.evaluate(f"{APP}.onEvent('themeChanged', () => window.scheme = {APP}.colorScheme)")
    await tab.page.emulate_media(color_scheme="dark")
    await app.wait_for_function("window.scheme === 'dark'")

    devtools = await tab.page.context.new_cdp_session(tab.page)
    await devtools.send("Emulation.setSafeAreaInsetsOverride", {"insets": {"bottom": 34}})
    await tab.page.set_viewport_size({"width": 320, "height": 568})
    await app.wait_for_function(f"{APP}.viewportStableHeight === 520 && {APP}.safeAreaInset.bottom === 34")

    back = tab.sheet.get_by_role("button", name="Back")
    await app.evaluate(f"{APP}.BackButton.onClick(() => {APP}.BackButton.hide()); {APP}.BackButton.show()")
    await back.press("Enter")
    await expect(back).to_be_hidden()

    await app.get_by_role("button", name="Inside").press("Shift+Tab")
    await expect(tab.sheet.get_by_role("button", name="Close")).to_be_focused()
    await tab.page.keyboard.press("Escape")
    await expect(tab.page.locator("#open-app")).to_be_focused()


async def test_an_app_shares_messages_asks_for_write_access_and_follows_links(windows, site):
    telegram = site.roster.telegram
    (ada, *_), (group,) = telegram.people.values(), telegram.groups.values()
    tab = await windows.window("Ada")
    app = await tab.opens_app()

    async def request(call, button):
        """Make a request that takes a callback, answer the client's dialog, and return the callback's value."""
        await app.evaluate(f"() => {{ window.answer = new Promise((done) => {APP}.{call}) }}")
        await tab.page.locator("dialog").get_by_role("button", name=button).click()
        return await app.evaluate("window.answer")

    async with client(telegram) as bot:
        result = InlineQueryResultArticle("a", "Mine", InputTextMessageContent("I cracked <it>"))
        prepared = await bot.save_prepared_inline_message(ada.id, result, allow_group_chats=True)
        assert await request(f"shareMessage('{prepared.id}', done)", "Cancel") is False
        assert await request(f"shareMessage('{prepared.id}', done)", "Send") is True
        assert [each.text for each in group.messages if each.text] == ["I cracked <it>"]
        assert await app.evaluate(f"new Promise((done) => {APP}.shareMessage('unknown', done))") is False

        assert await request("requestWriteAccess(done)", "Cancel") is False
        with pytest.raises(Forbidden):
            await bot.send_message(ada.id, "A reminder")
        assert await request("requestWriteAccess(done)", "Allow") is True
        await bot.send_message(ada.id, "A reminder")
        await tab.sees("You allowed this bot to message you")

    await app.evaluate(f"{APP}.openTelegramLink('https://t.me/codemojex_bot?start=daily')")
    await tab.sees("/start daily")
    await app.evaluate(f"{APP}.openTelegramLink('https://t.me/share/url?url=t.me%2Fx_bot&text=Join%20me')")
    await tab.page.locator("dialog").get_by_role("button", name="Send").click()
    await tab.opens("Code breakers")
    await tab.sees("Join me")

    # Only the app's own frame may make requests.
    await tab.page.evaluate("postMessage(JSON.stringify({ eventType: 'web_app_close' }), '*')")
    await app.evaluate(f"parent.postMessage('not JSON', '*'); {APP}.BackButton.show()")
    await expect(tab.sheet.get_by_role("button", name="Back")).to_be_visible()


async def test_no_file_is_public_and_only_loopback_pages_can_be_framed(site):
    origin = site.url.rsplit("/", 2)[0]
    foreign = {"Sec-Fetch-Site": "same-site"}
    async with httpx.AsyncClient(verify=False) as http:
        without_key = await http.get(f"{origin}/js/app.js")
        from_the_app = await http.post(f"{site.url}do/launch", json={}, headers=foreign)
        page = await http.get(site.url)

    assert [each.status_code for each in (without_key, from_the_app)] == [404, 403]
    assert page.headers["Content-Security-Policy"].endswith("; frame-src http://127.0.0.1:*")
