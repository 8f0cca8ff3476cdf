"""The statements that violate each check of the audit."""

from __future__ import annotations

from sqlalchemy import delete, insert, update

from codemojex.play.people.pseudonyms import new_pseudonym
from codemojex.store import schema
from tests.play.makers import ADA, BO, CY, GROUP, NONCE, T0, mint

games, guesses, notices = schema.games, schema.guesses, schema.notices
DAY = "2026-12-01"
PSEUDONYM_ID = new_pseudonym()
finishes, seasons = schema.finishes, schema.seasons


def update_guess(receipt, **values):
    return update(guesses).where(guesses.c.id == receipt.id).values(**values)


def update_notice(receipt, **values):
    return update(notices).where(notices.c.guess_id == receipt.id).values(**values)


# For each check, the statements that violate it in the game from `_finished_game`.
DAMAGE = {
    "over_the_limit": lambda table, r: [update_guess(r[0], number=99)],
    "admitted_after_the_end": lambda table, r: [update_guess(r[2], admitted_at=table.at(9))],
    "guess_without_its_update": lambda table, r: [
        delete(schema.updates).where(schema.updates.c.update_id == 2)
    ],
    "poison_not_recorded": lambda table, r: [
        update(schema.updates).where(schema.updates.c.update_id == 2).values(outcome="poison")
    ],
    "half_scored": lambda table, r: [update_guess(r[0], points=None)],
    "unscored_in_a_closed_game": lambda table, r: [update_guess(r[0], scored_at=None, points=None)],
    "crack_without_a_winner": lambda table, r: [
        update(games).values(winner_id=None, winning_guess_id=None, closed_reason="clock"),
        update(guesses).values(late=False),
    ],
    "winner_without_a_crack": lambda table, r: [update(games).values(winner_id=ADA.id)],
    "won_by_a_later_crack": lambda table, r: [
        update(games).values(winner_id=CY.id, winning_guess_id=r[2].id),
        update(guesses).values(late=False),
    ],
    "late_flag_wrong": lambda table, r: [update_guess(r[2], late=False)],
    "half_closed": lambda table, r: [update(games).values(closed_at=None)],
    "scored_without_a_notice": lambda table, r: [
        delete(notices).where(notices.c.guess_id == r[0].id),
        update_guess(r[0], told_at=None),
    ],
    "told_without_a_message": lambda table, r: [update_notice(r[0], sent_at=None, failure="lost")],
    "dropped_without_a_reason": lambda table, r: [
        update_guess(r[0], told_at=None, dropped_at=table.at(9)),
        update_notice(r[0], sent_at=None),
    ],
    "sent_but_not_told": lambda table, r: [update_guess(r[0], told_at=None)],
    "sent_too_often": lambda table, r: [update_notice(r[0], sends=3)],
    "secret_does_not_match": lambda table, r: [
        update(games).values(nonce=NONCE[::-1]),
    ],
    "malformed_guess": lambda table, r: [update_guess(r[0], symbols="🍎🍎🍇🍓🍒🍍")],
    "scored_wrongly": lambda table, r: [update_guess(r[0], points=260)],
}


def member(room_id, player_id):
    return insert(schema.members).values(room_id=room_id, player_id=player_id, joined_at=T0)


# For each check, the statements that violate it in the data from `_play_games`.
MULTIPLAYER_DAMAGE = {
    "room_misshapen": lambda game, puzzle: [
        update(schema.rooms).where(schema.rooms.c.day == DAY).values(code="X")
    ],
    "left_behind": lambda game, puzzle: [update(schema.chats).values(moved_to=-1)],
    "member_of_no_link_room": lambda game, puzzle: [member(game.room_id, ADA.id).values(left_at=T0)],
    "streak_wrong": lambda game, puzzle: [update(schema.days).values(streak=9)],
    "finished_day_missing": lambda game, puzzle: [update(schema.days).values(guesses=7)],
    "day_not_finished": lambda game, puzzle: [
        insert(schema.days).values(player_id=BO.id, day=DAY, guesses=1, streak=1, finished_at=T0)
    ],
    "tally_wrong": lambda game, puzzle: [update(schema.tallies).values(players=9)],
    "guessed_on_after_solving": lambda game, puzzle: [
        insert(schema.guesses).values(
            id=mint("JOB"),
            game_id=puzzle.id,
            player_id=ADA.id,
            chat_id=ADA.id,
            message_id=99,
            ordinal=2,
            number=2,
            symbols="".join(puzzle.keyboard.chars[: puzzle.places]),
            admitted_at=T0,
        )
    ],
    "pin_impossible": lambda game, puzzle: [update(schema.pins).values(symbol="🐶")],
    "notes_invalid": lambda game, puzzle: [
        insert(schema.notes).values(game_id=game.id, player_id=BO.id, crossed_out="", locked="_")
    ],
    "coached_gain": lambda game, puzzle: [
        insert(schema.coachings).values(
            game_id=game.id, player_id=BO.id, job_id=mint("JOB"), helped=True, thread_id=0, asked_at=T0
        ),
        update(finishes).where(finishes.c.player_id == BO.id).values(moved=5),
    ],
    "rematch_without_challenge": lambda game, puzzle: [
        update(schema.games).where(schema.games.c.id == puzzle.id).values(rematch_of=game.id)
    ],
    "too_many_hints": lambda game, puzzle: [
        update(schema.hints).where(schema.hints.c.number == 2).values(number=3)
    ],
    "hint_untrue": lambda game, puzzle: [
        update(schema.hints).where(schema.hints.c.number == 1).values(symbol="🥝")
    ],
    "finish_missing": lambda game, puzzle: [delete(finishes).where(finishes.c.player_id == ADA.id)],
    "finish_wrong": lambda game, puzzle: [
        update(finishes).where(finishes.c.player_id == BO.id).values(guesses=7)
    ],
    "season_not_the_sum": lambda game, puzzle: [
        update(seasons).where(seasons.c.player_id == ADA.id, seasons.c.period == "all").values(wins=5)
    ],
    "season_missing": lambda game, puzzle: [
        delete(seasons).where(seasons.c.scope == GROUP, seasons.c.player_id == BO.id)
    ],
    "season_not_its_parts": lambda game, puzzle: [
        update(seasons).where(seasons.c.player_id == ADA.id, seasons.c.period == DAY[:7]).values(games=7)
    ],
    "totals_wrong": lambda game, puzzle: [
        update(schema.totals).where(schema.totals.c.player_id == ADA.id).values(best=1)
    ],
    "points_wrong": lambda game, puzzle: [
        update(schema.points).filter_by(scope=GROUP, player_id=ADA.id).values(points=1)
    ],
    "points_missing": lambda game, puzzle: [delete(schema.points).filter_by(scope=GROUP, player_id=BO.id)],
    "points_months_wrong": lambda game, puzzle: [
        update(schema.points).filter_by(period=DAY[:7], player_id=ADA.id).values(points=2)
    ],
    "forgotten_anew": lambda game, puzzle: [
        insert(schema.players).values(id=PSEUDONYM_ID, first_name="", created_at=T0, seen_at=T0),
        update(schema.guesses).where(schema.guesses.c.game_id == puzzle.id).values(player_id=PSEUDONYM_ID),
    ],
    "marked_too_long": lambda game, puzzle: [
        insert(schema.pseudonyms).values(game_id=game.id, player_id=ADA.id, mark="")
    ],
    "waits_for_nobody": lambda game, puzzle: [
        insert(schema.notices).values(
            id=mint("JOB"), chat_id=new_pseudonym(), kind="text", data="{}", created_at=T0
        )
    ],
}
