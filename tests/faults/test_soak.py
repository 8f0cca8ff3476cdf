"""Players guess under random faults, and afterwards every guess is accounted for."""

from __future__ import annotations

import pytest

from tests.faults.lengths import SEED
from tests.faults.soak import Soak

pytestmark = pytest.mark.asyncio(loop_scope="session")

SECONDS = 12


@pytest.mark.timeout(300)
async def test_soak_scores_each_admitted_guess_once_and_delivers_it(stage):
    print(f"FAULTS_SEED={SEED}")
    soak = Soak(stage, SEED)

    soaked = await soak.run(SECONDS)

    found = soaked.found
    assert found.guesses > 50
    assert soaked.injected
    assert found.broken == []
    assert len(found.repeated) <= soaked.repeats_possible
    assert soaked.audit["holds"]
    assert soaked.audit["counts"]["poison"] == 0
