"""A round never lets a request overtake an earlier one of its player or place."""

from __future__ import annotations

import pytest

from codemojex.play.actions.rounds import Request, plan_round
from codemojex.play.actions.touches import Touches

ADA, BO, CY, GROUP = 1, 2, 3, -1
GUESS, DRAFT, TAPPED_GUESS = Touches.GUESS, Touches.DRAFT, Touches.TAPPED_GUESS
PLAYER, CHAT, OTHERS = Touches.PLAYER, Touches.CHAT, Touches.OTHERS


def waiting(*requests):
    """Return the positions of the requests that have to wait for the next round."""
    return [each.item for each in plan_round([Request(n, *fields) for n, fields in enumerate(requests)])[1]]


@pytest.mark.parametrize(
    ("first", "second", "waits_for_own", "waits_for_others"),
    [
        (GUESS, GUESS, False, False),
        (GUESS, TAPPED_GUESS, False, False),
        (GUESS, CHAT, False, False),
        (DRAFT, TAPPED_GUESS, False, False),
        (DRAFT, GUESS, True, False),
        (TAPPED_GUESS, GUESS, True, True),
        (DRAFT, PLAYER, True, True),
        (DRAFT, OTHERS, False, False),
        (PLAYER, PLAYER, True, False),
        (PLAYER, DRAFT, True, True),
        (PLAYER, CHAT, True, True),
        (CHAT, CHAT, True, True),
        (CHAT, OTHERS, False, False),
        (OTHERS, OTHERS, False, False),
        (OTHERS, PLAYER, False, False),
        (OTHERS, DRAFT, True, True),
    ],
)
def test_a_request_waits_only_for_a_related_one_that_it_could_overtake(
    first, second, waits_for_own, waits_for_others
):
    assert bool(waiting((first, [ADA], []), (second, [ADA], []))) is waits_for_own
    assert bool(waiting((first, [ADA], [GROUP]), (second, [BO], [GROUP]))) is waits_for_others
    assert waiting((first, [ADA], [GROUP]), (second, [BO], [])) == []


def test_a_command_runs_alone_after_a_related_request_that_does():
    requests = [(OTHERS, [ADA], [GROUP]), (CHAT, [ADA], []), (PLAYER, [BO], [GROUP]), (CHAT, [CY], [])]

    ready, _ = plan_round([Request(None, *fields) for fields in requests])

    assert [each.touches for each in ready] == [OTHERS, OTHERS, OTHERS, CHAT]


def test_a_waiting_request_holds_back_its_place_and_its_player():
    held_back = (GUESS, [ADA], [GROUP]), (OTHERS, [BO], [GROUP]), (OTHERS, [BO], [])

    assert waiting((CHAT, [ADA], []), *held_back, (GUESS, [CY], [])) == [1, 2, 3]


def test_a_request_that_ends_its_players_turn_holds_back_nobody_else():
    assert waiting((GUESS, [ADA], [GROUP], True), (GUESS, [BO], [GROUP]), (GUESS, [ADA], [])) == [2]
