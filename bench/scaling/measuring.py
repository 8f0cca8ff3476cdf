"""Compare one process of each role with several, in alternating rounds on one system."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator

import emq
from bench import rig
from bench.crowd.steady import DAILY
from bench.crowd.subjects import LATENCY_MS, open_daily
from bench.databases import POSTGRES, available_kinds, empty_database
from bench.records import Raw
from bench.scaling.loads import ROUND_TRIP_MS, Loads, Plan
from bench.scaling.players import Players
from codemojex.local.miniapp_client import open_http
from codemojex.store import revision
from codemojex.store.engine import open_store
from codemojex.swarm.options import SwarmOptions
from codemojex.swarm.system import Member, System, start
from tests.support.relay import distant_database

SMOKE = Plan(rounds=1, workers=2, bots=2, notifiers=2, warm_up_s=0.5, seconds=0.5, chats=20)

_RUN_TIMEOUT_S = 90.0


async def compare(plan: Plan) -> Raw:
    """Return each role's runs with one process and with several, and the names of the audit's failed checks."""
    roles: Raw = {}
    if POSTGRES not in available_kinds():
        return {"roles": roles, "violations": []}
    async with _running(plan) as loads:
        for role, count, measure in (
            ("worker", plan.workers, loads.score),
            ("bot", plan.bots, loads.admit),
            ("notifier", plan.notifiers, loads.send),
        ):
            runs = roles[role] = {"count": count, "one": [], "many": []}
            turns = [("one", 1), ("many", count)]
            for _ in range(plan.rounds):
                for name, size in turns:
                    async with asyncio.timeout(_RUN_TIMEOUT_S):
                        runs[name].append(await measure(await _resize(loads.system, role, size)))
                    print(f"{role}, {size}: {runs[name][-1]}", flush=True)
                turns.reverse()
            await _resize(loads.system, role, 1)
            await loads.clear_backlog()
        return {"roles": roles, "violations": await loads.violations()}


@contextlib.asynccontextmanager
async def _running(plan: Plan) -> AsyncIterator[Loads]:
    """Start one process of each role behind the relay. The benchmark's own connections bypass it."""
    async with contextlib.AsyncExitStack() as stack:
        url = stack.enter_context(empty_database(POSTGRES))
        await asyncio.to_thread(revision.upgrade, url)
        redis_url = await stack.enter_async_context(rig.server())
        far_url = stack.enter_context(distant_database(url, ROUND_TRIP_MS))
        options = SwarmOptions(
            shares=DAILY, database=far_url, redis=redis_url, notifiers=1, latency_ms=LATENCY_MS, miniapp=True
        )
        system = await stack.enter_async_context(start(options))
        store = await stack.enter_async_context(contextlib.aclosing(open_store(url)))
        game = await open_daily(store, system.telegram)
        players = Players(system.telegram, game, await system.monitor.secret(game.id))
        queue = await stack.enter_async_context(emq.connect(redis_url))
        yield Loads(plan, system, players, store, queue, await stack.enter_async_context(open_http()))


async def _resize(system: System, role: str, size: int) -> list[Member]:
    """Start or stop processes until the role has this many, and return them."""
    members = [member for member in system.members if member.role == role]
    for member in members[size:]:
        system.members.remove(member)
    await asyncio.gather(*(member.end() for member in members[size:]))
    new_members = [members[0].spawn_replacement() for _ in range(size - len(members))]
    system.members += new_members
    await system.until(
        lambda: all(member.runs() for member in new_members), f"a {role} did not start in time"
    )
    return members[:size] + new_members
