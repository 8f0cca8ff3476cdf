"""The commands of a game, from `/new` to `/verify`, in private chats and in groups."""

from __future__ import annotations

import pytest

from codemojex.store import schema
from tests.bot.desk import ADA, BO, CY, FRUIT, MISS, NEAR, SECRET
from tests.play.makers import rows


async def test_new_sends_the_game_with_its_buttons(desk):
    await desk.private(ADA, "/new easy pegs 5")
    game = await desk.game(ADA)
    assert (game.level, game.mode, game.closes_at is not None) == ("easy", "pegs", True)
    assert await desk.hears(ADA) == ["[card]"]


async def test_new_with_a_game_on_is_refused(desk):
    await desk.private(ADA, "/new", "/new")
    assert "in progress" in await desk.last(ADA)


async def test_a_game_in_a_group_has_one_board_which_board_brings_to_the_bottom(desk):
    await desk.group(ADA, "/new", "/board", "/board")

    # There is one card, with one pending notice.
    assert await desk.hears(FRUIT) == ["[card]"]
    [card] = await rows(desk.store, schema.cards)
    assert (card.kind, card.chat_id) == ("board", FRUIT)


async def test_board_shows_the_game_that_is_on_or_the_last_one(desk):
    await desk.private(ADA, "/board", "/new", "/board", "/giveup yes", "/board")

    said = await desk.hears(ADA)
    assert "No game in progress" in said[0]
    assert "[card]" in said
    assert "Last game" in said[-1]
    assert SECRET in said[-1]


@pytest.mark.parametrize(
    ("words", "said"),
    [
        ("/pin 7 🍌", "7"),
        ("/pin 0 🍌", "0"),
        ("/pin three 🍌", "three"),
        ("/pin 3", "one emoji"),
        ("/pin 3 🍌🍎", "one emoji"),
        ("/pin 3 🐶", "doesn't use 🐶"),
        ("/pin 3 sofa", "doesn't use sofa"),
        ("/unpin 9", "9"),
    ],
)
async def test_a_pin_that_cannot_be_is_refused(desk, words, said):
    await desk.private(ADA, "/new", words)
    assert said in await desk.last(ADA)
    assert await rows(desk.store, schema.pins) == []


async def test_a_symbol_is_pinned_to_one_position_only(desk):
    await desk.private(ADA, "/new", "/pin 3 🍌", "/pin 4 🍌")
    assert [(pin.position, pin.symbol) for pin in await rows(desk.store, schema.pins)] == [(3, "🍌")]


async def test_pins_are_shown_and_let_go_one_by_one_or_all(desk):
    await desk.private(ADA, "/new", "/pin 3 🍌", "/pin 4 🍎", "/pin", "/unpin 3", "/unpin all", "/pin")

    said = [each for each in await desk.hears(ADA) if each != "[card]"]
    assert "⬜⬜🍌🍎⬜⬜" in said[2]
    assert "⬜⬜⬜🍎⬜⬜" in said[3]
    assert "Nothing is pinned" in said[4]
    assert "Nothing is pinned" in said[5]


@pytest.mark.parametrize("words", ["/pin 3 🍌", "/unpin", "/hint", "/giveup", "/board"])
async def test_without_a_game_there_is_nothing_to_help_with(desk, words):
    await desk.private(ADA, words)
    assert "Start one with /new" in await desk.last(ADA)


async def test_a_hint_in_a_group_goes_to_the_chat_of_who_asked(desk):
    await desk.private(ADA, "/start")
    await desk.group(ADA, "/new", "/hint")

    assert "is in the code" in await desk.last(ADA)
    assert "private chat" in await desk.last(FRUIT)
    assert not any(symbol in said for said in await desk.hears(FRUIT) for symbol in SECRET)


async def test_a_hint_for_somebody_the_bot_cannot_write_to_costs_nothing(desk):
    await desk.group(ADA, "/new", "/hint")

    assert "tap Start" in await desk.last(FRUIT)
    assert await rows(desk.store, schema.hints) == []


async def test_two_hints_name_two_symbols_and_a_third_is_refused(desk):
    await desk.private(ADA, "/new", "/hint", "/hint", "/hint")

    asked = await rows(desk.store, schema.hints)
    assert len({hint.symbol for hint in asked}) == 2
    assert {hint.symbol for hint in asked} <= set(SECRET)
    assert "hints" in await desk.last(ADA)


async def test_a_majority_of_those_who_have_guessed_gives_up(desk):
    await desk.group(ADA, "/new", NEAR)
    await desk.group(BO, NEAR)
    await desk.group(CY, NEAR)

    await desk.group(ADA, "/giveup")
    first = await desk.last(FRUIT)
    await desk.group(ADA, "/giveup")
    again = (await desk.game(FRUIT)).state
    await desk.group(BO, "/giveup")

    assert "Ada" in first
    assert "2" in first
    assert again == "open"
    assert (await desk.game(FRUIT)).state == "closed"


async def test_who_has_not_guessed_has_no_vote_unless_they_are_an_admin(desk):
    desk.admins[FRUIT] = [BO]
    await desk.group(ADA, "/new", NEAR)
    await desk.group(CY, "/giveup")
    before = (await desk.game(FRUIT)).state

    await desk.group(BO, "/giveup")
    voted = await desk.last(FRUIT)
    await desk.group(ADA, "/giveup")

    assert before == "open"
    assert "1 of 2 votes" in voted
    assert (await desk.game(FRUIT)).state == "closed"


async def test_verify_proves_the_last_game_and_keeps_the_running_one_sealed(desk):
    await desk.private(ADA, "/new", "/giveup yes", "/new", "/verify")
    first, second = await desk.games()

    said = await desk.last(ADA)
    assert first.commitment in said
    assert second.commitment in said
    assert second.nonce not in said


async def test_rules_name_the_symbols_of_the_game_that_is_on(desk):
    await desk.private(ADA, "/rules", "/new easy animals", "/rules")

    said = [each for each in await desk.hears(ADA) if each != "[card]"]
    assert "apple" in said[0]
    assert "dog" in said[1]
    assert "apple" not in said[1]


async def test_ping_says_how_long_the_message_took(desk):
    update = desk.message(ADA, "/ping")
    update["message"]["date"] -= 2

    await desk.take(update)

    assert "2000 ms" in await desk.last(ADA)


async def test_stats_and_top_count_what_was_settled(desk):
    await desk.group(ADA, "/new", NEAR)
    await desk.group(BO, MISS, SECRET)
    await desk.score()

    await desk.group(BO, "/top", "/top global all", "/top today", "/leaderboard month", "/stats")

    chat, everybody, today, month, mine = (await desk.hears(FRUIT))[-5:]
    assert all("Fruit · this month" in said and "1. Bo · 1 win" in said for said in (chat, month))
    assert "Fruit · today" in today
    assert all("1. Bo · 600 points · 1 win" in said for said in (chat, everybody, today, month))
    assert "Leaderboard · all time" in everybody
    assert "won 1 of 1" in mine


async def test_in_private_top_is_the_board_of_everybody(desk):
    await desk.private(ADA, "/top chat last")
    assert "Leaderboard" in await desk.last(ADA)


@pytest.mark.parametrize("words", ["/invite", "/join ABCDEF", "/leave", "/privacy"])
async def test_what_is_private_is_not_done_in_a_group(desk, words):
    await desk.group(ADA, words)
    assert "@codemojex_bot" in await desk.last(FRUIT)
    assert await rows(desk.store, schema.members) == []


async def test_start_in_a_group_greets_it(desk):
    await desk.group(ADA, "/start@codemojex_bot")
    assert "Hi, everyone" in await desk.last(FRUIT)


@pytest.mark.parametrize(
    ("words", "known"),
    [
        ("/top foo", "month, last, all, chat, global"),
        ("/stats @ada", "first, easy, normal, hard, expert, games"),
        ("/board all", "Just send /board"),
        ("/hint now", "Just send /hint"),
        ("/giveup@codemojex_bot maybe", "Just send /giveup"),
    ],
)
async def test_a_word_that_a_command_does_not_know_is_named_and_nothing_done(desk, words, known):
    await desk.private(ADA, "/new", words)
    said = await desk.last(ADA)
    assert f"“{words.split()[1]}”" in said.replace("\u2060", "")  # the word joiner prevents a mention
    assert known in said
    assert (await desk.game(ADA)).state == "open"
    assert await rows(desk.store, schema.hints) == []


async def test_six_letters_that_are_no_code_are_words(desk):
    await desk.private(ADA, "banana", "ABCDEF")
    assert [said.startswith("No game in progress") for said in await desk.hears(ADA)] == [True, True]


STICKER = {"file_id": "a", "file_unique_id": "b", "type": "regular", "width": 9, "height": 9}
PHOTO = {"file_id": "a", "file_unique_id": "b", "width": 9, "height": 9}


@pytest.mark.parametrize(
    ("sent", "answers"),
    [
        ({"sticker": STICKER | {"is_animated": False, "is_video": False}}, 1),
        ({"photo": [PHOTO], "caption": NEAR}, 1),
        ({"photo": [PHOTO], "caption": NEAR, "media_group_id": "7"}, 1),
        ({"photo": [PHOTO], "media_group_id": "7"}, 0),
        ({"dice": {"emoji": "🎲", "value": 3}}, 0),
        ({"pinned_message": {"message_id": 1, "date": 0, "chat": {"id": ADA, "type": "private"}}}, 0),
    ],
    ids=["sticker", "caption", "first of an album", "second of an album", "dice", "service message"],
)
async def test_what_has_no_text_is_answered_in_private_and_passed_over_in_groups(desk, sent, answers):
    updates = [desk.message(ADA, "", chat, **sent) for chat in (None, FRUIT)]
    for update in updates:
        del update["message"]["text"]

    await desk.take(*updates)

    assert ["I can only read text" in said for said in await desk.hears(ADA)] == [True] * answers
    assert await desk.hears(FRUIT) == []
