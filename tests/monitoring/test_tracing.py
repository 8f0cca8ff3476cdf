"""Tracing a guess from update to reply, through the log and the latency histograms."""

from __future__ import annotations

import re
import time

import pytest
from prometheus_client import CollectorRegistry

from codemojex.monitoring.metrics import LatencyCollector
from codemojex.store import wal
from codemojex.telemetry.histogram import BUCKET_BOUNDS_S, Histogram
from codemojex.testing.game import Game
from tests.play.makers import NEAR
from tests.support.waiting import until


@pytest.mark.slow
async def test_guess_is_logged_and_timed_at_every_stage(game: Game) -> None:
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.guesses(NEAR)

    async def queued():
        return any("burst.enqueued" in line for line in game.log.lines)

    await until(queued, "the bot reads the verdict")  # a worker may score the guess before that

    # The guess's id appears in the log at each stage.
    [guess] = await game.guesses_of(ada.chat.played)
    lines = [line for line in game.log.lines if f"guess={guess.id}" in line]
    event_keys = ("update.committed", "burst.enqueued", "scoring.scored", "send.delivered")
    committed, _, scored, delivered = (next(line for line in lines if key in line) for key in event_keys)
    assert len(lines) == len(event_keys)
    assert re.search(r"\bupdate=\d+", committed)
    [notice] = re.findall(r"\bnotice=(\w+)", scored)
    assert notice in delivered
    assert not any(secret in line for line in lines for secret in ("Ada", *NEAR))

    # Each stage has recorded its latency.
    registry = CollectorRegistry()
    registry.register(LatencyCollector(game.app.watched))
    for stage in ("admission", "queue_wait", "scoring", "answer"):
        name = f"codemojex_{stage}_seconds"
        assert registry.get_sample_value(f"{name}_count") == 1, stage
        assert registry.get_sample_value(f"{name}_bucket", {"le": "60.0"}) == 1, stage
    answer, scoring = (
        registry.get_sample_value(f"codemojex_{stage}_seconds_sum") for stage in ("answer", "scoring")
    )
    assert answer > scoring > 0  # type: ignore[operator]
    assert registry.get_sample_value("codemojex_message_age_seconds_count") == 2  # includes the /new command
    assert registry.get_sample_value("codemojex_send_seconds_count") == 2


@pytest.mark.slow
async def test_a_flow_step_waits_for_the_notifier_to_finish_after_its_commit(game, monkeypatch):
    monkeypatch.setattr(wal, "_fsync", lambda _: time.sleep(0.1))  # a commit is visible before it returns
    ada = await game.person("Ada")

    await ada.says("/new")

    assert game.app.notifier.counts.messages == 1


def test_histogram_counts_a_duration_in_the_smallest_bucket_that_fits():
    histogram = Histogram()

    histogram.add(BUCKET_BOUNDS_S[0])
    histogram.add(BUCKET_BOUNDS_S[0] * 1.01, times=2)
    histogram.add(BUCKET_BOUNDS_S[-1] * 2)
    histogram.add(-3)  # clock skew between machines

    assert histogram.counts[:2] == [2, 2]
    assert (histogram.counts[-1], sum(histogram.counts)) == (1, 5)
