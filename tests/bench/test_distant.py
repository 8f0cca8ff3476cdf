"""The benchmark with a distant server measures real workers through the relay."""

from __future__ import annotations

import sys
import time

import emq
from bench.distant import measuring
from bench.everyday.measuring import make_runner
from tests.support.relay import distant
from tests.support.topologies import tls_server


async def test_the_relay_delays_a_round_trip(valkey_url):
    with distant(valkey_url, round_trip_ms=50) as url:
        async with emq.connect(url) as conn:
            started_at = time.monotonic()

            assert await conn.command("ECHO", "x") == b"x"

            assert time.monotonic() - started_at >= 0.05


async def test_a_run_takes_every_measure_over_tls(tmp_path):
    with tls_server() as (_, url, tls_url), distant(tls_url, measuring.ROUND_TRIP_MS) as distant_url:
        near, far = (
            make_runner(measuring.APP, sys.executable, one, "", tmp_path) for one in (url, distant_url)
        )
        async with near.producer, far.producer:
            run = await measuring.DistantRunner(near, far).run(measuring.SMOKE)

    assert min(run[measure] for measure in ("enqueue", "drain", "busy", "pickup_ms")) > 0
