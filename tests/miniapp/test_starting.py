"""What opens at launch, the theme of a new game, and solo games for the members of a room."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from codemojex.game.keyboards import THEMES
from codemojex.texts import deep_links
from tests.miniapp.scenes import scene

pytestmark = pytest.mark.game(secret=None, dice=7, usual="")

NOON = datetime(2026, 12, 1, 12, tzinfo=UTC)


async def start(api, player, path="api/games", **body):
    return (await api.ok(player, "POST", path, body))["game"]


def test_each_payload_names_its_target_and_garbage_names_none():
    targets = {
        "new": ("solo", None),
        "daily": ("daily", None),
        "daily_AB12": ("daily", "AB12"),
        "daily_<b>": ("daily", None),
        "c_AB12": ("challenge", "AB12"),
        "r_K7XM2P": ("room", "K7XM2P"),
        deep_links.game_payload(42): ("game", "42"),
        "rematch_7": ("rematch", "7"),
    }
    garbage = (
        "",
        "newer",
        "game_",
        "game_0",
        "game_-1",
        "game_1/x",
        "game_١",
        "game_" + "9" * 19,
        "c_",
        "\0",
    )

    for payload, target in (targets | dict.fromkeys(garbage)).items():
        assert deep_links.parse_app_target(payload) == (target and deep_links.AppTarget(*target)), payload


@pytest.mark.slow
async def test_start_param_wins_over_the_query_which_cannot_select_a_group(game, api):
    group = await game.group("Fruit", "Ada")
    await group.ada.says("/new")
    payload = group.app_link.partition("startapp=")[2]

    unsigned = await api.ok(group.ada, "GET", f"api/session?start={payload}")
    signed = await api.ok(group.ada, "GET", "api/session?start=daily", start_param=payload)

    assert (unsigned["launch"], unsigned["group"], unsigned["game"]) == (None, None, None)
    assert (signed["launch"]["kind"], signed["game"]["kind"]) == ("group", "group")
    for start_param, launch in ((None, {"kind": "game", "code": "42"}), ("junk", None)):
        session = await api.ok(group.ada, "GET", "api/session?start=game_42", start_param=start_param)
        assert session["launch"] == launch
    assert signed["chat_link"] == group.app_link.partition("?")[0]


@pytest.mark.slow
async def test_choosing_a_theme_replaces_an_unplayed_game(game, api):
    ada = await game.person("Ada")
    session = await api.ok(ada, "GET", "api/session")
    samples = {theme["name"]: theme["symbols"] for theme in session["themes"]}
    assert samples.keys() == THEMES.keys() == (await api.ok(ada, "GET", "texts/ru.json"))["themes"].keys()
    assert (await start(api, ada))["theme"] == session["theme"]

    board = await start(api, ada, theme="animals")

    assert (board["theme"], board["keys"][:4]) == ("animals", samples["animals"])
    assert (await start(api, ada))["id"] == (await start(api, ada, theme="animals"))["id"] == board["id"]
    for body in ({"theme": "cars"}, {"solo": True, "group": True}):
        assert (await api.request(ada, "POST", "api/games", body)).error == (400, "bad_request")


@pytest.mark.slow
async def test_a_member_plays_solo_after_a_race_and_takes_part_in_the_next(game, api):
    playing = await scene(game, "room")
    ada, bo = playing.ada, await game.person("Bo")
    await playing.app.guess(playing.app.secret)

    solo = await start(api, ada, solo=True, level="easy")

    session = await api.ok(ada, "GET", "api/session")
    assert (solo["kind"], session["game"]["id"], len(session["room"]["members"])) == ("solo", solo["id"], 2)
    assert (await api.ok(bo, "GET", "api/session"))["game"] is None
    await ada.guesses(ada.chat.secret[::-1])
    assert len((await start(api, ada))["guesses"]) == 1  # the chat and the default follow the solo game

    race = await start(api, bo)
    assert (race["kind"], (await api.ok(ada, "GET", "api/session"))["game"]["id"]) == ("room", race["id"])
    assert (await start(api, ada, solo=True))["id"] == solo["id"]


@pytest.mark.slow
@pytest.mark.parametrize("way_back", [("POST", "api/room/games"), ("PUT", "api/room")], ids=" ".join)
async def test_a_member_who_chooses_solo_during_a_race_can_return_to_it(game, api, way_back):
    playing = await scene(game, "room")
    ada, race_id, secret = playing.ada, playing.app.board.id, playing.app.secret
    await playing.app.guess(secret[::-1])

    solo = await start(api, ada, solo=True)
    session = await api.ok(ada, "GET", "api/session")
    assert (solo["kind"], session["game"]["id"], session["room"]["game_id"]) == ("solo", solo["id"], race_id)

    await api.ok(ada, *way_back)
    await ada.guesses(secret)
    assert (playing.app.board.ending.won, len(playing.app.board.guesses)) == (True, 2)


@pytest.mark.slow
@pytest.mark.game(at=NOON, secret=None, dice=7, usual="")
async def test_the_daily_opens_first_unless_another_game_had_a_guess_today(game, api):
    ada = await game.person("Ada")
    app = await ada.open_app()

    async def opens_daily():
        return (await api.ok(ada, "GET", "api/session"))["daily"]["opens_first"]

    assert not await opens_daily()  # a newcomer plays the first level
    await app.new_game()
    await app.guess(app.secret[::-1])
    assert not await opens_daily()

    await game.pass_time(days=1)
    assert await opens_daily()
    await app.guess(app.secret[1:] + app.secret[0])
    assert not await opens_daily()
    await app.guess(app.secret)
    assert await opens_daily()

    await app.daily()
    await app.guess(app.secret)
    assert await opens_daily()  # its result, not a new game
    await app.new_game()
    assert await opens_daily()


@pytest.mark.slow
@pytest.mark.game(at=NOON, secret=None, dice=7, usual="")
async def test_a_race_opens_first_before_its_first_guess(game, api):
    playing = await scene(game, "room")
    await playing.app.guess(playing.app.secret)

    await playing.other.start_room_game()

    session = await api.ok(playing.ada, "GET", "api/session")
    assert (session["game"]["kind"], session["daily"]["opens_first"]) == ("room", False)


@pytest.mark.slow
@pytest.mark.game(at=NOON, secret=None, dice=7, usual="")
async def test_the_session_has_the_streak_for_as_long_as_it_can_be_extended(game, api):
    ada = await game.person("Ada")
    app = await ada.open_app()
    await app.daily()
    await app.guess(app.secret)
    await app.close()

    streaks = []
    for _ in range(4):
        streaks.append((await api.ok(ada, "GET", "api/session"))["daily"]["streak"])
        await game.pass_time(days=1)

    assert streaks == [1, 1, 1, 0]


@pytest.mark.slow
@pytest.mark.game(at=datetime(2026, 12, 1, 23, 58, tzinfo=UTC), secret=None, dice=7, usual="")
async def test_an_unfinished_daily_comes_first_until_it_closes_and_is_then_reported_for_a_while(game, api):
    ada = await game.person("Ada")
    board = await start(api, ada, "api/daily")
    await ada.guesses((await game.played())[0].secret[::-1])
    assert board["closes_at"] == "2026-12-02T00:10:00Z"

    async def daily_after(minutes):
        await game.pass_time(minutes=minutes)
        daily = (await api.ok(ada, "GET", "api/session"))["daily"]
        assert daily["opens_first"]
        is_playing = (await api.ok(ada, "GET", f"api/games/{board['id']}"))["game"]["playing"]
        return daily["day"], daily["state"], daily["expired_game_id"], is_playing

    assert await daily_after(7) == ("2026-12-01", "playing", None, True)
    assert await daily_after(6) == ("2026-12-02", "new", board["id"], False)
    assert await daily_after(50) == ("2026-12-02", "new", None, False)
