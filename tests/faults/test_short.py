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
    pytest.mark.skipif(WHOLE, reason="the full tests run instead"),
]

SECONDS = 5


@pytest.mark.parametrize("index", range(len(places.PAIRS)), ids=list(places.PAIRS))
async def test_killing_a_process_at_any_step_loses_no_guess(index):
    database = places.available(list(places.PAIRS)[index])
    async with places.stage(database, places.PAIRS[database]) as stage:
        matrix = Matrix(stage, SEED)
        await matrix.seat()

        # `play` checks the fate of each guess.
        for seam in SEAMS[index :: len(places.PAIRS)]:
            await matrix.play(named(seam.step, "dies"))

        code, report = await stage.audit()
        assert (code, report["violations"]) == (0, [])


@pytest.mark.parametrize("database", places.PAIRS)
async def test_short_soak_loses_no_guess(database):
    print(f"FAULTS_SEED={SEED}")
    async with places.stage(places.available(database), places.PAIRS[database], workers=2) as stage:
        soaked = await Soak(stage, SEED).run(SECONDS)

    assert soaked.injected
    assert soaked.found.guesses > 0
    assert soaked.found.broken == []
    assert len(soaked.found.repeated) <= soaked.repeats_possible
    assert soaked.audit["holds"]
