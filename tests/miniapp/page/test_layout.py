"""Screens that are short of space, and screens that replace the game."""

from __future__ import annotations

import itertools
import random

import pytest
from playwright.async_api import expect

from codemojex.play.people import access
from tests.miniapp.page.app import FAR, SECRET
from tests.miniapp.page.dailies import TUESDAY_NOON, finishes_daily
from tests.miniapp.page.devices import SMALL_DARK, SMALL_LIGHT, on
from tests.support.wording import level_name, message_text


@on(SMALL_LIGHT)
async def test_a_crowded_expert_game_shows_four_guesses_on_a_small_phone(game, phones):
    group = await game.group("Fruit", "Ada", "Bo", "Cy")
    await group.ada.says("/new expert")
    (played,) = await game.played()
    guesses = [played.secret[shift:] + played.secret[:shift] for shift in range(1, 5)]
    for player, guess in zip((group.ada, group.cy, group.ada, group.bo), guesses, strict=True):
        await player.guesses(guess)
    await group.ada.says("/giveup")
    phone = await phones.of("Bo", chat="Fruit")
    app = await phone.launches(phone.log.get_by_role("link", name=message_text("open-app")).last)

    async def shows_every_guess() -> None:
        await expect(app.results).to_have_count(4)
        for row in await app.results.all():
            await expect(row).to_be_in_viewport(ratio=0.9)

    await app.reads(message_text("app-vote", votes=1, needed=2))
    await shows_every_guess()
    await app.check("crowded-1-vote")

    await app.taps(message_text("app-close"))
    await expect(app.main).not_to_contain_text(message_text("app-vote", votes=1, needed=2))
    await expect(app.button(message_text("app-hide-tips"))).to_be_visible()
    await shows_every_guess()

    await app.taps(message_text("app-hide-tips"))
    await expect(app.button(message_text("app-only-mine"))).to_be_visible()
    await shows_every_guess()
    await app.check("crowded-2-players")


@on(SMALL_DARK)
@pytest.mark.game(secret=SECRET)
async def test_a_player_can_leave_a_race_from_the_menu(game, phones):
    app = await (await phones.of("Ada")).launches()
    await app.switches_to(message_text("app-race"))
    await app.taps(message_text("app-room-create"), message_text("app-start"))
    await app.guesses(FAR)
    await app.taps(message_text("app-menu"))
    await app.check("leaving-1-menu")

    await app.taps(message_text("app-room-leave"))
    await expect(app.sheet).to_contain_text(message_text("app-leave-title"))
    await app.taps(message_text("app-room-leave"))
    await expect(app.header).to_contain_text(message_text("app-title-solo", level=level_name("first")))
    await expect(app.rows).to_have_count(0)


@on(SMALL_DARK)
async def test_thirty_friends_with_hostile_names_fit_on_a_small_phone(phones):
    names = ["<img src=x onerror=alert(1)>{n}", "W" * 64, "\u202eEve $& {name}"]
    contacts = [{"key": f"k{index}", "name": names[index % 3]} for index in range(30)]
    progress = itertools.cycle(["cracked", "missed", "playing", "not_started"])
    result = {"you": False, "guesses": 10, "hints": 2, "leading": False, "days_won": 7}
    friends = {
        "day": "2026-01-01",
        "limit": 30,
        "results": [
            {**result, "key": None, "name": None, "you": True, "progress": "cracked", "leading": True},
            *({**result, **contact, "progress": next(progress)} for contact in contacts),
        ],
        "distribution": [{"guesses": n or None, "players": 3**n} for n in range(13)],
        **dict.fromkeys(("received", "sent", "suggestions"), contacts[:3]),
    }
    phone = await phones.of("Ada")
    await phone.page.route("**/api/friends", lambda route: route.fulfill(json={"friends": friends}))
    app = await phone.launches()

    await app.taps(message_text("app-menu"), message_text("app-friends"))

    await expect(app.sheet.locator("ol.people li")).to_have_count(31)
    await expect(app.sheet).to_contain_text(names[0])
    await expect(app.frame.locator("img")).to_have_count(0)
    await app.check("friends-1-crowded")


@on(SMALL_LIGHT)
async def test_a_banned_player_gets_a_notice_instead_of_a_game(game, phones):
    phone = await phones.of("Ada")
    phone.expected.append("status of 403")
    ada = await game.person("Ada")
    await ada.says("/start")
    runner = game.app.watched.miniapp.services.runner
    await game.app.store.transact(
        lambda tx: access.ban(tx, ada.id, runner.rules.hash_id(ada.id), game.clock())
    )

    app = await phone.launches(screen="problem")
    await expect(app.title).to_have_text(message_text("app-banned-title"))
    await app.check("banned")
    await app.taps(message_text("app-close"))
    await expect(phone.sheet).to_be_hidden()


# Measures the board with and without the hint offer and a marked row. Setting the page's state directly, instead of
# tapping, lets one resize serve all four.
_MEASURE = """async (height) => {
  while (innerHeight !== height) await new Promise(setTimeout);
  const { name } = performance.getEntriesByType("resource").find((each) => each.name.endsWith("/state.js"));
  const { state, update } = await import(name);
  const { id, guesses: [{ symbols }] } = state.game;
  const shows = (selector) => document.querySelector(selector)?.offsetHeight > 0;
  const boards = [];
  for (const dismissedHintOffer of [id, 0]) {
    for (const slots of [symbols.map(() => null), symbols]) {
      await update({ dismissedHintOffer, draft: { slots, selected: null } });
      const list = document.querySelector(".history .rows");
      const { top, bottom } = list.getBoundingClientRect();
      const rows = [...list.querySelectorAll(".tiles")].map((each) => each.getBoundingClientRect());
      boards.push({
        guesses: rows.filter((row) => row.top >= top - 1 && row.bottom <= bottom + 1).length,
        code: shows(".history .code"),
        offer: shows(".hint-offer"),
        mark: shows(".contradicted"),
        scrollbar: getComputedStyle(list).backgroundImage !== "none",
      });
    }
  }
  return boards;
}"""


@pytest.mark.timeout(900)  # 277 heights take over a minute, and much longer on a busy machine
@pytest.mark.game(secret=None, dice=7, at=TUESDAY_NOON)
@pytest.mark.parametrize(("kind", "width", "guess_count"), [("daily", 360, 8), ("group", 390, 6)])
async def test_a_taller_phone_never_shows_fewer_guesses(game, phones, kind, width, guess_count):
    ada = await game.person("Ada")
    await finishes_daily(game, ada)
    await game.pass_time(days=1)
    if kind == "daily":
        await (player := await ada.open_app()).daily()
        link = "https://t.me/codemojex_bot?startapp"
    else:
        group = await game.group("Fruit", "Ada", "Bo")
        await group.ada.says("/new hard")
        await group.bo.guesses(group.secret[::-1])
        player, link = await group.ada.open_app(), group.app_link
    wrong = list(itertools.permutations(player.secret))[1:-1]
    await player.guess(*random.Random(1).sample(wrong, guess_count - len(player.board.feed)))
    phone = await phones.native()
    app = await phone.loads(game.telegram.mini_apps.from_link(ada.person, link))
    await phone.sends("viewport_changed", height=1000, is_state_stable=True)  # only the window limits it now

    boards = {}
    for height in range(568, 845):
        await phone.page.set_viewport_size({"width": width, "height": height})
        boards[height] = await app.frame.evaluate(_MEASURE, height)

    for variant in zip(*boards.values(), strict=True):
        counts = [board["guesses"] for board in variant]
        assert counts == sorted(counts)
        for board in variant:
            if board["guesses"] < guess_count:
                assert (board["code"], board["offer"], board["scrollbar"]) == (False, False, True)
    assert [board["guesses"] for board in boards[640]] == [guess_count] * 4
    assert [(board["offer"], board["mark"]) for board in boards[844]] == list(
        itertools.product([False, True], repeat=2)
    )
    await phone.page.set_viewport_size({"width": width, "height": 568})
    await app.check(f"heights-{kind}")
