"""The buttons in chat that open the Mini App."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest
from structlog.testing import capture_logs
from telegram import MenuButtonCommands, MenuButtonWebApp, WebAppInfo

from codemojex.bot.menu_button import publish_menu_button
from codemojex.local.telegram import LocalTelegram
from codemojex.play.rooms import group_links
from tests.bot.app_links import URL, app_links
from tests.support.clients import plain_http_bot
from tests.support.wording import has_message, message_text

pytestmark = pytest.mark.slow


def served_at(url):
    return pytest.mark.game(miniapp_url=url, miniapp_listen="127.0.0.1:0")


async def test_menu_button_follows_the_setting_unless_the_operator_set_a_custom_button(store):
    async with LocalTelegram() as telegram, plain_http_bot(telegram.token, f"{telegram.url}/bot") as bot:

        async def button_after_start(app_url):
            await publish_menu_button(bot, store, app_url)
            return await bot.get_chat_menu_button()

        for url in (URL, f"{URL}moved", f"{URL}moved"):
            assert await button_after_start(url) == MenuButtonWebApp(
                message_text("menu-button"), WebAppInfo(url)
            )
        assert await button_after_start(None) == MenuButtonCommands()
        assert telegram.responses["setChatMenuButton", 200] == 3

        telegram.set_menu_button("Club", URL)
        for url in (URL, f"{URL}moved", None):
            assert await button_after_start(url) == MenuButtonWebApp("Club", WebAppInfo(URL))


@served_at(URL)
async def test_greeting_more_menu_and_group_board_each_link_to_the_mini_app(game):
    ada = await game.person("Ada")
    await ada.person.allow_messages()
    await game.rest()
    assert ada.chat.messages == []  # the service message gets no reply

    await ada.starts()
    assert app_links(ada.chat.messages[-1]) == [f"{URL}?start=play"]
    assert ada.chat.buttons == [message_text(key) for key in ("step-new", "button-in-chat", "step-help")]
    await ada.presses(message_text("button-in-chat"))
    assert app_links(ada.chat.messages[-1]) == []
    await ada.presses(message_text("card-more"))
    assert app_links(ada.chat.messages[-1]) == [f"{URL}?start=game_{ada.chat.played.id}"]

    group = await game.group("Fruit", "Ada", forum=True)
    topic = game.telegram.groups[group.id].topic("Games")
    await set_main_app(game, None)
    await ada.person.say(game.telegram.groups[group.id], "/new")
    await game.rest()
    assert app_links(last_board(game, group)) == []

    await set_main_app(game, URL)
    await ada.person.say(game.telegram.groups[group.id], "/new", topic=topic)
    await game.rest()
    [link] = app_links(last_board(game, group))
    start_param = game.telegram.mini_apps.from_link(ada.person, link).start_param
    assert group_links.parse(game.telegram.token.encode(), start_param.removeprefix("g_")) == (
        group.id,
        topic.id,
    )


@served_at(URL)
@pytest.mark.game(at=datetime(2026, 12, 1, 12, tzinfo=UTC))
async def test_reminders_and_challenges_open_the_app_with_the_chat_as_second_choice(game):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await set_main_app(game, URL)
    await ada.says("/daily zone UTC", "/daily remind 13:00", "/new")
    await ada.guesses(ada.chat.secret)
    assert app_links(ada.chat.messages[-1]) == []  # "Play again" stays in the chat

    challenge = await ada.sends_inline((await ada.asks_inline())[0])
    assert "?startapp=c_" in app_links(challenge)[0]
    await ada.says("/share")
    await bo.starts(ada.chat.shared_link)
    assert app_links(bo.chat.messages[0]) == [f"{URL}?start=game_{bo.chat.played.id}"]

    await game.pass_time(minutes=61)
    assert app_links(ada.chat.messages[-1]) == [f"{URL}?start=daily"]
    await ada.presses(message_text("button-in-chat"))
    assert has_message(ada.last, "card-day")

    await ada.guesses(ada.chat.secret)
    await ada.says("/share")
    payload = ada.chat.shared_link.partition("start=")[2]
    await bo.starts(payload)
    assert app_links(bo.chat.messages[-2]) == [f"{URL}?start={payload}"]


@served_at(URL)
async def test_play_stays_in_the_chat_in_groups_and_for_screen_readers(game):
    group = await game.group("Fruit", "Ada")
    await group.ada.says("/start")
    await group.ada.alone.says("/settings reader on", "/start")

    for chat, command in ((group, "/new"), (group.ada.alone.chat, "/start play")):
        assert (app_links(chat.messages[-1]), chat.messages[-1].callback_data(command)) == ([], command)


async def set_main_app(game, url):
    game.telegram.set_main_web_app(url)
    await game.app.watched.bot.record.check()


def last_board(game, group):
    return [each for each in game.telegram.groups[group.id].messages if each.callback_data("✅")][-1]


@served_at("http://localhost:8090/")
async def test_plain_http_mini_app_url_gets_no_app_buttons(game):
    ada = await game.person("Ada")
    await ada.starts()

    assert app_links(ada.chat.messages[-1]) == []
    assert game.telegram.world.menu_button(ada.id) == {"type": "commands"}
    assert {request.status for request in game.telegram.requests} == {200}


@served_at(URL)
async def test_a_message_is_sent_without_the_button_if_telegram_rejects_its_address(game):
    ada = await game.person("Ada")
    refusal = f"Bad Request: inline keyboard button Web App URL '{URL}' is invalid: Wrong HTTP URL"
    game.telegram.fail_next("sendMessage", status=400, description=refusal)

    with capture_logs() as logs:
        await ada.starts()

    greeting = ada.chat.messages[-1]
    assert (app_links(greeting), greeting.callback_data("/start play")) == ([], "/start play")
    assert "miniapp.button_rejected" in [line.get("event_key") for line in logs]
