"""A check of a queue reads a bounded amount, however many lanes the queue has."""

from __future__ import annotations

import asyncio

import pytest

import emq
from emq.keys import Keyspace
from emq.monitoring.facts import take_snapshot
from emq.monitoring.status import Status
from tests.emq.control.command import lines, run_here
from tests.emq.journals import add_worker

pytestmark = pytest.mark.slow

# Enqueueing 100,000 jobs would take seconds, and a check reads no job of a lane. Every id is from long ago.
FILL = """
local base, state = ARGV[1], ARGV[3]
for number = 1, tonumber(ARGV[2]) do
  local group = string.format('CUS%011d', number)
  redis.call('ZADD', base .. 'g:' .. group .. ':pending', 0, string.format('JOB%011d', number))
  redis.call('SADD', base .. 'groups', group)
  if state == 'waiting' then
    redis.call('RPUSH', base .. 'ring', group)
  elseif state == 'paused' then
    redis.call('SADD', base .. 'paused', group)
  elseif state == 'resting' then
    redis.call('ZADD', base .. 'resting', '9000000000000', group)
  end
end
"""


def fill(server, lanes: int, state: str) -> None:
    server.command("FLUSHALL")
    assert server.command("EVAL", FILL, 0, Keyspace("mail").base, lanes, state) == b"$-1\r\n"


async def queues(server, *options: str, code: int = 0):
    return await asyncio.to_thread(run_here, ("queues", *options, "--url", server.url), "", code)


@pytest.mark.parametrize(
    "state",
    ["lost", *(pytest.param(each, marks=pytest.mark.thorough) for each in ("waiting", "paused", "resting"))],
)
async def test_a_check_of_100_000_lanes_sends_at_most_twice_the_commands_of_1_000(own_valkey, state):
    costs, library_costs = [], []
    async with emq.connect(own_valkey.url) as conn:
        for lanes in (1_000, 100_000):
            fill(own_valkey, lanes, state)
            await add_worker(conn.queue("mail"))
            own_valkey.command("CONFIG", "RESETSTAT")
            done = await queues(own_valkey, "--check", "--seconds", "60", code=int(state == "lost"))
            costs.append(sum(own_valkey.calls().values()))  # those inside scripts too
            own_valkey.command("CONFIG", "RESETSTAT")
            await Status.read([conn.queue("mail")])  # as the metrics and an application check
            library_costs.append(sum(own_valkey.calls().values()))
            assert (f"{lanes:,}" in done.stdout, "estimated" in done.stdout) == (True, lanes > 1_000)

    assert costs[1] <= 2 * costs[0]
    assert library_costs[1] <= 2 * library_costs[0]


async def test_only_a_check_that_prints_for_a_person_estimates_the_waiting_jobs(own_valkey):
    fill(own_valkey, 1_500, "paused")
    async with emq.connect(own_valkey.url) as conn:
        queue = conn.queue("mail")
        estimate = await take_snapshot(queue, is_exact=False)
        await queue.lanes.enqueue_many([("CUS00000000001", emq.mint("JOB"), b"") for _ in range(7)])

    assert (estimate.is_estimate, estimate.counts.in_lanes, estimate.held) == (True, 1_500, 1_500)
    assert lines(await queues(own_valkey, "--check", "--json"))[0]["waiting"] == 1_507
    assert "1,507" in (await queues(own_valkey)).stdout
