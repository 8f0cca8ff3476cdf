"""A result that nobody can read takes no memory on the server."""

from __future__ import annotations

import pytest

import emq
from emq.keys import Keyspace
from tests.emq.core.makers import Maker


@pytest.mark.parametrize("results_given", [0, 1, 2])
async def test_completed_jobs_leave_no_record_if_remember_ms_is_zero(
    conn: emq.Connector, queue: str, results_given: int
) -> None:
    claims = [await Maker(conn, queue).active() for _ in range(2)]
    results = {claim.id: "report" for claim in claims[:results_given]}

    await conn.queue(queue, remember_ms=0).complete_many(claims, results=results)

    assert await conn.command("EXISTS", *(Keyspace(queue).job(claim.id) for claim in claims)) == 0
