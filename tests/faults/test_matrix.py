"""Each guess is scored once and delivered, whatever fault occurs at any step."""

from __future__ import annotations

import random

import pytest

from tests.faults.harms import HARMS
from tests.faults.lengths import LONG, SEED
from tests.faults.matrix import Case, Matrix, named
from tests.faults.stage import Stage
from tests.faults.steps import SEAMS, Seam

pytestmark = pytest.mark.asyncio(loop_scope="session")

_seated: dict[int, Matrix] = {}


async def seated(stage: Stage) -> Matrix:
    """Return the stage's matrix. Its players are created once and shared between tests."""
    if id(stage) not in _seated:
        _seated[id(stage)] = Matrix(stage, SEED)
        await _seated[id(stage)].seat()
    return _seated[id(stage)]


def chosen(seam: Seam, stage: Stage) -> list[Case]:
    """Return the kill at this step, plus one other fault on one of the databases. A long run gets all faults."""
    others = [harm for harm in HARMS if harm.name != "dies"]
    more = others if LONG else [random.Random(f"{SEED}{seam.step}").choice(others)]
    if not LONG and stage.on_postgres is bool(SEAMS.index(seam) % 2):
        more = []
    return [named(seam.step, "dies"), *(Case(seam, harm) for harm in more)]


@pytest.mark.timeout(900 if LONG else 240)
@pytest.mark.parametrize("seam", SEAMS, ids=lambda seam: seam.step)
async def test_guess_is_scored_once_and_delivered_after_a_fault_at_each_step(shared_stage, seam):
    matrix = await seated(shared_stage)

    # `play` checks the fate of each guess.
    for case in chosen(seam, shared_stage):
        outcome = await matrix.play(case)
        assert outcome.found.guesses >= 6

    code, report = await shared_stage.audit()
    assert (code, report["violations"]) == (0, [])


@pytest.mark.timeout(240)
async def test_guess_is_scored_once_if_the_bot_dies_while_the_worker_is_frozen_in_a_transaction(shared_stage):
    matrix = await seated(shared_stage)

    outcome = await matrix.play(named("scored", "other_dies"))

    assert outcome.found.guesses >= 6
