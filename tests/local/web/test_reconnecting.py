"""After a lost connection or a restart, the page shows that it is offline and then catches up."""

from __future__ import annotations

import asyncio

from playwright.async_api import expect

from codemojex.local.access import load_address
from codemojex.local.telegram import LocalTelegram
from codemojex.local.web import Listener, People, Site, Symbols
from tests.local.web.tab import PHONE, Windows
from tests.support.ports import held


async def test_messages_sent_while_disconnected_appear_once_and_in_order(windows, roster, site):
    bo = list(roster.people.values())[1]
    group = next(iter(roster.groups.values()))
    ada = await windows.window("Ada")
    await ada.opens("Code breakers")

    # Cut the connection repeatedly while messages arrive.
    for number in range(12):
        await bo.say(group, f"word {number}")
        if number % 3 == 0:
            site.drop_connections()
        await asyncio.sleep(0.02)

    words = ada.log.locator(".text").filter(has_text="word")
    await expect(words).to_have_text([f"word {number}" for number in range(12)])
    await expect(ada.page.locator("#banner")).to_be_hidden()


async def test_a_page_that_missed_too_many_entries_reloads_its_state(windows, roster, site):
    bo = list(roster.people.values())[1]
    group = next(iter(roster.groups.values()))
    ada = await windows.window("Ada")
    await ada.opens("Code breakers")

    # Before the page can reconnect, add more entries than the feed keeps.
    site.drop_connections()
    for number in range(8):
        await bo.say(group, f"word {number}")
    for _ in range(2_100):
        site.feed.put("deleted", chat=group.id, id=0)

    await ada.sees("word 7")
    words = await ada.log.locator(".text").filter(has_text="word").all_inner_texts()
    assert words == [f"word {number}" for number in range(8)]
    await expect(ada.page.locator("#chat-title")).to_have_text("Code breakers")


async def test_stopping_the_server_shows_the_offline_banner(windows, site):
    ada = await windows.window("Ada")
    await ada.starts()
    await ada.sees("Hi, Ada!")

    await site.stop()

    await expect(ada.page.locator("#banner")).to_contain_text("Offline: the game was stopped")

    await ada.says("hello?")

    await ada.sees_toast("cannot be reached")
    await expect(ada.text).to_have_value("hello?")


async def test_the_page_reconnects_after_the_game_is_restarted(browser, tmp_path):
    # On a phone, the page starts at the chat list.
    key_file = tmp_path / "page.key"
    async with LocalTelegram() as telegram:
        site = await _start_site(telegram, key_file)
        windows = Windows(browser, site.url)
        ada = await windows.window("Ada", size=PHONE)

        await site.stop()

        # The banner shows on the chat list too, and keeps its text while reconnection attempts fail.
        await expect(ada.page.locator("#banner")).to_be_visible()
        for _ in range(2):  # the second attempt starts only after the first has failed
            await ada.page.wait_for_event("websocket")
        await expect(ada.page.locator("#banner")).to_contain_text("Offline: the game was stopped")

    # In the next run, the feed's numbers restart and pass the last one that the page saw.
    with held(load_address(key_file).port):
        async with LocalTelegram() as telegram:
            again = await _start_site(telegram, key_file)
            group = next(iter(telegram.groups.values()))
            for number in range(12):
                await telegram.people[min(telegram.people)].say(group, f"word {number}")

            assert again.url == site.url
            await expect(ada.page.locator("#banner")).to_be_hidden()
            await ada.opens("Code breakers")
            await ada.sees("word 0")
            await ada.sees("word 11")
            await windows.close()
            await again.stop()


async def _start_site(telegram, key_file):
    roster = People(telegram)
    roster.add_defaults()
    site = Site(roster, Symbols({}, ()), Listener(key_file))
    await site.start()
    return site
