"""What each way to end or leave a game does to a player's rating and points, as docs/playing.md describes."""

from __future__ import annotations

import pytest

from codemojex.game.modes import Mode
from codemojex.game.rating import INITIAL_RATING, Attempt, Puzzle, compute_rating_change
from codemojex.play.lifecycle import votes
from codemojex.store import schema
from emq import mint
from tests.flows.dailies import TUESDAY_NOON, wrong_guesses
from tests.flows.steps import confirm_leaving, crack, create_room, leave_race
from tests.support.statements import rows
from tests.support.wording import message_text

pytestmark = pytest.mark.game(at=TUESDAY_NOON, secret=None, usual="easy pegs", miniapp=True)

EASY = Puzzle(places=5, symbols=8, guesses=10, mode=Mode.PEGS)


def change_for_crack(guess_count):
    """Return what a new player gains or loses by cracking an easy code with this many guesses."""
    return compute_rating_change(INITIAL_RATING, 0, EASY, Attempt(guess_count, cracked=True))


LOSS = compute_rating_change(INITIAL_RATING, 0, EASY, Attempt(1, cracked=False))
SLOW = 7  # after this many guesses, even a crack with the next one would lose rating
assert LOSS < change_for_crack(SLOW + 1) < 0 < change_for_crack(2)


async def outcome(game, player, played):
    """Return a player's rating change in a game, or None if it was not rated, and whether they have any points."""
    [finish] = await rows(game.app.store, schema.finishes, game_id=played.id, player_id=player.id)
    [total] = await rows(game.app.store, schema.totals, player_id=player.id)
    return finish.moved, total.points > 0


async def miss(player, count=1):
    await player.guesses(*wrong_guesses(player.chat.played, count))


async def run_out_of_time(game, _):
    await game.pass_time(minutes=15)


async def give_up(_, player):
    await player.says("/giveup yes")


async def give_up_in_app(_, player):
    await (await player.open_app()).give_up()


async def replace_game(_, player):
    await player.says("/new first")
    await player.presses(message_text("button-instead"))


async def close_as_operator(game, player):
    played, now = player.chat.played, game.clock()
    await game.app.store.transact(lambda tx: votes.end(tx, played.id, now, mint, "UTC"))
    await game.sweep()


async def run_out_of_guesses(_, player):
    await player.guesses(*wrong_guesses(player.chat.played, EASY.guesses)[1:])


async def switch_to_daily(game, player):
    await player.says("/daily")
    await run_out_of_time(game, player)


@pytest.mark.parametrize(
    ("end", "earns_points"),
    [
        (give_up, False),
        (give_up_in_app, False),
        (replace_game, False),
        (run_out_of_time, True),
        (run_out_of_guesses, True),
        (switch_to_daily, True),
    ],
)
@pytest.mark.parametrize("aids", [["/hint", "/coach yes"], []], ids=["aided", "unaided"])
async def test_an_uncracked_solo_game_is_a_loss_even_with_a_hint_and_the_coach(game, end, earns_points, aids):
    ada = await game.person("Ada")
    await ada.says("/new 15")
    played = ada.chat.played
    await ada.guesses(played.secret[1::-1] + played.secret[2:])
    await ada.says(*aids)

    await end(game, ada)

    assert await outcome(game, ada, played) == (LOSS, earns_points)


async def test_a_solo_game_that_the_operator_closes_is_not_rated(game):
    ada = await game.person("Ada")
    await ada.says("/new 15")
    played = ada.chat.played
    await miss(ada)

    await close_as_operator(game, ada)

    assert await outcome(game, ada, played) == (None, False)


async def test_a_race_that_the_operator_closes_is_not_rated(game):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.says("/invite")
    await bo.starts(ada.chat.shared_link)
    await ada.says("/new")
    played = ada.chat.played
    await miss(ada, SLOW)
    await miss(bo)

    await close_as_operator(game, ada)

    assert [await outcome(game, each, played) for each in (ada, bo)] == [(None, False)] * 2


async def test_a_pending_correct_guess_is_rated_although_the_operator_closes_its_game(game):
    ada = await game.person("Ada")
    await ada.says("/new 15")
    played = ada.chat.played
    await miss(ada)

    async with game.paused():
        await ada.guesses(played.secret)
        await game.taken()
        await close_as_operator(game, ada)

    assert await outcome(game, ada, played) == (change_for_crack(2), True)


async def test_an_untimed_solo_game_stays_open_and_one_without_a_guess_is_not_rated(game):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.says("/new")
    played = ada.chat.played
    await miss(ada)
    await bo.says("/new", "/giveup yes")

    await ada.says("/daily", "/leave", "/invite", "/leave")
    await game.pass_time(days=3)
    assert await rows(game.app.store, schema.finishes) == []

    await ada.guesses(played.secret)
    assert await outcome(game, ada, played) == (change_for_crack(2), True)


async def start_race(game):
    """Return Ada and Bo, and the game that Ada has started in her room."""
    await create_room(game, "Bo")
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.says("/new")
    return ada, bo, bo.chat.played


async def challenge_link(game):
    cy = await game.person("Cy")
    await cy.says("/new")
    await crack(cy)
    await cy.says("/share")
    return cy.chat.shared_link


async def send_leave(_, player):
    await leave_race(player)


async def press_leave(_, player):
    await player.presses("/leave")
    await confirm_leaving(player)


async def leave_in_app(_, player):
    await (await player.open_app()).leave_room()


async def open_challenge(game, player):
    await player.starts(await challenge_link(game))
    await confirm_leaving(player)


async def open_challenge_in_app(game, player):
    code, app = (await challenge_link(game)).rpartition("=c_")[2], await player.open_app()
    await app.client.call("POST", f"api/challenges/{code}?leave_race={app.board.id}")
    await app.close()


async def join_another_room(game, player):
    cy = await game.person("Cy")
    await cy.says("/invite")
    await player.starts(cy.chat.shared_link)
    await confirm_leaving(player)


async def be_removed(game, player):
    await (await game.person("Ada")).says(f"/invite out {player.id}")


async def play_solo(_, player):
    await player.says("/new solo")


WAYS_TO_LEAVE = [
    send_leave,
    press_leave,
    leave_in_app,
    open_challenge,
    open_challenge_in_app,
    join_another_room,
    be_removed,
    play_solo,
]


@pytest.mark.parametrize("leave", WAYS_TO_LEAVE)
@pytest.mark.parametrize(("guess_count", "change"), [(1, None), (SLOW, change_for_crack(SLOW + 1))])
async def test_the_only_guesser_who_leaves_a_race_loses_what_a_crack_with_the_next_guess_would(
    game, leave, guess_count, change
):
    _, bo, played = await start_race(game)
    await miss(bo, guess_count)

    await leave(game, bo)
    await game.pass_time(minutes=15)

    assert (await outcome(game, bo, played))[0] == change


async def test_a_player_who_has_left_is_not_charged_when_the_others_give_up(game):
    ada, bo, played = await start_race(game)
    await miss(bo)

    await leave_race(bo)
    await ada.says("/giveup")

    assert await outcome(game, bo, played) == (None, False)


async def leave_and_return(game, player):
    ada = await game.person("Ada")
    await leave_race(player)
    await ada.says("/invite")
    await player.starts(ada.chat.shared_link)
    await run_out_of_time(game, player)


async def leave_without_guesses(game, player):
    await miss(player, EASY.guesses)
    await leave_race(player)
    await run_out_of_time(game, player)


@pytest.mark.parametrize(
    "end",
    [run_out_of_time, give_up, give_up_in_app, switch_to_daily, leave_and_return, leave_without_guesses],
)
async def test_a_race_in_which_nobody_else_guesses_is_lost_like_a_solo_game(game, end):
    _, bo, played = await start_race(game)
    await miss(bo)

    await end(game, bo)

    assert (await outcome(game, bo, played))[0] == LOSS


async def be_beaten(game, _):
    await crack(await game.person("Ada"))


async def give_up_together(game, player):
    await player.says("/giveup")
    await (await game.person("Ada")).says("/giveup")


async def leave_and_be_beaten(game, player):
    await leave_race(player)
    await be_beaten(game, player)


@pytest.mark.parametrize("end", [be_beaten, give_up_together, run_out_of_time, leave_and_be_beaten])
@pytest.mark.parametrize(
    ("guess_count", "hint_count", "change"), [(SLOW - 1, 1, change_for_crack(SLOW + 1)), (1, 0, None)]
)
async def test_a_contested_race_costs_what_a_crack_with_the_next_guess_would(
    game, end, guess_count, hint_count, change
):
    ada, bo, played = await start_race(game)
    await miss(ada)
    await miss(bo, guess_count)
    await bo.says(*["/hint"] * hint_count)

    await end(game, bo)

    assert (await outcome(game, bo, played))[0] == change


async def test_the_winner_of_a_race_gains_as_in_a_solo_game(game):
    _, bo, played = await start_race(game)

    await crack(bo, 2)

    assert await outcome(game, bo, played) == (change_for_crack(2), True)


async def win(_, player):
    await crack(player, 2)


@pytest.mark.parametrize("end", [win, give_up, run_out_of_time])
async def test_the_first_level_blind_games_and_group_games_are_never_rated(game, end):
    group = await game.group("Fruit", "Ada")
    for player, command in (
        (group.ada, "/new 15"),
        (group.ada.alone, "/new first 15"),
        (group.ada.alone, "/new blind 15"),
    ):
        await player.says(command)
        played = player.chat.played
        await miss(player)

        await end(game, player)

        assert (await outcome(game, player, played))[0] is None, command


@pytest.mark.parametrize("end", [win, give_up, replace_game, run_out_of_guesses])
async def test_a_challenge_is_never_rated(game, end):
    bo = await game.person("Bo")
    await bo.starts(await challenge_link(game))
    played = bo.chat.played
    await miss(bo)

    await end(game, bo)

    assert (await outcome(game, bo, played))[0] is None


async def pause_daily(_, player):
    await player.says("/leave")


@pytest.mark.parametrize("end", [win, run_out_of_guesses, pause_daily])
async def test_the_daily_is_never_rated(game, end):
    ada = await game.person("Ada")
    await ada.says("/daily")
    played = ada.chat.played
    await miss(ada)

    await end(game, ada)
    await game.pass_time(days=1)

    assert (await outcome(game, ada, played))[0] is None
