"""Break each stage of a guess. The work finishes, or the operator is told within six minutes, and again at its end.

tests/emq/health has the stages of a job, and tests/faults/test_alerts.py runs some of these rows in real time.
"""

from __future__ import annotations

from collections.abc import Callable
from datetime import timedelta
from typing import NamedTuple

import pytest

import emq
from codemojex.bot.batch import Batch
from codemojex.cli.doctor.checks import run_checks
from codemojex.miniapp import serializers
from codemojex.monitoring import metrics
from codemojex.monitoring.findings import Level
from codemojex.monitoring.queries.outcomes import Outcomes
from codemojex.texts import Texts
from tests.monitoring.alerts.players import Scene
from tests.support.waiting import until

pytestmark = pytest.mark.slow


def raises(error_type):
    def fail(*_, **__):
        raise error_type("a private word")

    return fail


async def handlers_raise(scene):
    scene.patch.setattr(Batch, "_call", raises(KeyError))


async def guesses_refused(scene):
    await scene.refuse("INSERT ON guesses")


async def enqueue_hangs(scene):
    async def hang(jobs):
        await until(lambda: lanes.enqueue_many is not hang, "the fault ends", within_s=120)
        raise emq.NotSent("the connection was lost")

    scene.patch.setattr(lanes := scene.parts.guess_lanes, "enqueue_many", hang)


async def queue_forgets(scene):
    async def forget(jobs):
        return [emq.Admission.ENQUEUED] * len(jobs)

    scene.patch.setattr(scene.parts.guess_lanes, "enqueue_many", forget)


async def scores_refused(scene):
    await scene.refuse("UPDATE OF scored_at ON guesses")


async def boards_broken(scene):
    scene.patch.setattr(Texts, "card", raises(KeyError))


async def notifier_raises(scene):
    scene.patch.setattr(Texts, "adapt_text", raises(RuntimeError))


async def snapshots_broken(scene):
    scene.patch.setattr(serializers, "game", raises(KeyError))


async def streams_broken(scene):
    scene.patch.setattr(scene.parts.miniapp.services.hub, "read", raises(KeyError))


async def wake_ups_lost(scene):
    scene.patch.setattr(scene.game.app.store, "listeners", [])


async def slow_clock(scene):
    def now():
        return scene.game.clock() - timedelta(minutes=15)

    scene.patch.setattr(scene.parts.miniapp._authenticator, "_clock", now)


async def on_standby(scene):
    scene.bot_state = "standby"


def sends_get(status, description=None):
    async def fault(scene):
        scene.fail_sends(status, description)

    return fault


async def edits_rejected(scene):
    scene.telegram.fail_next("editMessageText", None, 400, description="edit rejected", times=10**6)


def proxy(**mistake):
    async def fault(scene):
        vars(scene.proxy).update(mistake)

    return fault


async def webhook_taken(scene):
    """Take the webhook three times. The bot takes it back each time."""
    entry, bot = scene.parts.bot.entry, scene.parts.bot.record._bot
    for count in range(3):
        await bot.set_webhook("http://127.0.0.1:1/rival")
        await scene.parts.bot.record.check()
        await until(lambda count=count: entry.webhook_changes > count, "the bot has noticed")
        await until(bot.get_webhook_info, "the bot has it back", holds=lambda info: "rival" not in info.url)


class Row(NamedTuple):
    fault: Callable
    action: Callable
    check: str
    cause: str
    next_step: str
    has_webhook: bool = False


REPLAY, RETRY, TRACEBACK = "codemojex updates replay", "codemojex notices retry", "miniapp.request_failed"
command, board, typed, tapped, app = (
    getattr(Scene, name) for name in ("command", "ask_for_board", "type_guess", "tap_guess", "use_app")
)
ROWS = {
    "chat: received: handlers raise": Row(handlers_raise, command, "failed updates", "KeyError", REPLAY),
    "chat: received: webhook set": Row(
        webhook_taken, command, "diverted updates", "webhook", "stop the other"
    ),
    "chat: received: webhook replaced": Row(
        webhook_taken, command, "diverted updates", "webhook", "stop the other", has_webhook=True
    ),
    "chat: received: rival polls": Row(on_standby, command, "diverted updates", "polls", "stop the other"),
    "chat: admitted: typed": Row(guesses_refused, typed, "failed updates", "IntegrityError", REPLAY),
    "chat: admitted: tapped": Row(guesses_refused, tapped, "failed updates", "IntegrityError", REPLAY),
    "chat: enqueued": Row(enqueue_hangs, typed, "unscored guesses", "not reached the queue", "GUESS_QUEUE"),
    "chat: scored": Row(scores_refused, typed, "unscored guesses", "without a score", "worker's log"),
    "chat: rendered: boards": Row(
        boards_broken, board, "missing replies", "cannot render", "card.render_failed"
    ),
    "chat: rendered: everything": Row(
        notifier_raises, command, "missing replies", "pending", "notifier's log"
    ),
    "chat: delivered: 400": Row(sends_get(400), typed, "missing replies", "Chat not found", RETRY),
    "chat: delivered: 403": Row(
        sends_get(403, "Forbidden: frozen"), command, "missing replies", "frozen", RETRY
    ),
    "chat: delivered: 429": Row(sends_get(429), typed, "missing replies", "429", "notices list"),
    "chat: delivered: no edits": Row(
        edits_rejected, Scene.tap_and_type, "missing replies", "rejected", RETRY
    ),
    "app: received: no POST": Row(proxy(hides="POST"), app, "mini app", "POST", "every path and method"),
    "app: received: no scripts": Row(proxy(hides="/assets"), app, "mini app", "scripts", "every path"),
    "app: received: no API": Row(proxy(hides="/api"), app, "mini app", "API", "every path"),
    "app: received: no header": Row(
        proxy(strips="Authorization"), app, "mini app", "launch data", "Authorization"
    ),
    "app: received: slow clock": Row(slow_clock, app, "failed app requests", "in the future", "NTP"),
    "app: admitted": Row(guesses_refused, app, "failed app requests", "guesses", TRACEBACK),
    "app: enqueued": Row(enqueue_hangs, app, "unscored guesses", "not reached the queue", "GUESS_QUEUE"),
    "app: scored": Row(scores_refused, app, "unscored guesses", "without a score", "worker's log"),
    "app: rendered": Row(snapshots_broken, app, "failed app requests", "KeyError", TRACEBACK),
    "app: delivered": Row(streams_broken, app, "failed app requests", "api/events", TRACEBACK),
}


@pytest.mark.sampled(7)
@pytest.mark.parametrize("row", ROWS.values(), ids=ROWS)
async def test_the_operator_is_told_when_a_stage_breaks_and_when_it_works_again(stage, row, unused_tcp_port):
    listen = f"127.0.0.1:{unused_tcp_port}"
    webhook = {"webhook_url": f"http://{listen}/hook", "webhook_listen": listen}
    async with stage(**(webhook if row.has_webhook else {})) as scene:
        watched, heading = scene.watched, f"🔴 {row.check}: "
        await row.fault(scene)
        await row.action(scene)
        await scene.until_tried()

        messages = await scene.wait(6, until_heading=heading)

        [alert] = [part for message in messages for part in message.split("\n\n") if heading in part]
        [finding] = [each for each in await watched.doctor_failures() if each.what == row.check]
        page = await watched.console_page()
        print(alert)
        for report in (alert, finding.seen + finding.cure):
            assert (row.cause in report, row.next_step in report) == (True, True), report
        assert f'class="note bad">{row.check.capitalize()}: ' in page
        assert "a private word" not in "".join(messages) + page.partition("Failed updates</h2>")[0]
        assert failing_in_prometheus(scene) == {row.check}
        # A deployment may be the cure, so its checks ignore these faults. They only open an event stream.
        preflight = {each.what for each in await run_checks(watched.settings) if each.level is Level.FAILED}
        assert preflight == ({"mini app"} if row.cause in ("API", "launch data", "api/events") else set())

        await scene.heal()
        await scene.game.sweep()
        await row.action(scene)
        await scene.game.rest()

        assert f"✅ {row.check}: " in "".join(await scene.wait(6, until_heading=f"✅ {row.check}: "))
        assert (await watched.doctor_failures(), failing_in_prometheus(scene)) == ([], set())


def failing_in_prometheus(scene):
    [metric] = [
        each
        for each in metrics.collect_process_metrics(scene.parts, [])
        if each.name == "codemojex_check_failing"
    ]
    return {name for (name,), value in metric.samples.items() if value}


@pytest.mark.parametrize(
    ("fault", "action"), [(queue_forgets, typed), (queue_forgets, app), (wake_ups_lost, app)]
)
async def test_the_work_finishes_by_itself(stage, fault, action):
    async with stage() as scene:
        pages = [await player.open_app() for player in scene.players]
        await fault(scene)
        await action(scene)
        await scene.game.taken()
        if fault is queue_forgets:
            await scene.heal()
        scene.game.clock.forward(timedelta(minutes=1))
        await scene.game.app.sweeper.once()

        for page in pages:
            await page.until(lambda page=page: page.board.guesses and page.last.exact is not None)
        await scene.game.rest()
        assert await scene.wait(6) == []


async def test_guesses_in_the_app_do_not_hide_that_chat_is_unserved(stage):
    async with stage() as scene:
        scene.fail_sends(400)
        await scene.type_guess()
        await scene.game.rest()
        await scene.use_app()
        await scene.game.rest()
        assert "🔴 missing replies" in "".join(await scene.wait(3))


async def test_a_slow_clock_is_logged_for_a_single_player(stage):
    async with stage() as scene:
        del scene.players[1:]
        await slow_clock(scene)
        await scene.use_app()
        assert "miniapp.clock_slow" in str(scene.game.log.at_least("warning"))


async def test_the_mini_app_check_is_not_counted_as_a_refused_request(stage):
    async with stage() as scene:
        await scene.wait(1)
        assert scene.parts.miniapp.stats.responses["static", 200] > 0
        assert not scene.parts.miniapp.stats.errors


async def test_the_operator_is_told_if_outcomes_cannot_be_checked(stage):
    async with stage() as scene:
        scene.patch.setattr(Outcomes, "read", raises(KeyError))
        assert "🟡 outcomes: cannot be checked" in "".join(await scene.wait(3))
        await scene.heal()
        assert "✅ outcomes" in "".join(await scene.wait(3))
