"""The days after the first: what opens, the streak, friends who came by a link, and midnight."""

from __future__ import annotations

import re
from datetime import UTC, datetime, timedelta

import pytest
from playwright.async_api import expect

from tests.miniapp.page.app import FAR, SECRET
from tests.miniapp.page.dailies import TUESDAY_NOON, daily_secret, finishes_daily, reopens
from tests.miniapp.page.devices import LARGE_DARK, LARGE_LIGHT, SMALL_LIGHT, on
from tests.support.wording import message_text

BEFORE_MIDNIGHT = datetime(2026, 12, 1, 23, 58, tzinfo=UTC)

pytestmark = pytest.mark.game(secret=SECRET, at=TUESDAY_NOON)


async def befriends(player, link: str) -> None:
    app = await player.open_app(link)
    await app.client.call("POST", "api/friends", {"token": link.partition("daily_")[2]})
    await app.close()


@on(LARGE_LIGHT)
async def test_the_app_opens_on_todays_daily_with_the_streak_and_the_friend_to_beat(game, phones):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await befriends(bo, await finishes_daily(game, ada))
    await ada.says("/new")
    await ada.guesses(FAR)
    await game.pass_time(days=1)
    await finishes_daily(game, bo, guess_count=3)

    phone = await phones.of("Ada")
    app = await phone.launches()
    await expect(app.header).to_contain_text(message_text("app-daily"))
    await app.reads(message_text("app-streak-so-far", n=1))
    await app.reads(message_text("app-rival-cracked", name="Bo", n=3))
    await app.check("second-1-board")

    await app.cracks(await daily_secret(game))
    app = await reopens(phone, "ending")
    await app.reads(message_text("app-duel-won", name="Bo"))
    await app.check("second-2-ending")
    await app.taps(message_text("app-continue"))
    await expect(app.results).to_contain_text([FAR])


@on(SMALL_LIGHT)
async def test_the_ending_marks_a_saved_streak_and_a_full_week(game, phones):
    ada = await game.person("Ada")
    for days in (1, 1, 1, 1, 2):
        await finishes_daily(game, ada)
        await game.pass_time(days=days)
    saved, week = message_text("app-streak-saved"), message_text("app-streak-weeks", n=1)

    phone = await phones.of("Ada")
    app = await phone.launches()
    await app.cracks(await daily_secret(game))
    await app.reads(saved)
    await expect(app.main).not_to_contain_text(week)
    await app.check("streak-1-saved")

    await game.pass_time(days=1)
    app = await reopens(phone)
    await app.cracks(await daily_secret(game))
    await app.reads(week)
    await app.check("streak-2-week")
    await expect(app.main).not_to_contain_text(saved)


@on(LARGE_DARK)
async def test_the_main_button_tells_someone_who_came_by_a_link_who_won(game, phones):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    link = await finishes_daily(game, ada, guess_count=3)
    phone = await phones.native()
    app = await phone.loads(game.telegram.mini_apps.from_link(bo.person, link))
    await expect(app.button(message_text("app-compare", name="Ada"))).to_be_visible()
    await app.guesses((await daily_secret(game))[::-1])

    await phone.page.goto("about:blank")
    app = await phone.loads(game.telegram.mini_apps.from_link(bo.person, link.partition("=")[0]))
    await app.cracks(await daily_secret(game))
    await expect(app.main_button).to_have_text(message_text("app-compare-result", name="Ada"))
    await expect(app.main.get_by_text(message_text("app-compare-about"))).to_be_in_viewport(ratio=1)
    await app.check("link-1-ending")

    await app.main_button.tap()
    await phone.received("request_write_access")  # the result does not wait for an answer
    verdict = message_text("app-duel-won", name="Ada")
    await expect(app.main.get_by_role("heading", name=verdict)).to_be_in_viewport(ratio=1)
    await expect(app.announcements).to_contain_text(verdict)
    await expect(app.main_button).to_have_text(message_text("app-share"))
    await app.check("link-2-won")


@pytest.mark.parametrize(
    "taps",
    [
        ("app-share",),
        ("app-menu", "app-friends", "app-friends-invite"),
        ("app-daily", "app-race", "app-room-create", "app-room-invite"),
    ],
    ids=lambda taps: taps[-1],
)
@pytest.mark.parametrize("answer", ["Allow", "Cancel"])
async def test_sharing_and_inviting_ask_once_for_permission_to_send_messages(game, phones, taps, answer):
    await game.group("Fruit", "Ada")
    await finishes_daily(game, await game.person("Ada"))
    phone = await phones.of("Ada")
    app = await phone.launches(screen="ending")

    await app.taps(*map(message_text, taps))
    await phone.answers_prompt(answer)
    await phone.shares_to("Fruit")
    await app.taps(message_text(taps[-1]))
    await phone.shares_to("Fruit")

    assert (await phone.requests()).count("request_write_access") == 1


@on(LARGE_LIGHT)
@pytest.mark.game(secret=SECRET, at=BEFORE_MIDNIGHT)
async def test_a_daily_begun_before_midnight_opens_first_and_counts_for_its_day(game, phones):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    link = await finishes_daily(game, ada, guess_count=3)
    await befriends(bo, link)
    secret = await daily_secret(game)
    phone = await phones.native()
    app = await phone.loads(game.telegram.mini_apps.from_link(bo.person, link))
    await app.guesses(secret[::-1])
    await expect(app.frame.get_by_role("timer")).to_contain_text(re.compile(r"1[012]:\d\d"))
    await phone.page.goto("about:blank")

    await game.pass_time(minutes=7)
    app = await phone.loads(game.telegram.mini_apps.from_link(bo.person, link))
    await expect(app.results).to_have_count(1)
    await expect(app.frame.get_by_role("timer")).to_contain_text(re.compile(r"⏳ [345]:\d\d"))
    await expect(app.header).to_contain_text(message_text("app-closes-soon"))
    await app.check("midnight-1-grace")
    await app.cracks(secret)

    await expect(app.header).to_contain_text("December 1")
    await app.reads(message_text("app-streak-days", n=1))
    await app.reads(message_text("app-duel-won", name="Ada"))
    await app.check("midnight-2-finished")
    await expect(app.main.locator(".primary")).to_have_text([message_text("app-daily-play-new")])
    await app.main_button.tap()
    await app.reads(message_text("app-streak-so-far", n=1))
    assert [each.day for each in await game.played()] == ["2026-12-01", "2026-12-02"]


@on(LARGE_DARK)
@pytest.mark.game(secret=SECRET, at=BEFORE_MIDNIGHT)
@pytest.mark.parametrize("stays_open", [False, True], ids=["closed", "open"])
async def test_after_the_grace_period_the_app_says_that_the_day_ended(game, phones, stays_open):
    phone = await phones.of("Ada")
    app = await phone.launches()
    await app.switches_to(message_text("app-daily"))
    await expect(app.header).to_contain_text(message_text("app-daily"))
    await app.guesses((await daily_secret(game))[::-1])
    if not stays_open:
        await phone.closes_app()

    await game.pass_time(minutes=13)
    if not stays_open:
        app = await phone.launches(screen="ending")

    await expect(app.title).to_have_text(message_text("app-ended-day-over"))
    await app.check("midnight-3-ended")
    await expect(app.main_button).to_have_text(message_text("app-daily-play-new"))
    await app.main_button.tap()
    await app.shows("board")
    app = await reopens(phone)
    await expect(app.rows).to_have_count(0)
    assert [each.day for each in await game.played() if each.day] == ["2026-12-01", "2026-12-02"]


async def test_a_daily_whose_time_is_up_offers_the_new_one_before_the_server_closes_it(game, phones):
    await finishes_daily(game, await game.person("Ada"))
    await game.pass_time(days=1)
    phone = await phones.of("Ada")
    await phone.page.clock.install()
    app = await phone.launches()
    await app.check("midnight-0-daytime")
    await expect(app.frame.get_by_role("timer")).to_have_count(0)

    await phone.page.clock.set_system_time(datetime.now(UTC) + timedelta(hours=12, minutes=11))

    await app.reads(message_text("app-ended-day-over"))
    await expect(app.button(message_text("app-daily-play-new"))).to_be_visible()
    await expect(app.submit).to_have_count(0)
    await app.check("midnight-4-closing")


@pytest.mark.game(secret=SECRET, at=BEFORE_MIDNIGHT)
async def test_an_invitation_lasts_until_the_end_of_the_next_day(game, phones):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    link = await finishes_daily(game, ada, guess_count=3)
    phone, offer = await phones.native(), message_text("app-compare", name="Ada")
    app = await phone.loads(game.telegram.mini_apps.from_link(bo.person, link))
    await expect(app.button(offer)).to_be_visible()
    await app.cracks(await daily_secret(game))

    for hours, count in ((2, 1), (24, 0)):
        await phone.page.goto("about:blank")
        await game.pass_time(hours=hours)
        app = await phone.loads(game.telegram.mini_apps.from_link(bo.person, link.partition("=")[0]))
        await app.guesses((await daily_secret(game))[::-1])
        await expect(app.button(offer)).to_have_count(count)
