"""The board says which earlier result a complete draft or a typed guess contradicts."""

from __future__ import annotations

from itertools import islice, permutations

import pytest

from codemojex.testing.leaks import LeakScan
from tests.support.wording import has_message, message_text

SECRET = "🍎🍌🍇🍓🍒🍍"
SWAPPED, ROTATED = "🍌🍎🍇🍓🍒🍍", "🍌🍇🍎🍓🍒🍍"
LAST_SWAPPED = "🍎🍌🍇🍓🍍🍒"
MARK = "🔎"
KEEP_4_MOVE_2 = "keep 4 in place and move 2"

pytestmark = pytest.mark.game(usual="hard pegs")


async def draft(player, symbols: str) -> str:
    """Tap the symbols without submitting them, and return the last pop-up."""
    return [await player.presses(symbol) for symbol in symbols][-1]


def is_checked(text: str) -> bool:
    return MARK in text or has_message(text, "check-fits")


def marked_guesses(board: str) -> list[str]:
    return [line.split()[0] for line in board.splitlines() if line.endswith(MARK)]


@pytest.mark.core
async def test_a_complete_draft_marks_the_row_that_it_contradicts_without_a_message(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.guesses(SWAPPED, ROTATED)
    message_count = len(ada.chat.messages)

    await draft(ada, "🍌🍎🍇🍓🍍")
    assert not is_checked(ada.last)
    await draft(ada, "🍒")

    assert "🔎 Can't be the code. From guess 2, keep 3 in place and move 3." in ada.last
    assert marked_guesses(ada.last) == [ROTATED]
    assert len(ada.chat.messages) == message_count
    await ada.presses("✅")
    assert len(await ada.chat.guessed()) == 3
    assert not is_checked(ada.last)


async def test_a_typed_guess_is_checked_on_the_board_until_the_next_guess_is_complete(game):
    ada = await game.person("Ada")
    await ada.says("/skip", "/new")
    await ada.guesses(SWAPPED)
    message_count = len(ada.chat.messages)

    await ada.guesses(LAST_SWAPPED)
    await draft(ada, SECRET[:-1])

    assert has_message(ada.last, "check-typed")
    assert has_message(ada.last, "check-marks", n=1, advice=KEEP_4_MOVE_2)
    assert marked_guesses(ada.last) == [SWAPPED]
    assert f"{message_text('check-row', n=1)} {MARK}" in ada.last
    assert len(ada.chat.messages) == message_count
    await draft(ada, SECRET[-1])
    assert MARK not in ada.last


async def test_the_check_of_a_typed_guess_leaves_room_for_a_first_games_tips_and_the_offer_of_a_hint(game):
    ada = await game.person("Ada")
    await ada.says("/new")

    await ada.guesses(SWAPPED, LAST_SWAPPED)
    assert marked_guesses(ada.last) == [SWAPPED]
    assert has_message(ada.last, "check-brief", n=1)
    assert has_message(ada.last, "guide-swap")

    await ada.guesses("fedcba", "fedcab")
    assert has_message(ada.last, "check-marks")
    assert has_message(ada.last, "guide-stuck")


async def test_a_typed_guess_that_fits_or_that_ends_the_game_gets_no_comment(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.guesses(SWAPPED, ROTATED)
    assert not is_checked(ada.last)

    await ada.guesses(*map("".join, islice(permutations(SECRET), 1, 11)))

    assert has_message(ada.last, "ended-out-of-guesses")
    assert not any(map(is_checked, ada.chat.texts))


@pytest.mark.parametrize(
    ("first_guess", "advice"),
    [
        ("abghij", "check-keep"),
        ("baghij", "check-move"),
        ("bcdefa", "check-move-all"),
        ("acghij", "check-keep-move"),
        ("klghij", "check-none"),
    ],
)
@pytest.mark.parametrize("reader", ["on", "off"])
async def test_the_advice_never_asks_to_keep_or_move_zero_emojis(game, first_guess, advice, reader):
    ada = await game.person("Ada")
    await ada.says(f"/settings reader {reader}", "/skip", "/new")

    await ada.guesses(first_guess, first_guess[1::-1] + first_guess[2:])

    [line] = [line for line in ada.last.splitlines() if line.startswith(MARK)]
    assert has_message(line, advice)
    assert "0" not in line


@pytest.mark.parametrize(
    ("first_guess", "next_guess", "advice"),
    [
        (
            "bcdefa",
            "cdefag",
            "use the same emojis, and move each to a new spot.",
        ),  # all were moved, but one was replaced
        (
            "acghij",
            "aghicj",
            "keep 1 in place and move 1, then drop the rest.",
        ),  # kept, moved, and not dropped
        (
            "abghij",
            "abcdeg",
            "keep 2 in place and drop the rest.",
        ),  # the other spots changed, but g came back
        ("klghij", "gabcde", "use none of its emojis."),
    ],
)
async def test_the_advice_is_not_what_the_player_has_just_done(game, first_guess, next_guess, advice):
    ada = await game.person("Ada")
    await ada.says("/skip", "/new")

    await ada.guesses(first_guess, next_guess)

    assert f"From guess 1, {advice}" in ada.last


@pytest.mark.parametrize("mode", ["points", "blind"])
async def test_a_typed_guess_is_checked_only_against_what_the_mode_shows(game, mode):
    ada = await game.person("Ada")
    await ada.says(f"/new {mode}")

    await ada.guesses(SWAPPED, LAST_SWAPPED)

    assert has_message(ada.last, "check-score", n=1, result=520, seen=560) == (mode == "points")
    assert is_checked(ada.last) == (mode == "points")


async def test_a_typed_guess_is_not_corrected_in_front_of_a_group(game):
    group = await game.group("Fruit", "Ada")
    await group.ada.says("/new")

    await group.ada.guesses(SWAPPED, LAST_SWAPPED)

    assert group.saw(LAST_SWAPPED)
    assert not group.saw(MARK)


async def test_the_code_gets_the_same_answer_as_any_other_draft_that_fits(game):
    answers = []
    for name, symbols in (("Ada", SECRET), ("Bo", "🍌🍎🍇🍓🍍🍒")):
        player = await game.person(name)
        await player.says("/new")
        await player.guesses(SWAPPED)
        await draft(player, symbols)
        answers.append(player.last.replace(symbols, ""))

    assert has_message(answers[0], "check-fits")
    assert answers[0] == answers[1]


@pytest.mark.parametrize(
    ("mode", "result"), [("pegs", f"From guess 1, {KEEP_4_MOVE_2}."), ("points", "It scored 560.")]
)
async def test_a_draft_that_repeats_a_guess_marks_that_guess(game, mode, result):
    ada = await game.person("Ada")
    await ada.says(f"/new {mode}")
    await ada.guesses(SWAPPED, ROTATED, LAST_SWAPPED)

    await ada.composes(SWAPPED)

    assert f"{MARK} {message_text('check-tried')} {result}" in ada.last
    assert marked_guesses(ada.last) == [SWAPPED]
    assert len(await ada.chat.guessed()) == 3


@pytest.mark.parametrize("commands", [["/new blind"], ["/settings check off", "/new"]])
async def test_a_board_without_a_check_still_says_that_a_draft_was_tried(game, commands):
    ada = await game.person("Ada")
    await ada.says(*commands, SWAPPED, ROTATED)

    await draft(ada, SWAPPED)
    assert has_message(ada.last, "check-tried")
    assert not is_checked(ada.last)

    await ada.presses("🗑")
    await draft(ada, LAST_SWAPPED)
    assert not has_message(ada.last, "check-tried")


async def test_a_groups_pop_up_says_that_someone_has_tried_the_draft(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new", SWAPPED, LAST_SWAPPED)

    toast = await draft(group.bo, SWAPPED)

    assert has_message(toast, "check-tried-group")
    assert has_message(toast, "check-marks-symbols", symbols=SWAPPED)


async def test_pins_complete_the_draft(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.guesses(SWAPPED)
    await ada.says("/pin 1 🍎", "/board")

    await draft(ada, LAST_SWAPPED[1:])

    assert has_message(ada.last, "check-marks", n=1, advice=KEEP_4_MOVE_2)


async def test_a_group_checks_against_everyones_rows_in_the_pop_up(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new")
    await group.ada.guesses(SWAPPED)
    texts = list(group.texts)

    toast = await draft(group.bo, LAST_SWAPPED)

    assert has_message(toast, "check-marks-symbols", symbols=SWAPPED, advice=KEEP_4_MOVE_2)
    assert group.texts == texts


async def test_a_rivals_hidden_guesses_are_not_checked(game):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.says("/invite")
    await bo.starts(ada.chat.shared_link)
    await ada.says("/new")
    await ada.guesses(SWAPPED)

    toast = await draft(bo, LAST_SWAPPED)

    assert not is_checked(toast + bo.last)


async def test_one_setting_turns_it_off_everywhere(game):
    group = await game.group("Fruit", "Ada")
    await group.ada.alone.says("/settings check off")

    for ada in (group.ada, group.ada.alone):
        await ada.says("/new")
        await ada.guesses(SWAPPED)
        assert await draft(ada, LAST_SWAPPED) == LAST_SWAPPED
        assert not is_checked(ada.last)
        await ada.presses("🗑")
        await ada.guesses(LAST_SWAPPED)
        assert not is_checked(ada.last)


@pytest.mark.game(secret=None, dice=71)
@pytest.mark.parametrize(("mode", "shown"), [("pegs", "move"), ("classic", "scored"), ("blind", None)])
async def test_the_check_leaks_nothing_in_any_mode(game, mode, shown):
    scan = LeakScan(game)
    group = await game.group("Fruit", "Ada")

    for ada in (group.ada, group.ada.alone):
        await ada.says(f"/new easy {mode}")
        secret = ada.chat.secret
        await ada.guesses(secret[1:] + secret[0])
        await draft(ada, secret[2:] + secret[:2])
        await ada.presses("✅")
        toast = await draft(ada, secret[2:] + secret[:2])  # a repeated guess contradicts its own result
        lines = [line for line in [*toast.splitlines(), *ada.last.splitlines()] if line.startswith(MARK)]
        if shown is None:
            assert not is_checked(toast + ada.last)
        else:
            assert [(shown in line, "move" in line) for line in lines] == [(True, mode == "pegs")]

    assert await scan.look() == []
