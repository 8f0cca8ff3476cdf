"""The notifier is woken through the queue only if it runs in a different process from the worker."""

from __future__ import annotations

from codemojex.testing.game import Game
from tests.play.makers import NEAR


async def test_a_worker_in_the_bots_process_enqueues_no_wake_up_job(game: Game) -> None:
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.guesses(NEAR)

    assert "560/600" in ada.last
    counts = await game.app.queue.queue(game.app.settings.notify_queue).admin.counts()
    assert (counts.waiting, counts.completed) == (0, 0)
    guesses = await game.app.queue.queue(game.app.settings.guess_queue).admin.counts()
    assert guesses.completed == 1
