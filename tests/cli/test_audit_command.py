"""The text output of `codemojex audit`."""

import pytest
from sqlalchemy import insert

from codemojex.cli.audit_fixes import FIXES
from codemojex.store.schema import updates
from tests.play.makers import T0

pytestmark = pytest.mark.slow


async def test_audit_prints_the_fix_for_a_violation(cli, store):
    quarantined = insert(updates).values(update_id=1, kind="message", seen_at=T0, outcome="poison")
    await store.transact(lambda tx: tx.execute(quarantined))

    assert FIXES["poison_not_recorded"] in (await cli("audit", "--all", code=1)).stdout
