"""Composing a guess with buttons, solo and in a group, including stale, repeated and forged presses."""

from __future__ import annotations

import pytest

from tests.support.wording import message_text

NEAR = "🍌🍎🍇🍓🍒🍍"  # 560


async def test_a_guess_can_be_composed_with_buttons(game):
    ada = await game.person("Ada")
    await ada.says("/new")

    answer = await ada.composes(ada.chat.secret)

    assert ada.chat.secret in answer
    assert ada.chat.winner == "Ada"


async def test_the_card_has_even_rows_of_emoji_keys_and_a_row_of_controls(game):
    ada = await game.person("Ada")

    await ada.says("/new easy")

    rows = [[button["text"] for button in row] for row in ada.chat.messages[-1].keyboard]
    assert rows == [
        list("🍎🍌🍇🍓"),
        list("🍒🍍🍋🍉"),
        ["⌫", "🗑", "✅"],
        [message_text("card-hint"), message_text("card-more")],
    ]
    for row in ada.chat.messages[-1].keyboard:
        assert all(len(button["callback_data"].encode()) <= 64 for button in row)


async def test_the_card_shows_the_draft_after_each_tap_delete_and_clear(game):
    ada = await game.person("Ada")
    await ada.says("/new")

    for button in "🍎🍌🍇":
        await ada.presses(button)
    three = ada.last
    await ada.presses("⌫")
    two = ada.last
    await ada.presses("🗑")

    assert message_text("composer", slots="🍎🍌🍇") in three
    assert message_text("composer", slots="🍎🍌⬜") in two
    assert message_text("composer", slots="⬜") in ada.last
    assert len(ada.chat.messages) == 1


async def test_a_repeated_symbol_and_submitting_an_incomplete_draft_change_nothing(game):
    ada = await game.person("Ada")
    await ada.says("/new")

    await ada.presses("🍎")
    await ada.presses("🍎")
    shown = ada.last
    answer = await ada.presses("✅")

    assert message_text("composer", slots="🍎⬜") in shown
    assert answer
    assert await ada.chat.guessed() == []


async def test_a_second_tap_on_submit_is_answered_and_counts_once(game):
    """A stale draft version never counts twice, and every press is answered."""
    ada = await game.person("Ada")
    await ada.says("/new")
    for button in NEAR:
        await ada.presses(button)
    seen = ada.chat.messages[-1]

    # Both taps arrive before the bot has answered the first.
    async with game.hurry():
        await ada.presses("✅", on=seen)
        await ada.presses("✅", on=seen)

    assert [each.symbols for each in await ada.chat.guessed()] == [NEAR]
    assert sorted(game.answers()) == sorted(game.presses())


async def test_a_button_from_an_already_submitted_draft_is_refused(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    old = ada.chat.messages[-1]
    await ada.composes(NEAR)

    answer = await ada.presses("🍎", on=old)

    assert message_text("refused-stale-draft") in answer
    assert "560/600" in "\n".join(ada.chat.texts)
    assert message_text("composer", slots="⬜") in ada.last  # the draft is empty again


async def test_pins_are_shown_and_filled_in(game):
    ada = await game.person("Ada")
    await ada.says("/new", "/pin 1 🍎", "/pin 6 🍍")

    await ada.composes("🍌🍇🍓🍒")

    assert ada.saw(
        message_text("composer-pins", places=message_text("composer-pin", symbol="🍎", position=1))
    )
    assert ada.chat.winner == "Ada"


async def test_each_group_member_has_a_private_draft(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new")
    board = await group.board()

    for ada, bo in zip(NEAR, "🍍🍒🍓🍇🍌🍎", strict=True):
        await group.ada.presses(ada)
        toast = await group.bo.presses(bo)
    unchanged = await group.board()
    await group.ada.presses("✅")
    await group.bo.presses("✅")

    assert toast.startswith("🍍🍒🍓🍇🍌🍎")
    assert unchanged == board
    assert {each.player_id: each.symbols for each in await group.guessed()} == {
        group.ada.id: NEAR,
        group.bo.id: "🍍🍒🍓🍇🍌🍎",
    }


async def test_buttons_of_a_finished_game_change_nothing(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new")
    old = group.messages[-1]
    await group.ada.says("/giveup", "/new")

    answer = await group.bo.presses("🍎", on=old)

    assert answer
    assert await group.guessed() == []


@pytest.mark.parametrize(
    "data",
    [
        "",
        "g",
        "g:1",
        "g:1:0:0:0",
        "g:99:0:-",
        "g:0:0:-",
        "g:1:99:-",
        "g:1:submit:77",
        "g:-1:0:0",
        "🍎",
        "g:1:0:9" * 9,
    ],
)
async def test_forged_callback_data_is_answered_and_changes_nothing(game, data):
    ada = await game.person("Ada")
    await ada.says("/new")
    before = await ada.chat.guessed(), ada.chat.played

    await ada.forges(data)

    assert (await ada.chat.guessed(), ada.chat.played) == before
    assert sorted(game.answers()) == sorted(game.presses())


async def test_a_forged_press_in_another_chats_game_is_refused(game):
    # Cy belongs neither to the group nor to Ada's solo game.
    ada, cy = await game.person("Ada"), await game.person("Cy")
    group = await game.group("Fruit", "Bo")
    await group.bo.says("/new")
    await ada.says("/new")
    await cy.says("/new")

    answers = [await cy.forges(f"g:{played.id}:0:-") for played in (group.played, ada.chat.played)]
    answers += [await cy.forges(f"g:{played.id}:submit:0") for played in (group.played, ada.chat.played)]

    assert all(message_text("not-your-game") in answer for answer in answers)


async def test_a_press_on_an_inaccessible_message_is_answered(game):
    """Telegram omits the text of an old message from a button press."""
    ada = await game.person("Ada")
    await ada.says("/new")

    answer = await ada.presses("🍎", inaccessible=True)

    assert "🍎" in answer


async def test_a_press_counts_even_if_its_callback_query_has_expired(game):
    ada = await game.person("Ada")
    await ada.says("/new")

    await ada.presses("🍎", expired=True)
    await ada.presses("🍌")

    assert message_text("composer", slots="🍎🍌") in ada.last


async def test_a_player_cannot_change_another_players_draft(game):
    # Ada's draft lacks only its last symbol.
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new")
    for button in group.secret[:5]:
        await group.ada.presses(button)

    # Bo forges the presses that would complete, edit and submit it.
    played = group.played
    for key in ("5", "del", "clear", "submit"):
        await group.bo.forges(f"g:{played.id}:{key}:-")

    # They affected only his own draft.
    assert await group.guessed() == []
    await group.ada.presses(group.secret[5])
    await group.ada.presses("✅")
    assert [(each.player_id, each.symbols) for each in await group.guessed()] == [
        (group.ada.id, group.secret)
    ]


async def test_forged_settings_and_privacy_buttons_are_refused_in_a_group(game):
    group = await game.group("Fruit", "Bo", admins=["Ada"])
    await group.bo.says("/new")
    await group.bo.guesses(NEAR)

    answers = [
        await group.bo.forges(data)
        for data in ("/settings mode blind", "/settings language ru", "/settings mode nonsense")
    ]
    await group.bo.forges("/privacy forget yes")

    assert message_text("refused-admins-only") in answers[0]
    assert message_text("refused-admins-only") in answers[1]
    assert group.saw(message_text("refused-not-a-setting"))
    assert [each.player_id for each in await group.guessed()] == [group.bo.id]


@pytest.mark.parametrize("text", [NEAR, f"/guess {NEAR}", "bacdef"])
@pytest.mark.parametrize("in_group", [False, True])
async def test_a_typed_guess_empties_the_draft_and_the_visible_buttons_still_work(game, text, in_group):
    group = await game.group("Fruit", "Ada", "Bo")
    ada = group.ada if in_group else group.ada.alone
    await group.ada.says("/new")
    await group.ada.alone.says("/new")
    board = ada.chat.messages[-1]
    for player in (group.ada, group.ada.alone, group.bo):
        await player.presses("🍋")

    await (ada.replies if in_group else ada.says)(text)

    assert len(await ada.chat.guessed()) == 1
    assert await ada.presses("🍉", on=board) == "🍉⬜⬜⬜⬜⬜"
    for other_draft in (group.bo, group.ada.alone if in_group else group.ada):
        assert await other_draft.presses("🍉") == "🍋🍉⬜⬜⬜⬜"


async def test_a_typed_guess_leaves_pins_and_hints_in_the_draft(game):
    ada = await game.person("Ada")
    await ada.says("/new", "/hint")
    spot = next(n for n, symbol in enumerate(await ada.presses("🗑"), 1) if symbol == "⬜")
    await ada.says(f"/pin {spot} 🍉", "/board")
    fixed_slots = await ada.presses("🗑")
    await ada.presses("🍋")

    await ada.guesses("🍈🍐🥝🍑🍒")

    assert fixed_slots.count("⬜") == 4
    assert fixed_slots in ada.last


async def test_a_refused_guess_leaves_the_draft(game):
    ada = await game.person("Ada")
    await ada.says("/new", NEAR)
    await ada.presses("🍋")

    await ada.says(NEAR, NEAR[:3])

    assert await ada.presses("🍉") == "🍋🍉⬜⬜⬜⬜"


@pytest.mark.game(miniapp=True)
async def test_a_guess_in_the_mini_app_empties_the_chats_draft(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.presses("🍋")

    await (await ada.open_app()).guess(NEAR)

    assert await ada.presses("🍉") == "🍉⬜⬜⬜⬜⬜"
