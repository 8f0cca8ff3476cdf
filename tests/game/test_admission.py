"""Admission: whether `judge` accepts a guess, given the state of the game and the player."""

from __future__ import annotations

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from codemojex.game.admission import (
    AdmissionFacts,
    EarlierGuess,
    GameFacts,
    Guess,
    RateLimit,
    TokenBucket,
    judge,
)
from codemojex.game.modes import Mode
from codemojex.game.refusals import AlreadyTried, GameOver, TooFast

T0 = datetime(2026, 12, 1, 12, tzinfo=UTC)
TODAY, YESTERDAY = "2026-12-01", "2026-11-30"
GUESS = Guess(T0, TODAY, T0)

GAME = GameFacts(open=True, day=None, mode=Mode.CLASSIC, guess_limit=12)
CLOSED = replace(GAME, open=False)
DAILY = replace(GAME, day=TODAY, guess_limit=8)
FIRST = AdmissionFacts(GAME, guesses=0, tried=None, solved=False, bucket=TokenBucket(), rate=RateLimit(1, 3))

EMPTY_BUCKET = TokenBucket(tokens=0.5, at=T0)
WARNED_BUCKET = TokenBucket(tokens=0.5, at=T0, warned=True)
REPEAT = EarlierGuess(2)


@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({}, None),
        ({"guesses": 11}, None),
        ({"guesses": 12}, "out_of_guesses"),
        ({"game": CLOSED}, "game_over"),
        ({"tried": REPEAT}, "already_tried"),
        ({"bucket": EMPTY_BUCKET}, "too_fast"),
        ({"bucket": EMPTY_BUCKET, "rate": RateLimit(0, 0)}, None),
        ({"solved": True}, None),  # outside the daily, a guess after the crack is admitted and marked late
        ({"game": DAILY}, None),
        ({"game": DAILY, "solved": True}, "already_solved"),
        ({"game": replace(DAILY, day=YESTERDAY)}, "day_over"),
        ({"game": replace(DAILY, open=False)}, "day_over"),
        # If several refusals apply, the first check wins.
        ({"game": CLOSED, "guesses": 12, "bucket": EMPTY_BUCKET, "tried": REPEAT}, "game_over"),
        ({"game": replace(DAILY, day=YESTERDAY), "solved": True}, "day_over"),
        ({"game": DAILY, "solved": True, "guesses": 8}, "already_solved"),
        ({"guesses": 12, "bucket": EMPTY_BUCKET, "tried": REPEAT}, "out_of_guesses"),
        ({"bucket": EMPTY_BUCKET, "tried": REPEAT}, "too_fast"),
    ],
    ids=str,
)
def test_judge_admits_a_guess_or_returns_the_first_applicable_refusal(changes, reason):
    refusal = judge(replace(FIRST, **changes), GUESS).refusal
    assert (None if refusal is None else refusal.reason) == reason


@pytest.mark.parametrize(
    ("changes", "tokens_left"),
    [
        ({}, 2),
        ({"tried": REPEAT}, 2),  # repeating one guess is a flood too
        ({"bucket": EMPTY_BUCKET}, 0.5),
        ({"game": CLOSED}, None),
        ({"guesses": 12}, None),
        ({"game": DAILY, "solved": True}, None),
        ({"rate": RateLimit(0, 0)}, None),
    ],
    ids=str,
)
def test_judge_takes_a_token_only_after_the_game_and_guess_limit_checks_pass(changes, tokens_left):
    assert judge(replace(FIRST, **changes), GUESS).bucket.tokens == tokens_left


@pytest.mark.parametrize(("bucket", "tell"), [(EMPTY_BUCKET, True), (WARNED_BUCKET, False)])
def test_judge_warns_once_per_flood_and_reports_the_rate(bucket, tell):
    refusal = judge(replace(FIRST, bucket=bucket), GUESS).refusal
    assert isinstance(refusal, TooFast)
    assert (refusal.per_second, refusal.tell) == (1, tell)


def test_judge_refills_the_bucket_by_message_time():
    later = Guess(T0 + timedelta(seconds=1), TODAY, T0 + timedelta(seconds=1))
    assert judge(replace(FIRST, bucket=WARNED_BUCKET), later).refusal is None


@pytest.mark.parametrize(
    ("mode", "shown"),
    [(Mode.CLASSIC, (560, None, None)), (Mode.PEGS, (None, 4, 2)), (Mode.BLIND, (None, None, None))],
)
def test_judge_restates_only_the_visible_feedback_for_a_repeated_guess(mode, shown):
    tried = EarlierGuess(2, points=560, exact=4, misplaced=2)
    refusal = judge(replace(FIRST, game=replace(GAME, mode=mode), tried=tried), GUESS).refusal
    assert isinstance(refusal, AlreadyTried)
    assert (refusal.number, (refusal.total, refusal.exact, refusal.misplaced)) == (2, shown)


@pytest.mark.parametrize(
    ("sent_s", "received_s", "counts"),
    [(-1, 3_600, True), (0, 0, False), (0, 3_600, False), (300, -1, True)],
    ids=["delayed", "at the deadline", "late and delayed", "Telegram's clock is ahead"],
)
def test_a_guess_is_in_time_if_it_was_sent_or_received_before_the_deadline(sent_s, received_s, counts):
    facts = AdmissionFacts(replace(GAME, closes_at=T0), 0, None, False, TokenBucket(), RateLimit(0, 1))
    guess = Guess(T0 + timedelta(seconds=sent_s), TODAY, T0 + timedelta(seconds=received_s))

    assert type(judge(facts, guess).refusal) is (type(None) if counts else GameOver)
