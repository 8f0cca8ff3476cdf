"""A subset of the matrix and a short soak, for every test run. `make faults` runs them in full.

The process is killed at each step, alternating between the databases. Each part is a single test, so that a pytest
worker needs only one deployment.
"""

from __future__ import annotations

import pytest

from tests.faults import places
from tests.faults.lengths import SEED, WHOLE
from tests.faults.matrix import Matrix, named
from tests.faults.soak import Soak
from tests.faults.steps import SEAMS

pytestmark = [
    pytest.mark.asyncio(loop_scope="session"),
    pytest.mark.timeout(900),
    pytest.mark.skipif(WHOLE, reason="the whole of it is tried"),
]

SECONDS = 5


@pytest.mark.parametrize("place", range(len(places.PAIRS)), ids=list(places.PAIRS))
async def test_a_process_that_dies_at_any_step_costs_no_guess(starts_processes, place):
    database = places.available(list(places.PAIRS)[place])
    async with places.stage(database, places.PAIRS[database]) as stage:
        matrix = Matrix(stage, SEED)
        await matrix.seat()

        # `play` checks the fate of each guess.
        for seam in SEAMS[place :: len(places.PAIRS)]:
            await matrix.play(named(seam.step, "dies"))

        code, report = await stage.audit()
        assert (code, report["violations"]) == (0, [])


@pytest.mark.parametrize("database", places.PAIRS)
async def test_a_short_storm_costs_no_guess(starts_processes, database):
    print(f"FAULTS_SEED={SEED}")
    async with places.stage(places.available(database), places.PAIRS[database], workers=2) as stage:
        soaked = await Soak(stage, SEED).run(SECONDS)

    assert soaked.struck
    assert soaked.found.guesses > 0
    assert soaked.found.broken == []
    assert len(soaked.found.repeated) <= soaked.repeats_possible
    assert soaked.audit["holds"]
