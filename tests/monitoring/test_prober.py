"""The database is ready only if it accepts writes and has its unique indexes. Queue problems do not count."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest
from sqlalchemy import make_url, text

import emq
from codemojex.config.settings import read_settings
from codemojex.monitoring.checks.target import Target
from codemojex.monitoring.prober import Prober
from codemojex.store.engine import open_store
from tests.play.makers import T0
from tests.support.databases import own_postgres_url, postgres_url  # noqa: F401  fixtures by import

pytestmark = pytest.mark.matrix


async def database_state(store: Any) -> Any:
    target = Target(read_settings(_env_file=None), store, clock=lambda: T0)
    parts = SimpleNamespace(target=lambda: target, bot=None, outbound=None, miniapp=None, worker=None)
    return (await Prober(parts).states())[0]  # type: ignore[arg-type]


@pytest.mark.parametrize("writes", [True, False])
async def test_read_only_database_is_not_ready(postgres_url, writes):  # noqa: F811
    # A read-only session behaves like a replica after a failover.
    url = make_url(postgres_url)
    if not writes:
        url = url.update_query_dict({"options": "-c default_transaction_read_only=on"})
    store = open_store(url.render_as_string(hide_password=False))

    state = await database_state(store)
    assert state.ready is writes, state
    assert ("read-only" in state.reason) is not writes
    await store.aclose()


async def test_a_database_that_lacks_a_unique_index_is_not_ready(own_postgres_url):  # noqa: F811
    store = open_store(own_postgres_url)
    await store.transact(lambda tx: tx.execute(text("DROP INDEX uq_games_open_room")))
    state = await database_state(store)
    assert (state.ready, state.state) == (False, "lacks indexes")
    await store.aclose()


async def test_readiness_neither_examines_the_queues_nor_depends_on_that(game, monkeypatch):
    examined = []

    async def refuse(queue):
        examined.append(queue.name)
        raise emq.ServerRefused("NOPERM", "no access")

    monkeypatch.setattr("codemojex.monitoring.prober.fleet_metrics", refuse)
    prober = Prober(game.app.watched)

    await prober.states()
    assert examined == []
    metrics = {metric.name: metric.samples for metric in await prober.metrics()}
    assert (len(examined), metrics["codemojex_ready"]["queue",]) == (3, 1)
    assert ("emq_jobs" in metrics, "emq_problems" in metrics) == (True, False)
