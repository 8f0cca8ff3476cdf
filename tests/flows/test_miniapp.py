"""Whole games in the Mini App, alone and mixed with the chat."""

from __future__ import annotations

import json
from datetime import UTC, datetime

import pytest

from codemojex.local.telegram import CannotDo
from codemojex.testing.miniapp import ApiError
from tests.flows.steps import KEPT_AFTER_FORGET
from tests.miniapp.scenes import assert_served, every_route
from tests.support.wording import message_text

pytestmark = pytest.mark.game(
    miniapp=True, secret=None, dice=7, usual="", at=datetime(2026, 12, 1, 12, tzinfo=UTC)
)


def swapped(code):
    """Return the code with its first two symbols swapped."""
    return code[1] + code[0] + code[2:]


def rotated(code, by=1):
    return code[by:] + code[:by]


def sent_to(game, player):
    """Return the Bot API methods called for a player's private chat, whether or not they succeeded."""
    return [each.method for each in game.telegram.requests if each.chat_id == player.id]


async def test_a_player_who_never_started_the_bot_can_play_without_any_chat_message(game):
    ada = await game.person("Ada")
    app = await ada.open_app()
    assert (app.session["learning"], app.session["game"]) == (True, None)
    assert await game.mentions(ada.id) == []

    await app.new_game()
    await app.guess(swapped(app.secret))
    assert (app.board.level, app.last.exact, app.last.misplaced, app.last.points) == ("first", 2, 2, None)
    await app.hint()
    assert app.board.hints in set(app.secret)
    await app.guess(app.secret)

    assert (app.board.ending.won, app.board.ending.secret, app.board.playing) == (True, app.secret, False)
    assert len((await app.review())["guesses"]) == 2
    assert (await app.share())["challenge"]
    assert (await app.stats())["cracked"] == 1
    await app.new_game("easy")
    await app.guess(rotated(app.secret))
    await app.give_up()
    assert (app.board.level, app.board.ending.reason) == ("easy", "gave_up")
    await game.pass_time(hours=1)
    assert sent_to(game, ada) == []


async def test_the_daily_ranks_app_and_chat_players_together_and_keeps_a_streak(game):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.starts()
    before = sent_to(game, ada)
    app = await ada.open_app()
    await app.daily()
    await bo.says("/daily")
    await bo.guesses(app.secret)
    assert app.board.ending is None

    await app.guess(swapped(app.secret), app.secret)

    result = app.board.ending.daily
    assert (result["streak"], result["players"], result["rank"]) == (1, 2, 2)
    await app.reload()
    daily = {"day": "2026-12-01", "state": "finished", "opens_first": True, "streak": 1}
    assert app.session["daily"] == daily | {"expired_game_id": None}

    await game.pass_time(days=1)
    await app.daily()
    await app.guess(app.secret)
    assert app.board.ending.daily["streak"] == 2
    assert sent_to(game, ada) == before


async def test_a_duel_and_its_rematch_work_between_the_app_and_the_chat(game):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.says("/new")
    await ada.guesses(swapped(ada.chat.secret), ada.chat.secret)
    first = await ada.open_app()
    shared = await first.client.call("POST", f"api/games/{ada.chat.played.id}/share")

    app = await bo.open_app(shared["link"])
    assert (app.board.kind, app.board.rival["name"], app.secret) == ("challenge", "Ada", ada.chat.secret)
    await app.guess(app.secret)

    assert app.board.ending.duel["score"] == {"wins": 1, "losses": 0, "draws": 0}
    assert "Bo" in ada.last

    # Bo plays a new code first, and Ada answers it in the app
    duel = app.board.id
    assert await app.rematch() == "started"
    await app.guess(swapped(app.secret), app.secret)
    [rematch] = (each for row in ada.chat.messages[-1].keyboard for each in row if "callback_data" in each)
    await ada.presses(rematch["text"])
    await first.reload()
    assert first.secret == app.secret
    assert duel not in (first.board.id, app.board.id)
    await first.guess(first.secret)

    assert first.board.ending.duel["score"] == {"wins": 1, "losses": 1, "draws": 0}
    assert sent_to(game, bo) == []  # he never started the bot


@pytest.mark.thorough
async def test_rivalry_can_be_played_entirely_in_the_app(game):
    async def rivals(app):
        listed = (await app.client.call("GET", "api/session"))["rivals"]
        return [
            (each["name"], *each["duel"]["score"].values(), each["challenger"], each["turn"])
            for each in listed
        ]

    ada = await (await game.person("Ada")).open_app()
    await ada.new_game()
    await ada.guess(swapped(ada.secret), ada.secret)
    link = (await ada.share())["link"]
    friends = []
    for name in ("Bo", "Cy"):
        friend = await game.person(name)
        await (await friend.open_app()).new_game()  # as the page does when it opens
        friends.append(app := await friend.open_app(link))
        await app.guess(app.secret)
    bo, duel = friends[0], friends[0].board.id
    assert await rivals(ada) == [("Cy", 0, 1, 0, True, None), ("Bo", 0, 1, 0, True, None)]

    assert [await bo.rematch(), await bo.rematch()] == ["started", "resumed"]
    assert await rivals(bo) == [("Ada", 1, 0, 0, False, None)]
    await bo.guess(swapped(bo.secret), bo.secret)
    assert await rivals(bo) == [("Ada", 1, 0, 0, False, "theirs")]
    assert await rivals(ada) == [("Bo", 0, 1, 0, True, "yours"), ("Cy", 0, 1, 0, True, None)]

    # A game with a guess has to be finished first, and one without is replaced
    await ada.new_game()
    await ada.guess(swapped(ada.secret))
    assert (await ada.client.call("POST", f"api/games/{duel}/rematch"))["status"] == "still_playing"
    await ada.give_up()
    await ada.new_game()
    assert (await ada.client.call("POST", f"api/games/{duel}/rematch"))["status"] == "accepted"
    await ada.reload()
    await ada.guess(bo.secret)
    assert await rivals(bo) == [("Ada", 1, 1, 0, True, None)]

    await (await game.person("Cy")).says("/privacy forget yes")
    assert await rivals(ada) == [("Bo", 1, 1, 0, False, None)]


async def test_a_link_from_the_app_also_works_when_pasted_into_the_chat(game):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    app = await ada.open_app()
    await app.new_game()
    await app.guess(app.secret)
    challenge, invitation = (await app.share())["link"], await app.invite()
    assert ("?startapp=c_" in challenge, "?startapp=r_" in invitation) == (True, True)

    await bo.says(f"look: {challenge}")
    assert bo.chat.secret == app.secret
    await bo.says(invitation)
    assert [each.name for each in app.room.members] == ["Ada", "Bo"]


@pytest.mark.thorough
@pytest.mark.parametrize("consent", ["start", "write access", "launch"])
async def test_player_who_never_started_the_bot_gets_no_messages_until_they_consent(game, consent):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    host = await ada.open_app()
    guest = await bo.open_app(await host.invite())

    async def host_wins():
        await host.start_room_game()
        await guest.guess(swapped(host.secret))
        await host.guess(host.secret)

    await host_wins()
    assert sent_to(game, bo) == []
    # The server trusts the page to have obtained write access for a reminder, so it tries once
    await guest.client.call("PUT", "api/reminder", {"enabled": True})
    await host_wins()
    await host_wins()
    counts = game.app.watched.outbound.notifier.counts
    assert (sent_to(game, bo), counts.blocked, counts.rejected) == (["sendMessage"], 1, 0)

    if consent == "launch":  # only the next launch shows the permission
        game.telegram.world.open_chat(bo.person.user.private_chat())
        await (await bo.open_app()).close()
    else:
        await (bo.starts() if consent == "start" else bo.person.allow_messages())
    await game.rest()
    await host_wins()
    assert bo.saw(host.secret)


async def test_room_of_three_works_with_both_app_and_chat_players(game):
    ada, bo, cy = [await game.person(name) for name in ("Ada", "Bo", "Cy")]
    await ada.starts()
    host = await ada.open_app()
    guest = await bo.open_app(await host.invite())
    await cy.says(f"/join {host.room.code}")
    assert [each.name for each in host.room.members] == ["Ada", "Bo", "Cy"]

    await host.start_room_game("easy")
    code = host.secret
    assert guest.board.id == host.board.id
    before = sent_to(game, ada)
    await host.guess(rotated(code))
    assert sent_to(game, ada) == before
    await cy.guesses(swapped(code))

    standings = [(each.name, each.guesses, each.exact) for each in guest.board.players if each.guesses]
    assert standings == [("Cy", 1, 3), ("Ada", 1, 0)]
    assert (guest.board.guesses, guest.board.feed) == ([], [])

    before = sent_to(game, bo)
    await guest.guess(code)

    assert (guest.board.ending.won, host.board.ending.won, host.board.ending.winner) == (True, False, "Bo")
    assert ada.saw(code)
    assert cy.saw(code)
    assert "sendMessage" not in sent_to(game, bo)[len(before) :]


async def test_a_group_game_shows_app_and_chat_guesses_on_both_boards(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new easy")
    code = group.secret
    app = await group.bo.open_app()
    assert (app.session["group"], app.board.id) == ({"title": "Fruit"}, group.played.id)
    messages = len(group.messages)

    await app.guess(rotated(code))
    assert rotated(code) in await group.board()
    assert len(group.messages) == messages
    await group.ada.guesses(swapped(code))
    assert [(each.name, each.symbols) for each in app.board.feed] == [
        ("Bo", rotated(code)),
        ("Ada", swapped(code)),
    ]
    await app.hint()
    await app.guess(code)

    assert group.winner == "Bo"
    assert group.saw(message_text("ended-other-won", winner="Bo"))
    await app.new_game()
    assert (app.board.id, group.played.open) == (group.played.id, True)
    assert sent_to(game, group.bo) == []


async def test_an_open_app_keeps_playing_when_its_group_becomes_a_supergroup(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new easy")
    app = await group.bo.open_app()
    await app.guess(rotated(app.secret))

    group = await group.upgrades()

    assert app.disconnected is None
    await app.guess(swapped(app.secret))
    assert swapped(app.secret) in await group.board()
    await app.hint()
    await app.reload()
    await app.give_up()
    assert (len(app.board.hints), app.board.ending.reason) == (1, "gave_up")
    await app.share()
    await app.new_game()
    assert (app.board.id, group.played.open) == (group.played.id, True)


@pytest.mark.core
async def test_a_game_moves_from_the_chat_to_the_app_and_back(game):
    ada = await game.person("Ada")
    await ada.says("/new easy", "/hint")
    code = ada.chat.secret
    await ada.guesses(rotated(code))
    before = sent_to(game, ada)

    app = await ada.open_app()
    assert (app.last.symbols, len(app.board.hints)) == (rotated(code), 1)
    with pytest.raises(ApiError, match="already_tried"):
        await app.guess(rotated(code))
    await app.guess(rotated(code, 2))
    await app.hint()
    await app.close()
    assert sent_to(game, ada) == before

    await ada.guesses(swapped(code))
    assert all(guess in ada.last for guess in (rotated(code), rotated(code, 2), swapped(code)))
    await ada.guesses(code)
    [finish] = await game.finishes(ada.chat.played)
    assert (finish.won, finish.guesses, finish.hints) == (True, 4, 2)


async def test_a_game_moves_from_the_app_to_the_chat_and_back_with_its_notes(game):
    ada = await game.person("Ada")
    app = await ada.open_app()
    await app.new_game("easy")
    code = app.secret
    absent = [key for key in app.board.keys if key not in code]
    await app.guess(rotated(code))
    await app.note(crossed_out=absent, locked=[code[0]])
    await app.close()

    await ada.says("/board")
    assert rotated(code) in ada.last
    await ada.composes(swapped(code))
    before = sent_to(game, ada)

    app = await ada.open_app()
    assert [each.symbols for each in app.board.guesses] == [rotated(code), swapped(code)]
    assert app.board.notes == {"crossed_out": absent, "locked": [code[0], None, None, None, None]}
    await app.guess(code)
    assert app.board.ending.won
    # The board in the chat only loses its buttons
    assert (sent_to(game, ada), ada.chat.buttons) == ([*before, "editMessageText"], [])


@pytest.mark.thorough
async def test_no_route_sends_a_chat_message_to_the_player_who_calls_it(game):
    await (await game.person("Ada")).starts()
    ada, listed = await every_route(game)
    app = await ada.open_app()
    await app.close()

    for request in listed:
        await assert_served(game, request, app.client)
        assert sent_to(game, ada) == ["sendMessage"], request  # the reply to /start


async def test_a_timeout_reaches_both_the_app_and_the_chat(game):
    ada = await game.person("Ada")
    await ada.says("/new 15")
    app = await ada.open_app()
    await app.guess(swapped(app.secret))

    await game.pass_time(minutes=16)

    assert app.board.ending.reason == "clock"
    assert message_text("ended-clock") in ada.last


async def test_export_includes_what_was_done_in_the_app(game):
    ada = await game.person("Ada")
    app = await ada.open_app()
    await app.new_game("easy")
    await app.guess(swapped(app.secret))
    await app.note(crossed_out=app.board.keys[::-2][:3])

    await ada.says("/privacy export")

    stored = json.loads(game.document(ada.chat.messages[-1]))
    text = json.dumps(stored, ensure_ascii=False)
    assert swapped(app.secret) in text
    assert "".join(app.board.notes["crossed_out"]) in text
    assert app.secret not in text


async def test_forget_removes_app_data_and_an_open_page_does_not_restore_it(game):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    app = await ada.open_app()
    friend = await bo.open_app(await app.invite())
    await app.start_room_game()
    played = app.board.id
    await app.guess(swapped(app.secret))
    await app.note(crossed_out=app.board.keys[0])

    await ada.says("/privacy forget yes")

    assert app.disconnected
    assert "Ada" not in friend.board.model_dump_json() + friend.room.model_dump_json()
    # What a page does without being asked: reconnect, reload, and resend its last requests
    notes = {"crossed_out": [app.board.keys[1]], "locked": [None] * app.board.places}
    resent = [
        await app.client.send("GET", f"api/events?game={played}"),
        await app.client.send("GET", f"api/games/{played}"),
        await app.client.send("PUT", f"api/games/{played}/notes", notes),
        await app.client.send("PUT", f"api/games/{played}/hints/1"),
        await app.client.send(
            "POST", f"api/games/{played}/guesses", {"symbols": list(app.secret)}, {"Idempotency-Key": "k" * 8}
        ),
    ]
    await app.reload()
    assert {each.status for each in resent} <= {403, 404}
    assert (app.session["game"], app.room, (await app.stats())["games"]) == (None, None, 0)
    assert set(await game.mentions(ada.id)) <= KEPT_AFTER_FORGET


async def test_forget_removes_a_name_from_the_open_apps_of_a_group(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new")
    await group.ada.guesses(swapped(group.secret))
    app = await group.bo.open_app()
    assert app.board.feed[0].name == "Ada"

    async with game.hurry():  # so that only the server can wake the stream
        await group.ada.alone.says("/privacy forget yes")
        await app.until(lambda: "Ada" not in app.board.model_dump_json())

    assert app.board.feed[0].symbols == swapped(group.secret)


async def test_init_data_expiry_follows_the_test_clock(game):
    ada = await game.person("Ada")
    app = await ada.open_app()
    await app.new_game()

    await game.pass_time(days=3)

    assert app.disconnected == "auth_expired"
    with pytest.raises(ApiError, match="auth_expired"):
        await app.hint()
    assert "Mini App | Ada is refused: 401 auth_expired" in str(game.transcript)
    assert (await ada.open_app()).board.id == app.board.id


@pytest.mark.game(miniapp=False)
async def test_a_disabled_mini_app_has_no_listener_and_no_button(game):
    group = await game.group("Fruit", "Ada")
    await group.ada.says("/new")

    assert game.app.watched.miniapp is None
    with pytest.raises(CannotDo, match="no message in Fruit links to the Mini App"):
        _ = group.app_link
    for ada in (group.ada, group.ada.alone):
        with pytest.raises(RuntimeError, match="miniapp=True"):
            await ada.open_app()
