"""Metrics, alerts, `trace` and the console account for guesses made in the Mini App."""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta

import pytest

from codemojex.monitoring.console.charts import charts
from codemojex.monitoring.console.guesses import guesses as guesses_page
from codemojex.monitoring.queries import reports
from tests.monitoring.promql import evaluate
from tests.monitoring.scenes import RULES, Scene
from tests.play.makers import NEAR, T0

pytestmark = pytest.mark.slow

ALERTS = {rule["alert"]: rule["expr"] for rule in RULES}


@pytest.mark.game(miniapp=True)
async def test_a_bot_with_only_app_traffic_is_monitored(game, monkeypatch):
    scene = Scene(game, monkeypatch)
    app = await (await game.person("Ada")).open_app()
    await app.new_game("hard")
    before = await scene.scrape()

    await app.guess(NEAR)

    after = await scene.scrape()
    for name in ("codemojex_guesses_admitted_total", "codemojex_admission_seconds_count"):
        assert list(after[name].values()) == [1], name
    scored = "codemojex_guesses_scored_total"
    assert evaluate(ALERTS["ScoresStop"], before, {**after, scored: before[scored]})

    assert not evaluate(ALERTS["AnswersLate"], before, after)
    scene.parts.worker.queue_wait.add(40, times=50)
    assert evaluate(ALERTS["AnswersLate"], after, await scene.scrape())

    # Each launch loads dozens of files, which must not hide a failing API.
    stats = scene.parts.miniapp.stats
    stats.responses.update({("static", 200): 600, ("GET api/session", 503): 10})
    stats.errors["unavailable"] += 10
    assert evaluate(ALERTS["MiniAppFailing"], after, await scene.scrape())

    [guess] = await game.app.store.read(lambda tx: reports.latest_guesses(tx, 5))
    steps = await game.app.store.read(lambda tx: reports.trace_guess(tx, guess.id))
    assert steps[0].about == f"player {guess.player_id}, game {guess.game_id}, in the Mini App"
    assert (steps[-1].label, steps[-1].about) == ("delivered", "shown by the Mini App; no message is sent")
    assert ">in the app<" in str(guesses_page([guess]))


def test_app_guesses_do_not_hide_slow_chat_replies_in_the_console():
    chat = reports.GuessTimes("JOB", 1, 1, T0, T0, T0, T0 + timedelta(seconds=40))
    app = replace(chat, told_at=T0, in_app=True)
    now = T0 + timedelta(seconds=60)

    *_, mixed = charts([*[app] * 200, chat], [], now)

    assert mixed == charts([chat], [], now)[-1]
