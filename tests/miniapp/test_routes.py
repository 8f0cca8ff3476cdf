"""What each route does, for a player who is allowed to use it."""

from __future__ import annotations

import asyncio
import uuid
from pathlib import Path

import pytest

from codemojex.game.refusals import GameRefused, GuessRefused
from codemojex.miniapp import errors
from tests.miniapp.raw import Api
from tests.support.wording import has_message

pytestmark = pytest.mark.game(secret="🍎🍌🍇🍓")
SECRET, MISS = list("🍎🍌🍇🍓"), list("🍌🍎🍇🍒")


async def guess(api: Api, who, game_id: int, symbols: list[str], key: str | None = None, **options):
    headers = {"Idempotency-Key": key or uuid.uuid4().hex}
    path = f"api/games/{game_id}/guesses"
    reply = await api.request(who, "POST", path, {"symbols": symbols}, headers=headers, **options)
    await api.game.rest()
    return reply


async def play(api: Api, who, *guesses: list[str], path: str = "api/games") -> dict:
    """Start a game, make these guesses and return the game."""
    game_id = (await api.ok(who, "POST", path))["game"]["id"]
    for symbols in guesses:
        assert (await guess(api, who, game_id, symbols)).status == 202
    return (await api.ok(who, "GET", f"api/games/{game_id}"))["game"]


def test_every_listed_reason_is_raised_by_the_game_or_by_the_api():
    def reasons(kind):
        return {kind.reason}.union(*map(reasons, kind.__subclasses__()))

    package = Path(errors.__file__).parent
    sources = "".join(file.read_text() for file in package.rglob("*.py") if file.name != "errors.py")
    own = errors.STATUS_BY_REASON.keys() - reasons(GameRefused) - reasons(GuessRefused)
    assert [reason for reason in own if f'"{reason}"' not in sources] == []


@pytest.mark.slow
async def test_a_session_describes_a_new_player_without_registering_them(game, api):
    ira = await game.person("<b>Ира</b>", language="ru")
    session = await api.ok(ira, "GET", "api/session")
    assert session["player"] == {"id": ira.id, "name": "<b>Ира</b>"}
    assert (session["language"], session["learning"], session["daily"]["state"]) == ("ru", True, "new")
    assert [session[key] for key in ("game", "room", "group", "launch")] == [None] * 4
    assert session["levels"][0] == {"name": "first", "places": 4, "keys": 6}
    assert (session["level"], session["mode"]) == ("first", "pegs")
    assert await game.mentions(ira.id) == []

    for start_param, launch in {
        "c_AB12": {"kind": "challenge", "code": "AB12"},
        "r_K7XM2P": {"kind": "room", "code": "K7XM2P"},
        "daily": {"kind": "daily", "code": None},
        "c_": None,
        "advert": None,
    }.items():
        assert (await api.ok(ira, "GET", "api/session", start_param=start_param))["launch"] == launch


@pytest.mark.slow
async def test_game_can_be_played_from_start_to_finish_and_appears_in_the_stats(game, api):
    ada = await game.person("Ada")
    started = await play(api, ada, MISS)
    id = started["id"]
    assert (started["kind"], started["reveals"], started["ending"]) == ("solo", ["exact", "misplaced"], None)
    (first,) = started["guesses"]
    assert (first["symbols"], first["exact"], first["misplaced"], first["points"]) == (MISS, 1, 2, None)
    assert (await api.ok(ada, "POST", "api/games"))["game"] == started
    assert (await api.ok(ada, "GET", "api/session"))["game"] == started

    receipt = await guess(api, ada, id, SECRET, "the-same-key")
    again = await guess(api, ada, id, SECRET, "the-same-key")
    assert (receipt.status, receipt.json["number"], receipt.json["duplicate"]) == (202, 2, False)
    assert (again.status, again.json) == (202, receipt.json | {"duplicate": True})
    assert (await guess(api, ada, id, SECRET[::-1])).error == (409, "game_over")

    ending = (await api.ok(ada, "GET", f"api/games/{id}"))["game"]["ending"]
    assert (ending["reason"], ending["won"], ending["secret"]) == ("cracked", True, SECRET)
    stats = await api.ok(ada, "GET", "api/stats")
    assert (stats["games"], stats["cracked"]) == (1, 1)
    assert {"guesses": 2, "games": 1} in stats["distribution"]
    assert ada.chat.messages == []


@pytest.mark.slow
async def test_invalid_guess_is_explained_in_plain_text_and_uses_no_attempt(game, api):
    ada = await game.person("Ada")
    id = (await play(api, ada, MISS))["id"]
    for symbols, reason in [
        (MISS, "already_tried"),
        ([], "empty"),
        (SECRET[:3], "not_six"),
        (["🍎"] * 4, "repeated"),
        (["\0", "", *SECRET[2:]], "unknown"),
        (["<i>", *SECRET[1:]], "unknown"),
    ]:
        reply = await guess(api, ada, id, symbols)
        assert reply.error == (422, reason)
    assert has_message(reply.json["error"]["message"], "refused-unknown", shown="<i>", position=1)
    assert len((await api.ok(ada, "GET", f"api/games/{id}"))["game"]["guesses"]) == 1


@pytest.mark.slow
async def test_hint_notes_and_give_up_requests_are_idempotent(game, api):
    ada = await game.person("Ada")
    started = (await api.ok(ada, "POST", "api/games", {"level": "hard", "mode": "classic"}))["game"]
    path, keys = f"api/games/{started['id']}", started["keys"]
    assert (started["places"], len(keys), started["reveals"]) == (6, 12, ["points"])

    notes = {"crossed_out": keys[:2], "locked": [None, keys[2], None, None, None, None]}
    for _ in range(2):
        assert (await api.request(ada, "PUT", f"{path}/notes", notes)).status == 204
        hinted = (await api.ok(ada, "PUT", f"{path}/hints/1"))["game"]
        assert (len(hinted["hints"]), hinted["hints_left"]) == (1, started["hints_left"] - 1)
        assert hinted["notes"] == notes
    assert (await api.request(ada, "PUT", f"{path}/notes", {"locked": ["x"]})).error == (
        422,
        "not_on_keyboard",
    )
    assert (await api.request(ada, "PUT", f"{path}/hints/{2**63 - 1}")).status == 409
    for _ in range(2):
        assert (await api.ok(ada, "POST", f"{path}/give-up"))["game"]["ending"]["reason"] == "gave_up"


@pytest.mark.slow
async def test_the_daily_ends_with_a_streak_and_offers_a_reminder(game, api):
    ada = await game.person("Ada")
    id = (await api.ok(ada, "POST", "api/daily"))["game"]["id"]
    assert (await api.ok(ada, "GET", "api/session"))["daily"]["state"] == "playing"
    (stored,) = await game.played()
    await guess(api, ada, id, list(stored.secret))
    body = {"enabled": True, "time_zone": "Asia/Tokyo"}
    assert (await api.ok(ada, "PUT", "api/reminder", body))["enabled"] is True

    daily = (await api.ok(ada, "POST", "api/daily"))["game"]["ending"]["daily"]
    assert (daily["streak"], daily["players"], daily["rank"], daily["reminder"]) == (1, 1, 1, True)
    assert daily["next_at"].endswith("T00:00:00Z")
    assert "?startapp=daily_" in (await api.ok(ada, "POST", f"api/games/{id}/share"))["link"]
    for zone in ("../../nowhere", "\0", "Asia"):
        reply = await api.request(ada, "PUT", "api/reminder", {"enabled": False, "time_zone": zone})
        assert reply.error == (422, "unknown_argument")
    assert (await api.ok(ada, "PUT", "api/reminder", {"enabled": False}))["enabled"] is False


@pytest.mark.slow
async def test_a_shared_result_matches_the_chat_and_starts_a_rivalry(game, api):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    id = (await play(api, ada, MISS, SECRET))["id"]
    shared = await api.ok(ada, "POST", f"api/games/{id}/share")
    await ada.says("/share")
    in_chat = shared["link"].replace("?startapp=", "?start=")
    assert (ada.last, shared["challenge"]) == (f"{shared['text']}\n{in_chat}", True)
    assert (await ada.person.send_prepared(shared["prepared_id"])).text == shared["text"]

    path = f"api/challenges/{shared['link'].partition('?startapp=c_')[2]}"
    assert [(await api.ok(bo, "POST", path))["status"] for _ in range(2)] == ["accepted", "resumed"]
    duel = await play(api, bo, SECRET, path=path)
    assert (duel["kind"], duel["rival"]) == (
        "challenge",
        {"name": "Ada", "cracked": True, "guesses": 2, "hints": 0},
    )
    assert duel["ending"]["duel"] == {
        "mine": {"cracked": True, "guesses": 1, "hints": 0},
        "theirs": {"cracked": True, "guesses": 2, "hints": 0},
        "score": {"wins": 1, "losses": 0, "draws": 0},
    }
    rematch = await api.ok(bo, "POST", f"api/games/{duel['id']}/rematch")
    assert (rematch["status"], rematch["game"]["rival"]["cracked"]) == ("started", None)
    assert (await api.request(bo, "POST", "api/challenges/NOPE")).error == (404, "no_such_challenge")


@pytest.mark.slow
async def test_links_open_the_chat_if_the_bot_has_no_main_mini_app(game, api):
    game.telegram.set_main_web_app(None)
    await game.app.watched.miniapp.services.bot.get_me()  # as the bot does periodically
    ada = await game.person("Ada")
    id = (await play(api, ada, SECRET))["id"]
    assert "?start=c_" in (await api.ok(ada, "POST", f"api/games/{id}/share"))["link"]
    assert "?start=r_" in (await api.ok(ada, "PUT", "api/room"))["room"]["link"]


@pytest.mark.slow
async def test_sharing_falls_back_to_a_link_if_telegram_fails(game, api):
    ada = await game.person("Ada")
    id = (await play(api, ada, SECRET))["id"]
    game.telegram.fail_next("savePreparedInlineMessage", status=502)
    shared = await api.ok(ada, "POST", f"api/games/{id}/share")
    assert (shared["prepared_id"], "?startapp=c_" in shared["link"]) == (None, True)


@pytest.mark.slow
async def test_a_review_has_the_same_sentences_as_in_the_chat(game, api):
    ada = await game.person("Ada")
    id = (await play(api, ada, MISS, SECRET))["id"]
    async with asyncio.timeout(30):
        while (reply := await api.request(ada, "POST", f"api/games/{id}/review")).status == 202:
            assert reply.json == {"review": None}
    review = reply.json["review"]
    assert [(each["symbols"], each["skill"] is None) for each in review["guesses"]] == [
        (MISS, True),
        (SECRET, False),
    ]
    assert review["guesses"][0]["before"] == 360
    assert ada.chat.messages == []

    await ada.says("/coach")
    chat = await ada.sees(review["lesson"])
    assert all(each["comment"] in chat.text for each in review["guesses"])
    assert review["skill"] == review["guesses"][1]["skill"]
    assert 0 <= review["luck"] <= 99


@pytest.mark.slow
async def test_friends_join_a_room_play_and_leave(game, api):
    ada, blank = await game.person("Ada"), await game.person("\u3164")
    room = (await api.ok(ada, "PUT", "api/room"))["room"]
    assert (room["owner"], room["game_id"]) == (True, None)
    assert room["link"].endswith(f"?startapp=r_{room['code']}")
    joined = (await api.ok(blank, "POST", f"api/rooms/{room['code']}/members"))["room"]
    assert joined["members"] == [{"name": "Ada", "you": False}, {"name": "Player", "you": True}]

    id = (await play(api, blank, MISS, path="api/room/games"))["id"]
    seen = (await api.ok(ada, "POST", "api/room/games"))["game"]
    assert (seen["id"], seen["kind"], seen["guesses"], seen["feed"]) == (id, "room", [], [])
    assert [row["guesses"] for row in seen["players"] if row["name"] == "Player"] == [1]
    await guess(api, ada, id, MISS)
    vote = (await api.ok(ada, "POST", f"api/games/{id}/give-up"))["game"]["vote"]
    assert vote == {"votes": 1, "needed": 2, "voted": True}

    assert [(await api.request(blank, "DELETE", "api/room")).status for _ in range(2)] == [204, 204]
    assert (await api.ok(blank, "GET", "api/session"))["room"] is None
    assert (await api.request(blank, "POST", "api/rooms/NOPE/members")).error == (404, "no_such_room")


async def test_a_room_names_its_last_race_for_those_who_were_members_when_it_ended(game, api):
    ada, bo, cy = [await game.person(name) for name in ("Ada", "Bo", "Cy")]

    async def last_race(player):
        return (await api.ok(player, "GET", "api/session"))["room"]["last_race"]

    code = (await api.ok(ada, "PUT", "api/room"))["room"]["code"]
    await bo.says(f"/join {code}", "/new")
    first = game.games[-1]
    assert await last_race(ada) is None
    await bo.says(first.secret)
    await game.pass_time(minutes=1)
    await cy.says(f"/join {code}")

    assert await last_race(ada) == {"game_id": first.id, "winner": "Bo", "won": False}
    assert await last_race(bo) == {"game_id": first.id, "winner": "Bo", "won": True}
    assert await last_race(cy) is None

    await bo.says("/new")
    assert (await last_race(ada))["game_id"] == first.id
    assert await last_race(cy) is None
    await game.pass_time(minutes=16)
    assert await last_race(cy) == {"game_id": game.games[-1].id, "winner": None, "won": False}
