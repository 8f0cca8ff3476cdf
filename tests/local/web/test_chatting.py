"""The web client's chat features: links, commands, files, formatting, day separators, alerts and scrolling."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

from playwright.async_api import expect

from codemojex.bot.handlers import command_table
from tests.local.telegram.conftest import client
from tests.local.web.tab import PHONE

# A browser reports a new address some time after the page has set it.
WITHHOLD_HASH_CHANGES = 'addEventListener("hashchange", (event) => event.stopImmediatePropagation(), true)'


async def test_text_typed_right_after_a_switch_is_sent_by_that_person_to_that_chat(windows):
    ada, tab = await windows.window("Ada"), await windows.window("Cy")
    await ada.opens("Code breakers")
    await tab.starts()
    await tab.sees("Hi, Cy!")
    await tab.page.evaluate(WITHHOLD_HASH_CHANGES)

    await tab.opens("Code breakers")
    assert await tab.page.title() == "Code breakers · Cy"
    await tab.becomes("Bo")
    await tab.says("Good morning")

    await expect(await ada.sees("Good morning")).to_contain_text("Bo")


async def test_the_browsers_back_and_forward_buttons_retrace_the_opened_chats(windows):
    ada = await windows.window("Ada", size=PHONE)
    await ada.opens("Code breakers")
    await ada.page.get_by_role("button", name="Back to chats").click()
    await ada.opens("codemojex")

    await ada.page.go_back()
    await expect(ada.log).to_be_hidden()
    await ada.page.go_back()
    await expect(ada.page).to_have_title("Code breakers · Ada")
    await ada.page.go_forward()
    await expect(ada.log).to_be_hidden()


async def test_a_deep_link_in_a_message_joins_a_room_as_in_telegram(windows):
    ada, bo = await windows.window("Ada"), await windows.window("Bo")
    await ada.starts()
    await ada.says("/invite")
    link = (await ada.sees("t.me/codemojex_bot?start=")).get_by_role("link").first
    address = await link.get_attribute("href")
    await ada.opens("Code breakers")
    await ada.says(f"Come along: {address}")

    await bo.opens("Code breakers")
    await (await bo.sees("Come along")).get_by_role("link").click()

    await expect(bo.page.locator("#chat-title")).to_have_text("codemojex")
    await bo.sees("Ada")
    await ada.opens("codemojex")
    await ada.sees("Bo")


async def test_clicking_a_command_in_a_message_sends_it(windows):
    ada = await windows.window("Ada")
    await ada.starts()

    await ada.says("/privacy")
    page = await ada.sees("/privacy export")
    # "/privacy export" has an argument, so it is shown as code and not as a button.
    await expect(page.get_by_role("button", name="/privacy")).to_have_count(0)
    await page.get_by_role("button", name="/settings").first.click()

    await expect(ada.log.locator("[data-id]").filter(has_text="/settings")).to_have_count(2)


async def test_typing_a_slash_lists_the_bot_commands(windows):
    ada = await windows.window("Ada")
    await ada.starts()

    await ada.text.press_sequentially("/")
    option_count = await ada.page.get_by_role("option").count()
    await ada.text.press_sequentially("se")

    await expect(ada.page.get_by_role("option")).to_have_count(1)
    assert option_count == len(command_table().menu())

    await ada.text.press("Tab")

    await expect(ada.text).to_have_value("/settings ")
    await expect(ada.page.get_by_role("listbox")).to_be_hidden()


async def test_an_export_can_be_saved(windows):
    ada = await windows.window("Ada")
    await ada.starts()
    await ada.sees("Hi, Ada!")

    await ada.says("/privacy export")
    file = ada.log.get_by_role("link", name="Download")
    async with ada.page.expect_download() as saving:
        await file.click()
    saved = await (await saving.value).path()

    assert '"Ada"' in saved.read_text("utf-8")


async def test_html_formatting_is_rendered_as_elements(windows, game, roster):
    ada = await windows.window("Ada")
    await ada.starts()
    await ada.sees("Hi, Ada!")
    html = (
        "🦊🦊 <b>bold <i>and italic</i></b> <u>u</u> <s>s</s> <code>a &lt;b&gt; c</code>\n"
        '<a href="https://example.org/?q=1">a link</a> <tg-spoiler>the end</tg-spoiler>\n'
        "<blockquote>quoted</blockquote><pre>first\n  second</pre>"
    )

    async with client(game.telegram) as bot:
        await bot.send_message(next(iter(roster.people)), html, parse_mode="HTML")
    message = await ada.sees("bold and italic")

    for tag, words in {
        "strong": "bold and italic",
        "strong em": "and italic",
        "u": "u",
        "s": "s",
        "code": "a <b> c",
        "blockquote": "quoted",
        "pre": "first\n  second",
    }.items():
        await expect(message.locator(tag)).to_have_text(words)
    link = message.get_by_role("link", name="a link")
    assert await link.get_attribute("href") == "https://example.org/?q=1"
    assert "noopener" in (await link.get_attribute("rel") or "")
    spoiler = message.get_by_role("button", name="Hidden text")
    await spoiler.click()
    await expect(message.locator(".spoiler.shown")).to_have_text("the end")


async def test_a_link_sends_only_the_first_word_of_a_command_and_code_is_copied_whole(windows, game, roster):
    ada = await windows.window("Ada")
    await ada.page.context.grant_permissions(["clipboard-read", "clipboard-write"])
    await ada.starts()
    async with client(game.telegram) as bot:
        await bot.send_message(next(iter(roster.people)), "Try /help levels or <code>/unpin 3</code>", "HTML")
    message = await ada.sees("Try /help")

    await message.locator("code").click()
    await ada.sees_toast("Copied")
    await message.get_by_role("button", name="/help").click()

    assert await ada.page.evaluate("navigator.clipboard.readText()") == "/unpin 3"
    await expect(ada.log.locator(".mine .text")).to_have_text(["/start", "/help"])


async def test_a_narrow_window_gives_a_row_equal_buttons_and_cuts_a_long_label(windows, game, roster):
    ada = await windows.window("Ada", size=(400, 760))
    await ada.opens("codemojex")
    await ada.starts()
    row = [{"text": label, "callback_data": "x"} for label in ("Much too long for a third", "Go", "🍎")]
    async with client(game.telegram) as bot:
        markup = {"reply_markup": {"inline_keyboard": [row]}}
        await bot.send_message(next(iter(roster.people)), "Choose", api_kwargs=markup)
    keys = (await ada.sees("Choose")).locator(".key")

    shown = await keys.evaluate_all(
        "keys => keys.map(key => [key.offsetWidth, key.scrollWidth > key.clientWidth])"
    )

    assert shown == [[108, True], [108, False], [108, False]]
    await expect(keys.first).to_have_css("text-overflow", "ellipsis")


async def test_an_alert_stays_open_until_it_is_dismissed(windows, game, roster, site):
    ada = await windows.window("Ada")
    person = next(iter(roster.people))

    site.feed.put("answer", press="1", person=person, text="You have no hints left", alert=True)

    dialog = ada.page.get_by_role("dialog")
    await expect(dialog).to_contain_text("You have no hints left")
    await dialog.get_by_role("button", name="OK").click()
    await expect(dialog).to_have_count(0)


async def test_a_day_separator_precedes_each_days_messages(windows, roster):
    ada, bo = list(roster.people.values())[:2]
    group = next(iter(roster.groups.values()))
    await bo.say(group, "Until then", at=datetime.now(UTC) - timedelta(days=1))
    await ada.say(group, "Here we are")

    tab = await windows.window("Ada")
    await tab.opens("Code breakers")

    days = await tab.log.locator(".day").all_inner_texts()
    assert days[-2:] == ["Yesterday", "Today"]


async def test_a_new_message_keeps_the_scroll_position_and_shows_a_counter(windows, roster, game):
    bo = list(roster.people.values())[1]
    group = next(iter(roster.groups.values()))
    await game.rest()
    for number in range(450):
        await bo.say(group, f"message {number}")
    ada = await windows.window("Ada")
    await ada.opens("Code breakers")
    await ada.sees("message 449")
    await expect(ada.log.locator("[data-id]")).to_have_count(200)

    await ada.log.evaluate("log => log.scrollTop = 500")
    await expect(ada.page.locator("#down")).to_be_visible()
    await bo.say(group, "and one more")
    await expect(ada.page.get_by_role("button", name="Jump to latest: 1 new")).to_be_visible()

    assert await ada.log.evaluate("log => log.scrollTop") == 500

    await ada.page.get_by_role("button", name="Show earlier messages").click()
    await ada.page.locator("#down").click()

    await expect(ada.page.locator("#down")).to_be_hidden()
    await expect(ada.log.locator("[data-id]")).to_have_count(400)


async def test_a_refused_message_is_restored_to_the_text_box_with_a_toast(windows, roster):
    ada = await windows.window("Ada")
    await ada.starts()
    await ada.sees("Hi, Ada!")
    await next(iter(roster.people.values())).block()

    await ada.says("hello?")

    await ada.sees_toast("The bot is blocked")
    await expect(ada.text).to_have_value("hello?")
