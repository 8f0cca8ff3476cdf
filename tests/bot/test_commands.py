"""The commands of a game, from `/new` to `/verify`, in private chats and in groups."""

from __future__ import annotations

import pytest

from codemojex.store import schema
from tests.bot.harness import ADA, BO, CY, FRUIT, MISS, NEAR, SECRET
from tests.play.makers import rows


async def test_new_sends_the_game_with_its_buttons(harness):
    await harness.private(ADA, "/new easy pegs 5")
    game = await harness.game(ADA)
    assert (game.level, game.mode, game.closes_at is not None) == ("easy", "pegs", True)
    assert await harness.replies(ADA) == ["[card]"]


async def test_new_is_refused_while_a_game_is_in_progress(harness):
    await harness.private(ADA, "/new", "/new")
    assert "in progress" in await harness.last_reply(ADA)


async def test_board_in_a_group_reuses_the_single_card(harness):
    await harness.group(ADA, "/new", "/board", "/board")

    # There is one card, with one pending notice.
    assert await harness.replies(FRUIT) == ["[card]"]
    [card] = await rows(harness.store, schema.cards)
    assert (card.kind, card.chat_id) == ("board", FRUIT)


async def test_board_shows_the_open_game_or_else_the_last_one(harness):
    await harness.private(ADA, "/board", "/new", "/board", "/giveup yes", "/board")

    reply = await harness.replies(ADA)
    assert "No game in progress" in reply[0]
    assert "[card]" in reply
    assert "Last game" in reply[-1]
    assert SECRET in reply[-1]


@pytest.mark.parametrize(
    ("words", "expected"),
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
async def test_invalid_pin_is_refused(harness, words, expected):
    await harness.private(ADA, "/new", words)
    assert expected in await harness.last_reply(ADA)
    assert await rows(harness.store, schema.pins) == []


async def test_a_symbol_is_pinned_to_one_position_only(harness):
    await harness.private(ADA, "/new", "/pin 3 🍌", "/pin 4 🍌")
    assert [(pin.position, pin.symbol) for pin in await rows(harness.store, schema.pins)] == [(3, "🍌")]


async def test_pins_can_be_listed_and_removed_singly_or_all_at_once(harness):
    await harness.private(ADA, "/new", "/pin 3 🍌", "/pin 4 🍎", "/pin", "/unpin 3", "/unpin all", "/pin")

    reply = [each for each in await harness.replies(ADA) if each != "[card]"]
    assert "⬜⬜🍌🍎⬜⬜" in reply[2]
    assert "⬜⬜⬜🍎⬜⬜" in reply[3]
    assert "Nothing is pinned" in reply[4]
    assert "Nothing is pinned" in reply[5]


@pytest.mark.parametrize("words", ["/pin 3 🍌", "/unpin", "/hint", "/giveup", "/board"])
async def test_game_commands_suggest_new_when_there_is_no_game(harness, words):
    await harness.private(ADA, words)
    assert "Start one with /new" in await harness.last_reply(ADA)


async def test_hint_requested_in_a_group_is_sent_privately(harness):
    await harness.private(ADA, "/start")
    await harness.group(ADA, "/new", "/hint")

    assert "is in the code" in await harness.last_reply(ADA)
    assert "private chat" in await harness.last_reply(FRUIT)
    assert not any(symbol in reply for reply in await harness.replies(FRUIT) for symbol in SECRET)


async def test_hint_is_not_spent_if_the_player_has_no_private_chat(harness):
    await harness.group(ADA, "/new", "/hint")

    assert "tap Start" in await harness.last_reply(FRUIT)
    assert await rows(harness.store, schema.hints) == []


async def test_two_hints_name_two_symbols_and_a_third_is_refused(harness):
    await harness.private(ADA, "/new", "/hint", "/hint", "/hint")

    asked = await rows(harness.store, schema.hints)
    assert len({hint.symbol for hint in asked}) == 2
    assert {hint.symbol for hint in asked} <= set(SECRET)
    assert "hints" in await harness.last_reply(ADA)


async def test_giveup_in_a_group_needs_a_majority_of_the_guessers(harness):
    await harness.group(ADA, "/new", NEAR)
    await harness.group(BO, NEAR)
    await harness.group(CY, NEAR)

    await harness.group(ADA, "/giveup")
    first = await harness.last_reply(FRUIT)
    await harness.group(ADA, "/giveup")
    again = (await harness.game(FRUIT)).state
    await harness.group(BO, "/giveup")

    assert "Ada" in first
    assert "2" in first
    assert again == "open"
    assert (await harness.game(FRUIT)).state == "closed"


async def test_only_guessers_and_admins_can_vote_to_give_up(harness):
    harness.admins[FRUIT] = [BO]
    await harness.group(ADA, "/new", NEAR)
    await harness.group(CY, "/giveup")
    before = (await harness.game(FRUIT)).state

    await harness.group(BO, "/giveup")
    voted = await harness.last_reply(FRUIT)
    await harness.group(ADA, "/giveup")

    assert before == "open"
    assert "1 of 2 votes" in voted
    assert (await harness.game(FRUIT)).state == "closed"


async def test_verify_proves_the_last_game_and_hides_the_nonce_of_the_open_one(harness):
    await harness.private(ADA, "/new", "/giveup yes", "/new", "/verify")
    first, second = await harness.games()

    reply = await harness.last_reply(ADA)
    assert first.commitment in reply
    assert second.commitment in reply
    assert second.nonce not in reply


async def test_rules_name_the_symbols_of_the_current_game(harness):
    await harness.private(ADA, "/rules", "/new easy animals", "/rules")

    reply = [each for each in await harness.replies(ADA) if each != "[card]"]
    assert "apple" in reply[0]
    assert "dog" in reply[1]
    assert "apple" not in reply[1]


async def test_ping_says_how_long_the_message_took(harness):
    update = harness.message(ADA, "/ping")
    update["message"]["date"] -= 2

    await harness.take(update)

    assert "2000 ms" in await harness.last_reply(ADA)


async def test_stats_and_top_include_settled_games(harness):
    await harness.group(ADA, "/new", NEAR)
    await harness.group(BO, MISS, SECRET)
    await harness.score()

    await harness.group(BO, "/top", "/top global all", "/top today", "/leaderboard month", "/stats")

    chat, overall, today, month, mine = (await harness.replies(FRUIT))[-5:]
    assert all("Fruit · this month" in reply and "1. Bo · 1 win" in reply for reply in (chat, month))
    assert "Fruit · today" in today
    assert all("1. Bo · 600 points · 1 win" in reply for reply in (chat, overall, today, month))
    assert "Leaderboard · all time" in overall
    assert "won 1 of 1" in mine


async def test_top_in_private_shows_the_global_leaderboard(harness):
    await harness.private(ADA, "/top chat last")
    assert "Leaderboard" in await harness.last_reply(ADA)


@pytest.mark.parametrize("words", ["/invite", "/join ABCDEF", "/leave", "/privacy"])
async def test_private_commands_in_a_group_point_to_the_private_chat(harness, words):
    await harness.group(ADA, words)
    assert "@codemojex_bot" in await harness.last_reply(FRUIT)
    assert await rows(harness.store, schema.members) == []


async def test_start_in_a_group_greets_it(harness):
    await harness.group(ADA, "/start@codemojex_bot")
    assert "Hi, everyone" in await harness.last_reply(FRUIT)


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
async def test_unknown_argument_is_named_and_the_command_is_not_run(harness, words, known):
    await harness.private(ADA, "/new", words)
    reply = await harness.last_reply(ADA)
    assert f"“{words.split()[1]}”" in reply.replace("\u2060", "")  # the word joiner prevents a mention
    assert known in reply
    assert (await harness.game(ADA)).state == "open"
    assert await rows(harness.store, schema.hints) == []


async def test_six_letters_that_match_no_room_are_treated_as_text(harness):
    await harness.private(ADA, "banana", "ABCDEF")
    assert [reply.startswith("No game in progress") for reply in await harness.replies(ADA)] == [True, True]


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
async def test_attachments_are_answered_in_private_and_ignored_in_groups(harness, sent, answers):
    updates = [harness.message(ADA, "", chat, **sent) for chat in (None, FRUIT)]
    for update in updates:
        del update["message"]["text"]

    await harness.take(*updates)

    assert ["I can only read text" in reply for reply in await harness.replies(ADA)] == [True] * answers
    assert await harness.replies(FRUIT) == []
