"""Friends' rooms: members play one secret in their own chats, and see each other's results but not guesses."""

from __future__ import annotations

import pytest

from tests.flows.steps import create_room
from tests.play.makers import WRONG
from tests.support.wording import has_message, message_text, saw_message

NEAR = "🍌🍎🍇🍓🍒🍍"  # 560
FAR = "🍍🍒🍓🍇🍌🍎"  # 240


async def test_friends_play_one_secret_in_their_own_chats(game):
    await create_room(game, "Bo", "Cy")
    ada, bo, cy = [await game.person(name) for name in ("Ada", "Bo", "Cy")]

    await ada.says("/new")
    await bo.guesses(NEAR)
    await cy.guesses(cy.chat.secret)

    assert ada.chat.played.kind == "link"
    assert len(game.games) == 1
    assert ada.chat.winner == "Cy"
    assert all(saw_message(player, "new-title") for player in (ada, bo, cy))
    assert ada.saw(message_text("ended-other-won", winner="Cy"))
    assert bo.saw(message_text("ended-other-won", winner="Cy"))
    assert cy.saw(message_text("ended-you-won", n=1))


async def test_members_see_each_others_names_and_best_scores_but_not_guesses(game):
    await create_room(game, "Bo")
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.says("/new")

    await bo.guesses(NEAR)
    await ada.guesses(FAR)
    await ada.says("/board")

    assert "Bo" in ada.last
    assert "560/600" in ada.last
    assert not ada.saw(NEAR)
    assert not bo.saw(FAR)


LINK = "https://t.me/codemojex_bot?start=r_{code}"


@pytest.mark.parametrize(
    "written",
    ["/join {code}", "/join {lower}", "/start r_{code}", "{code}", f"come! {LINK}", f"/join {LINK}"],
)
async def test_a_room_is_joined_by_code_or_by_link(game, written):
    code = await create_room(game)
    bo = await game.person("Bo")

    await bo.says(written.format(code=code, lower=code.lower()))

    assert message_text("joined", code=code) in bo.last
    assert (await game.person("Ada")).saw(message_text("member-joined", name="Bo"))


@pytest.mark.parametrize("written", ["{code}.", "{start} {end}", "/join {start} {end}.", "/join {spelled}"])
async def test_a_code_is_understood_with_spaces_or_punctuation(game, written):
    code = await create_room(game)
    bo = await game.person("Bo")

    await bo.says(written.format(code=code, start=code[:3], end=code[3:], spelled=" ".join(code)))

    assert message_text("joined", code=code) in bo.last


async def test_a_wrong_code_is_refused(game):
    bo = await game.person("Bo")

    await bo.says("/join")
    asked = bo.last
    await bo.says("/join ZZZZZZ")

    assert message_text("refused-no-code") in asked
    assert "ZZZZZZ" in bo.last
    assert game.games == []


async def test_a_player_who_leaves_a_room_plays_solo_again(game):
    await create_room(game, "Bo")
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.says("/new")

    await bo.says("/leave")
    left = bo.last
    await bo.says("/new animals")
    await bo.guesses(bo.chat.secret)

    assert has_message(left, "left")
    assert ada.saw(message_text("member-left", name="Bo"))
    assert bo.chat.winner == "Bo"
    assert [each.open for each in game.games if each.kind == "link"] == [True]


async def test_room_game_allows_twelve_guesses_per_player_and_fifteen_minutes(game):
    await create_room(game, "Bo")
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.says("/new")
    played = ada.chat.played

    await bo.guesses(*WRONG[:13])

    assert len(await game.guesses_of(played)) == 12
    assert message_text("refused-out-of-guesses", n=12) in bo.last
    assert (played.closes_at - played.opened_at).total_seconds() == 15 * 60


async def test_a_room_gives_up_by_majority_and_every_member_is_notified(game):
    await create_room(game, "Bo", "Cy")
    ada, bo, cy = [await game.person(name) for name in ("Ada", "Bo", "Cy")]
    await ada.says("/new")
    for player in (ada, bo, cy):
        await player.guesses(FAR)

    await ada.says("/giveup")
    still_open = ada.chat.played.open
    await bo.says("/giveup")

    assert still_open
    assert ada.chat.played.closed_reason == "gave_up"
    assert all(
        player.saw(message_text("ended-gave-up-together")) and player.saw(ada.chat.secret)
        for player in (ada, bo, cy)
    )


@pytest.mark.parametrize(
    "payload",
    [
        "r_",
        "r_'--",
        "r_%00",
        "r_ABC/../..",
        "R_{code}",
        "r_{code}x",
        "daily2",
        "g:1:0:0",
        "/settings mode pegs",
        "A" * 64,
    ],
)
async def test_a_malformed_start_payload_joins_no_room(game, payload):
    code = await create_room(game)
    mallory = await game.person("Mallory")

    await mallory.starts(payload.format(code=code))

    assert mallory.chat.texts
    assert not saw_message(await game.person("Ada"), "member-joined")
    assert game.games == []


async def test_a_former_member_cannot_use_the_buttons_of_the_rooms_game(game):
    await create_room(game, "Bo")
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.says("/new")
    played = ada.chat.played
    await bo.says("/leave")

    answers = [await bo.forges(f"g:{played.id}:{key}:0") for key in ("0", "submit", "clear")]

    assert all(message_text("not-your-game") in answer for answer in answers)
    assert await game.guesses_of(played) == []


async def test_a_room_game_starts_automatically_once_enough_players_have_joined(game):
    code = await create_room(game, "Bo")
    ada, bo, cy = [await game.person(name) for name in ("Ada", "Bo", "Cy")]
    await bo.says("/daily")
    await ada.says("/invite")
    here = ada.last

    # Ada sets the game to start at three players, and the third one joins.
    await ada.presses("👥 3")
    waits, chosen = ada.last, ada.chat.buttons
    refused = await bo.forges("/invite 2")
    before = len([each for each in game.games if each.kind == "link"])
    await cy.starts(f"r_{code}")

    assert message_text("room-here", names="Ada, " + message_text("room-busy", name="Bo")) in here
    assert message_text("room-awaits", n=3) in waits
    assert "✓ 👥 3" in chosen
    assert message_text("refused-room-not-yours") in refused
    assert ada.saw(message_text("member-joined-of", here=3, awaits=3)) is False  # the game started instead
    assert saw_message(cy, "joined")
    assert not cy.saw(message_text("joined-idle"))
    assert (before, len([each for each in game.games if each.kind == "link"])) == (0, 1)
    assert all(saw_message(each, "new-title") for each in (ada, bo, cy))

    # The automatic start applies only once.
    await ada.says("/giveup")
    await (await game.person("Di")).starts(f"r_{code}")
    assert len([each for each in game.games if each.kind == "link"]) == 1


async def test_the_owner_can_remove_a_member_which_changes_the_join_code(game):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.says("/invite")
    old = ada.last.split("/join ")[1][:6]
    await bo.says(f"/join {old}")
    await ada.says("/invite")

    refused = await bo.forges(f"/invite out {ada.id}")
    await ada.presses(f"/invite out {bo.id}")

    assert message_text("refused-room-not-yours") in refused
    assert message_text("room-was-put-out") in bo.last
    assert old not in ada.last
    await bo.says(f"/join {old}")
    assert not has_message(bo.last, "joined")
    await bo.says("/join " + ada.last.split("/join ")[1][:6])
    assert has_message(bo.last, "joined")
