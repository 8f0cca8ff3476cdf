"""`codemojex up` relies on `duplicate` when the replies to its enqueues are lost."""

from __future__ import annotations

import itertools

import emq
from codemojex.local.telegram import LocalTelegram
from emq.scripts import script
from tests.support.proxy import FaultProxy
from tests.support.waiting import until
from tests.system.deployment import TOKEN, Deployment
from tests.system.messages import HARD_GAME_STARTED
from tests.system.operator import operator

LOST_REPLIES, BURST_SIZES, PLAYERS = 100, (1, 1, 5), 60
GUESSES = ["".join(six) for six in itertools.islice(itertools.permutations("🍎🍌🍇🍓🍒🍍"), 10)]


class DefaultDeployment(Deployment):
    @property
    def environment(self):
        return {name: value for name, value in super().environment.items() if not name.startswith("SWEEP_")}


async def test_every_resent_guess_is_a_duplicate_and_no_job_runs_twice(short_folder, sqlite_url, emq_server):
    async with (
        LocalTelegram(TOKEN) as telegram,
        FaultProxy(emq_server) as proxy,
        emq.connect(emq_server) as conn,
    ):
        await conn.command("SCRIPT", "LOAD", script("lane_enqueue").text)
        settings = {"OPS_LISTEN": "127.0.0.1:0"}
        deployment = DefaultDeployment(
            short_folder, sqlite_url, proxy.url, settings, telegram_url=telegram.url
        )
        try:
            bot = await operator(deployment, deployment.start("up"))
            people = [telegram.person(f"P{number}") for number in range(PLAYERS)]
            for person in people:
                await person.send("/new hard classic")
            for person in people:
                await person.heard(HARD_GAME_STARTED, timeout_s=90)
            moves, sent = ((person, guess) for guess in GUESSES for person in people), 0

            async def has_converged():
                metrics, counts = await bot.metrics(), await conn.queue("cm").counts()
                verdicts = (
                    metrics[f"codemojex_guesses_enqueued_total{{{each}}}"]
                    for each in ("enqueued", "duplicate")
                )
                return sum(verdicts) == sent <= counts.completed and counts.waiting + counts.active == 0

            for size in itertools.islice(itertools.cycle(BURST_SIZES), LOST_REPLIES):
                proxy.swallow_replies(match=script("lane_enqueue").sha)
                for person, guess in itertools.islice(moves, size):
                    await person.send(guess)
                sent += size
                await until(has_converged, f"{sent} guesses have a verdict and have run")

            metrics = await bot.metrics()
            assert proxy.counts.cuts == LOST_REPLIES < metrics["codemojex_guesses_resent_total"]
            assert (
                metrics["codemojex_guesses_enqueued_total{duplicate}"]
                == metrics["codemojex_guesses_resent_total"]
            )
            assert metrics["codemojex_guesses_scored_total{already}"] == 0
            assert (
                metrics["codemojex_guesses_scored_total{scored}"]
                == sent
                == (await conn.queue("cm").counts()).completed
            )
        finally:
            await deployment.close()
