"""The card: one message per game and chat, which stays in view and is the only one with emoji keys."""

from __future__ import annotations

import itertools
from datetime import UTC, datetime

import pytest

from tests.play.makers import FAR, MISS, NEAR, WRONG
from tests.support.wording import has_message, level_name, message_text

KEYS = "✅"


def cards(chat) -> list[str]:
    """Return the texts of the messages that have emoji keys."""
    return [each.text for each in chat.messages if each.callback_data(KEYS)]


async def test_one_card_shows_all_guesses_and_is_resent_after_each_typed_guess(game):
    """Each game has one card per chat. It is sent again below each typed guess."""
    ada = await game.person("Ada")
    await ada.says("/new pegs")
    first = ada.chat.messages[-1].message_id

    message_ids = []
    for guess in (NEAR, FAR, MISS, WRONG[5]):
        await ada.guesses(guess)
        message_ids.append(ada.chat.messages[-1].message_id)

    assert first < message_ids[0] < message_ids[1] < message_ids[2] < message_ids[3]
    [card] = cards(ada.chat)
    assert f"{NEAR}  🟢4 🔶2\n{FAR}  🟢0 🔶6\n{MISS}  🟢0 🔶0 ← #3 🔎\n{WRONG[5]} " in card
    assert message_text("result-left", n=8) in card
    assert len(ada.chat.messages) == 1


async def test_board_resends_the_card_without_leaving_a_duplicate(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.guesses(NEAR)

    await ada.says("/help", "/board")
    back = ada.last
    await ada.says("/new")
    refused = ada.last
    await ada.presses("/board")

    assert f"{NEAR} ▰▰▰▰▱ 560" in back
    assert message_text("refused-game-running-alone") in refused
    assert cards(ada.chat) == [ada.last] == [back]

    await ada.says("/daily", "/help", "/daily")

    assert ada.last.startswith("📅")
    assert len(cards(ada.chat)) == 2


async def test_game_ending_removes_the_card_keyboard_and_offers_a_new_game(game):
    ada = await game.person("Ada")
    await ada.says("/new easy")
    await ada.guesses(ada.chat.secret[1] + ada.chat.secret[0] + ada.chat.secret[2:], ada.chat.secret)

    card, _ = ada.chat.texts
    title = message_text("card-title", level=level_name("easy"))
    assert card.startswith(f"{title} · {message_text('card-cracked')}")
    assert f"{ada.chat.secret} 🎉" in card
    assert cards(ada.chat) == []
    won, code = message_text("ended-you-won", n=2), message_text("ended-code", symbols=ada.chat.secret)
    assert ada.last.splitlines() == [won, message_text("ended-par-beaten", n=6), code]
    assert message_text("result-crack") not in card

    await ada.presses("/new normal")

    assert ada.chat.played.open
    assert ada.chat.played.level == "normal"


async def test_group_card_paginates_guesses_and_shows_all_of_them_at_the_end(game):
    # More guesses than fit on one page.
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new")
    async with game.hurry():
        await group.bo.guesses(*WRONG[:20])
    await group.ada.says("/board")
    newest = await group.board()

    await group.ada.presses(message_text("card-earlier"))
    earlier = await group.board()
    await group.bo.guesses(NEAR)
    again = await group.board()
    await group.bo.guesses(group.secret)

    assert [guess in newest for guess in WRONG[:20]] == [False] * 8 + [True] * 12
    assert [guess in earlier for guess in WRONG[:20]] == [True] * 8 + [False] * 12
    assert NEAR in again
    board = await group.board()
    assert all(guess in board for guess in (*WRONG[:20], NEAR, group.secret))
    assert cards(group) == []
    assert message_text("step-again") in group.buttons


async def test_friends_in_a_room_see_each_others_progress_at_once(game):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.says("/invite")
    await bo.starts(ada.chat.shared_link)
    await ada.says("/new pegs")

    await bo.guesses(NEAR)

    assert f"1. Bo · 🟢4 🔶2 · {message_text('board-guesses', n=1)}" in ada.last
    assert NEAR not in ada.last
    assert NEAR in bo.last


async def test_old_card_that_cannot_be_deleted_has_its_keyboard_removed(game):
    # Telegram refuses to delete the card, as it does for old messages.
    ada = await game.person("Ada")
    await ada.says("/new")
    game.telegram.fail_next(
        "deleteMessage", ada.chat.id, 400, description="Bad Request: message can't be deleted for everyone"
    )

    await ada.says("/board", "/board")

    assert len(cards(ada.chat)) == 1
    assert sum("🔐" in text for text in ada.chat.texts) == 2


async def test_a_groups_old_board_is_emptied_before_it_is_deleted(game):
    group = await game.group("Fruit", "Ada")
    await group.ada.says("/new 1440")

    await group.ada.says("/board", "/board")

    assert len(cards(group.ada.chat)) == 1
    assert sum("🔐" in text for text in group.texts) == 1


@pytest.mark.realtime  # bounds the latency that players see
@pytest.mark.game(strict=True)
@pytest.mark.timeout(120)
async def test_fifty_simultaneous_guesses_are_shown_promptly_within_telegrams_limits(game):
    names = [f"P{n}" for n in range(50)]
    group = await game.group("Storm", *names)
    await group["P0"].says("/new")
    guesses = ["".join(six) for six in itertools.islice(itertools.permutations("🍋🍉🥝🍑🍈🍐"), 50)]

    async with game.hurry():
        for name, guess in zip(names, guesses, strict=True):
            await group[name].guesses(guess)

    events = [each for each in group.events if each.message is not None]
    for guess in guesses:
        message = next(each for each in group.group.messages if each.text == guess)
        shown = next(each for each in events if f"{guess} ▱" in each.text)
        assert shown.at.timestamp() - int(message.raw["date"]) <= 6
    assert [each.status for each in game.telegram.requests if each.status == 429] == []


@pytest.mark.parametrize("command", ["/stats", "/top", "/settings", "/rules"])
async def test_button_reply_overwrites_a_menu_but_never_a_board_or_a_result(game, command):
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.forges(command)
    await ada.guesses(ada.chat.secret)
    before = ada.chat.texts

    await ada.forges(command)
    await ada.forges("/help")

    assert ada.chat.texts[:-1] == before
    assert any(ada.chat.secret in text for text in before)


async def test_the_fingerprint_is_only_under_more_and_in_verify(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    commitment = ada.chat.played.commitment
    assert not has_message(ada.last, "card-fingerprint")

    await ada.presses(message_text("card-more"))
    assert has_message(ada.last, "card-fingerprint", fingerprint=commitment[:16])
    await ada.presses(message_text("card-back"))
    assert not has_message(ada.last, "card-fingerprint")
    await ada.says("/verify")
    assert commitment in ada.last

    await ada.guesses(ada.chat.secret)
    assert not any(has_message(text, "card-fingerprint") for text in ada.chat.texts)
    await ada.says("/new")
    assert not has_message(ada.last, "card-fingerprint")


@pytest.mark.game(secret=None, at=datetime(2026, 12, 4, 12, tzinfo=UTC))  # a Friday
async def test_a_weekend_daily_says_that_it_is_harder_until_the_first_guess(game):
    ada = await game.person("Ada")
    await ada.says("/daily")
    assert not has_message(ada.last, "card-weekend")
    await game.pass_time(days=1)

    bo = await game.person("Bo")
    await bo.says("/start daily")
    assert has_message(bo.last, "card-weekend")
    await bo.guesses(bo.chat.secret[::-1])
    assert not has_message(bo.last, "card-weekend")
