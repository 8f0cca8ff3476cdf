"""The readiness and metrics endpoints of real processes, including during outages."""

from __future__ import annotations

import asyncio
from urllib.parse import urlsplit

import pytest

from codemojex.monitoring.console.process_report import fetch_process_report
from codemojex.store.engine import open_store
from codemojex.store.schema import games
from tests.support.ports import free_port
from tests.support.proxy import FaultProxy
from tests.support.servers import Kind, ServerProcess
from tests.support.statements import rows
from tests.support.waiting import until
from tests.system.deployment import TOKEN
from tests.system.messages import HARD_GAME_STARTED
from tests.system.operator import operator

GUESS = "🍎🍌🍇🍓🍒🍍"


async def test_ready_reports_each_part_of_a_bot_and_a_worker(watched):
    bot = await operator(watched, watched.start("bot"))
    worker = await operator(watched, watched.start("worker"))
    polls = await bot.waits_for(200, "updates", "polling")
    claims = await worker.waits_for(200, "worker", "claims")

    assert set(polls.body["parts"]) == {"updates", "database", "queue"}
    assert set(claims.body["parts"]) == {"worker", "database", "queue"}
    for answer in (polls, claims):
        assert answer.body["ready"] is True
        assert answer.body["state"] == "running"
        for part in answer.body["parts"].values():
            assert part["ready"] is True
            assert 0 <= part["last_good_s"] < 60
    assert (await bot.get("/live")).json() == {"live": True}


async def test_metrics_count_a_guess_without_revealing_secrets(watched):
    port = free_port()
    watched.settings |= {
        "WEBHOOK_URL": f"http://127.0.0.1:{port}/telegram/4f6b",
        "WEBHOOK_LISTEN": f"127.0.0.1:{port}",
        "WEBHOOK_SECRET": "aSecretOfThisTest",
    }
    bot = await operator(watched, watched.start("bot"))
    worker = await operator(watched, watched.start("worker"))
    await bot.waits_for(200, "updates", "webhook set")
    ada = await watched.person("Ada")
    await ada.send("/new hard classic")
    await ada.wait_for_message(HARD_GAME_STARTED)

    await ada.send(GUESS)
    await ada.wait_for_message("/600")

    async def counted() -> bool:
        bot_metrics = await bot.metrics()
        of_worker = await worker.metrics()
        waits = [bot_metrics["codemojex_notices_untold"], of_worker["codemojex_guesses_unscored"]]
        open_ = {bot_metrics["codemojex_games_open"], of_worker["codemojex_games_open"]}
        return bot_metrics["codemojex_notices_told_total"] == 2 and waits == [0, 0] and open_ == {1}

    await until(counted, "the metrics show the reply as delivered")
    of_bot, of_worker = await bot.metrics(), await worker.metrics()
    queue = watched.settings["GUESS_QUEUE"]
    assert of_bot["codemojex_updates_total{handled}"] == 2
    assert of_bot["codemojex_guesses_admitted_total"] == 1
    assert of_bot["codemojex_guesses_enqueued_total{enqueued}"] == 1
    card = {outcome: of_bot[f"codemojex_messages_total{{{outcome}}}"] for outcome in ("sent", "edited")}
    assert card == {"sent": 2, "edited": 0}  # a typed guess sends the board again
    assert of_worker["codemojex_guesses_scored_total{scored}"] == 1
    assert of_worker[f"emq_worker_jobs_total{{completed,{queue}}}"] == 1
    assert of_worker[f"emq_jobs_finished_total{{completed,{queue}}}"] == 1
    assert of_worker["process_resident_memory_bytes"] > 10_000_000

    # The console reads the same values.
    report = await fetch_process_report("127.0.0.1", urlsplit(bot.url).port)
    assert ("updates", "webhook set", "", True) in report.parts
    assert ("enqueued", 1) in report.verdicts

    # No endpoint reveals a secret.
    store = open_store(watched.database_url)
    [game] = await rows(store, games)
    await store.aclose()
    for process in (bot, worker):
        for path in ("/metrics", "/ready", "/live"):
            body = (await process.get(path)).text
            for secret in (TOKEN, TOKEN.partition(":")[2], "aSecretOfThisTest", game.secret, game.nonce):
                assert secret not in body
            assert not any(symbol in body for symbol in game.secret)


@pytest.mark.parametrize("command", ["bot", "worker"])
async def test_ready_reports_a_database_outage_until_it_ends(watched, own_postgres_url, command):
    async with FaultProxy(own_postgres_url, resp=False) as proxy:
        watched.database_url = proxy.url
        process = await operator(watched, watched.start(command))
        await process.waits_for(200, "database", "answers")

        await proxy.stop()
        outage = await process.waits_for(503, "database", "does not answer")

        assert "not responding" in outage.reason("database")
        assert outage.of("queue") == (True, "answers")
        samples = await process.metrics()
        assert samples["codemojex_ready{database}"] == 0
        assert "codemojex_guesses_unscored" not in samples

        await proxy.start()
        await process.waits_for(200, "database", "answers")
        assert (await process.metrics())["codemojex_database_outages_total"] > 0


@pytest.mark.parametrize("fault", ["killed", "paused"])
@pytest.mark.parametrize("command", ["bot", "worker"])
async def test_ready_reports_a_queue_outage_until_it_ends(watched, short_folder, command, fault):
    server = ServerProcess(Kind.VALKEY, short_folder / "q").start()
    try:
        watched.redis_url = server.url
        process = await operator(watched, watched.start(command))
        await process.waits_for(200, "queue", "answers")

        server.kill() if fault == "killed" else server.pause()
        outage = await process.waits_for(503, "queue", "does not answer")

        # /ready answers without waiting for the server, even to concurrent requests.
        answers = await asyncio.gather(*(process.ready() for _ in range(20)))
        assert {answer.status for answer in answers} == {503}
        assert outage.reason("queue")
        assert outage.of("database") == (True, "answers")
        assert (await process.metrics())["codemojex_ready{queue}"] == 0

        server.restart() if fault == "killed" else server.resume()
        await process.waits_for(200, "queue", "answers")
    finally:
        server.stop()


async def test_bot_that_cannot_reach_telegram_reports_starting_and_passes_liveness(watched):
    watched.telegram_url = "http://127.0.0.1:9"
    process = watched.start("bot")

    bot = await operator(watched, process)
    answer = await bot.ready()

    assert (answer.status, answer.body["state"]) == (503, "starting")
    assert (await bot.get("/live")).status_code == 200
    assert "process_cpu_seconds_total" in await bot.metrics()
    assert process.stop() == 0


async def test_ops_address_in_use_gives_a_one_line_error(watched):
    first = await operator(watched, watched.start("worker"))
    taken = first.url.removeprefix("http://")

    watched.settings |= {"OPS_LISTEN": taken}
    second = watched.start("worker")
    code = await asyncio.to_thread(second.wait, 20)

    assert code == 1
    assert f"codemojex: OPS_LISTEN: cannot listen on {taken}" in second.output
    assert len(second.output.splitlines()) == 1


async def test_ops_listener_is_off_without_ops_listen(watched):
    watched.settings |= {"OPS_LISTEN": ""}

    worker = watched.start("worker")

    async def runs() -> bool:
        return "process.running" in worker.output

    await until(runs, "the worker runs")
    assert "ops.listening" not in worker.output
