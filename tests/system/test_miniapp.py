"""The Mini App with each role in a process of its own."""

from __future__ import annotations

import asyncio

from codemojex.local.miniapp_client import MiniAppClient, open_http
from codemojex.local.telegram import LocalTelegram
from tests.bot.app_links import URL, app_links
from tests.support.ports import free_ports
from tests.support.waiting import until
from tests.system.deployment import TOKEN, Deployment


async def test_app_link_from_a_separate_notifier_works_and_its_stream_ends_cleanly_at_shutdown(
    short_folder, sqlite_url, valkey_url, queue
):
    listen = f"127.0.0.1:{free_ports(1)[0]}"
    settings = {"GUESS_QUEUE": queue, "NOTIFY_QUEUE": f"{queue}.notify"}
    settings |= {"MINIAPP_URL": URL, "MINIAPP_LISTEN": listen}
    async with LocalTelegram(TOKEN) as telegram, open_http() as http:
        telegram.set_main_web_app(URL)
        deployment = Deployment(short_folder, sqlite_url, valkey_url, settings, telegram_url=telegram.url)
        try:
            bot = deployment.start("bot", "--no-notifier")
            deployment.start("notifier")  # with the same MINIAPP_LISTEN, which it must leave alone
            ada = telegram.person("Ada")
            group = telegram.group("Fruit", members=[ada])
            await ada.say(group, "/new")

            async def has_a_link():
                return any(map(app_links, group.messages))

            await until(has_a_link, "the group's board links to the Mini App")
            [link] = (link for message in group.messages for link in app_links(message))
            launch = telegram.mini_apps.from_link(ada, link, group)
            client = MiniAppClient(http, f"http://{listen}/", launch.init_data)
            game = (await client.call("GET", "api/session"))["game"]
            assert game["kind"] == "group"

            async with client.stream(game["id"]) as events:
                assert (await anext(events)).data["id"] == game["id"]
                assert await asyncio.to_thread(bot.stop) == 0
                assert [event.name async for event in events] == ["room"]
        finally:
            await deployment.close()
