"""Tracing a guess from update to reply, through the log and the latency histograms."""

from __future__ import annotations

import re
import time

from prometheus_client import CollectorRegistry

from codemojex.monitoring.metrics import Durations
from codemojex.store import wal
from codemojex.telemetry.histogram import BOUNDS_S, Histogram
from codemojex.testing.game import Game
from tests.play.makers import NEAR
from tests.system.deployment import until


async def test_a_guess_leaves_a_line_and_its_time_at_every_stage(game: Game) -> None:
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.guesses(NEAR)

    async def queued():
        return any("burst.enqueued" in line for line in game.log.lines)

    await until(queued, "the bot reads the verdict")  # a worker may score the guess before that

    # The guess's id appears in the log at each stage.
    [guess] = await game.guesses_of(ada.chat.played)
    lines = [line for line in game.log.lines if f"guess={guess.id}" in line]
    way = ("update.committed", "burst.enqueued", "scoring.scored", "send.delivered")
    committed, _, scored, told_line = (next(line for line in lines if said in line) for said in way)
    assert len(lines) == len(way)
    assert re.search(r"\bupdate=\d+", committed)
    [notice] = re.findall(r"\bnotice=(\w+)", scored)
    assert notice in told_line
    assert not any(secret in line for line in lines for secret in ("Ada", *NEAR))

    # Each stage has recorded its latency.
    told = CollectorRegistry()
    told.register(Durations(game.app.watched))
    for stage in ("admission", "queue_wait", "scoring", "answer"):
        name = f"codemojex_{stage}_seconds"
        assert told.get_sample_value(f"{name}_count") == 1, stage
        assert told.get_sample_value(f"{name}_bucket", {"le": "60.0"}) == 1, stage
    answer, scoring = (
        told.get_sample_value(f"codemojex_{stage}_seconds_sum") for stage in ("answer", "scoring")
    )
    assert answer > scoring > 0  # type: ignore[operator]
    assert told.get_sample_value("codemojex_message_age_seconds_count") == 2  # includes the /new command
    assert told.get_sample_value("codemojex_send_seconds_count") == 2


async def test_a_flow_step_waits_for_the_notifier_to_finish_after_its_commit(game, monkeypatch):
    monkeypatch.setattr(wal, "_fsync", lambda _: time.sleep(0.1))  # a commit is visible before it returns
    ada = await game.person("Ada")

    await ada.says("/new")

    assert game.app.notifier.counts.messages == 1


def test_a_duration_is_counted_in_the_bucket_that_it_just_fits_into():
    histogram = Histogram()

    histogram.add(BOUNDS_S[0])
    histogram.add(BOUNDS_S[0] * 1.01, times=2)
    histogram.add(BOUNDS_S[-1] * 2)
    histogram.add(-3)  # clock skew between machines

    assert histogram.counts[:2] == [2, 2]
    assert (histogram.counts[-1], sum(histogram.counts)) == (1, 5)
