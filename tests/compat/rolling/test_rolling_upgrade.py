"""The short form of the rolling upgrade. `tests/faults/test_rolling_upgrade.py` has the other orders and setups."""

import pytest

from tests.compat.rolling.activities import ACTIVITIES
from tests.compat.rolling.cluster import Setup
from tests.compat.rolling.rehearsal import BOTS_FIRST, Plan, rehearse
from tests.support.releases import NEW, OLD


@pytest.mark.timeout(600)
async def test_upgrade_and_rollback_lose_no_guess_or_message(servers, tmp_path):
    # This order makes the old notifier send everything that new bots and workers write, and later the reverse.
    plan = Plan(
        Setup(webhook=True),
        upgrade=BOTS_FIRST,
        rollback=BOTS_FIRST,
        restart=["worker"],
        regulars=1,
        activities_after=[("bot 2", NEW), ("worker", NEW), ("notifier", NEW), ("bot 2", OLD)],
    )

    await rehearse(plan, ACTIVITIES, tmp_path, servers)
