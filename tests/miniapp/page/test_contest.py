"""Open app on a group's post joins its contest, and the ending says what the chat's result says about it."""

from __future__ import annotations

import math

import pytest
from playwright.async_api import expect

from codemojex.play.actions.runner import Runner
from tests.flows.contests import JOIN, play
from tests.miniapp.page.dailies import TUESDAY_NOON, daily_secret
from tests.miniapp.page.devices import Device, on
from tests.support.wording import message_text

pytestmark = pytest.mark.game(at=TUESDAY_NOON)

PHONE = Device(400, 730, "light")


@on(PHONE)
@pytest.mark.parametrize("language", ["en", "ru"])
@pytest.mark.parametrize(
    "titles", [["Fruit"], ["Fruit", "Семья Ивановых", "Thursday quiz <b>night</b>"]], ids=len
)
async def test_the_ending_names_each_group_with_the_rank_and_the_way_to_leave(game, phones, titles, language):
    await game.person("Ada", language=language)
    for title in titles:
        group = await game.group(title, "Ada", "Bo")
        await group.bo.says("/daily")
        await group.bo.presses(JOIN)
        if title != "Fruit":
            await group.ada.presses(JOIN)
    await play(group.bo, 2)
    phone = await phones.of("Ada", chat="Fruit")

    app = await phone.launches(phone.log.get_by_text(message_text("open-app")).last)
    await app.composes(await daily_secret(game))
    await app.taps(message_text("app-submit", language=language))
    await app.shows("ending")

    rank = message_text("rank", language=language, n=1, of=2)
    name = "Fruit" if len(titles) > 1 else message_text("contest-your-group", language=language)
    await app.reads(message_text("contest-standing", language=language, n=2, group=name, rank=rank))
    await expect(app.frame.locator("section.card p", has_text=rank)).to_have_count(len(titles))
    await app.check(f"contest-{len(titles)}-{language}")
    await phone.is_sent_to_chat(app.button(message_text("app-my-groups", language=language)), "groups")


@on(PHONE)
async def test_play_in_chat_from_a_full_server_keeps_the_posts_link(game, phones, monkeypatch):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/daily")
    phone = await phones.of("Ada", chat="Fruit")
    phone.expected.append("status of 503")
    monkeypatch.setattr(Runner, "waited_s", math.inf)

    app = await phone.launches(phone.log.get_by_text(message_text("open-app")).last, screen="problem")

    payload = group.app_link.partition("startapp=")[2]
    await phone.is_sent_to_chat(app.button(message_text("app-play-in-chat")), payload)


@on(PHONE)
async def test_a_player_who_could_not_be_listed_is_told_at_once_and_at_the_end(game, phones):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.bo.says("/daily")
    group.group.hide_members()
    phone = await phones.of("Ada", chat="Fruit")

    app = await phone.launches(phone.log.get_by_text(message_text("open-app")).last)
    await expect(app.announcements).to_contain_text(message_text("contest-left-out"))
    await app.cracks(await daily_secret(game))

    await expect(app.frame.locator("section.card", has_text=message_text("contest-left-out"))).to_be_visible()
    await app.check("contest-left-out")
