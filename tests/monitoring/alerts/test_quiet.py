"""The checks of outcomes stay quiet for what players and operators do on purpose, and for a backlog that drains."""

from __future__ import annotations

import contextlib
import time
from datetime import timedelta

import pytest

from codemojex.local.telegram.init_data import sign
from codemojex.monitoring.checks.outcomes import check_outcomes
from codemojex.monitoring.findings import Level
from codemojex.play.outbox.outbox import drop_chat
from codemojex.store.deployment import set_maintenance
from codemojex.testing import queues
from tests.play.makers import NEAR
from tests.support.waiting import until

pytestmark = pytest.mark.slow


def sends_get(status, description):
    async def situation(scene, _):
        scene.fail_sends(status, description)
        await scene.type_guess()
        await scene.game.rest()
        await scene.command()
        await scene.game.rest()

    return situation


async def players_block_the_bot(scene, _):
    async with scene.game.paused():
        await scene.type_guess()
        for player in scene.players:
            await player.blocks()


async def players_delete_their_boards(scene, _):
    for player in scene.players:
        board = player.person.messages[-1]
        await player.presses("🍎")
        async with scene.game.hurry():
            await player.presses("🍌")
            await player.deletes(board)


async def menus_are_deleted_before_their_edit(scene, _):
    await scene.say("/settings")
    await scene.game.rest()
    for player in scene.players:
        description = "Bad Request: message to edit not found"
        scene.telegram.fail_next("editMessageText", player.id, 400, description=description)
        await player.presses("Language: same as Telegram")
    assert await scene.sql("SELECT count(*) FROM notices WHERE failure LIKE '%not found'") == 3


async def one_player_is_broken(scene, _):
    await scene.refuse("INSERT ON guesses", f"NEW.player_id = {scene.players[0].id}")
    for _ in range(12):
        await scene.players[0].guesses(NEAR)
    await scene.use_app()
    await scene.type_guess()


async def groups_mute_or_remove_the_bot(scene, _):
    for status, description in [
        (400, "not enough rights"),
        (403, "bot was kicked"),
        (400, "CHAT_RESTRICTED"),
    ]:
        group = await scene.game.group(description, "Di", "Ed", "Flo")
        scene.telegram.fail_next("sendMessage", group.id, status, description=description, times=100)
        for player in group.participants.values():
            await player.says("/new")
    assert await scene.sql("SELECT count(DISTINCT chat_id) FROM notices WHERE failure IS NOT NULL") == 3


async def launch_data_is_forged_or_expired(scene, _):
    now, token = time.time(), scene.telegram.token
    for player in scene.players:
        user = {"id": player.id, "first_name": player.name}
        forged, expired = (
            sign("1:another", user, auth_date=now + 3_600),
            sign(token, user, auth_date=now - 10**6),
        )
        for init_data in (forged, expired, None):
            response = await scene.game.miniapps.client(player.id, init_data).send("GET", "api/session")
            assert response.status == 401


async def scoring_is_paused(scene, stack):
    await stack.enter_async_context(queues.paused(scene.watched.settings))
    await scene.type_guess()
    await scene.game.taken()


async def players_are_paused(scene, _):
    for player in scene.players:
        await scene.parts.guess_lanes.pause(player.id)
    await scene.type_guess()
    await scene.game.taken()


async def maintenance_is_on(scene, _):
    await scene.parts.store.transact(lambda tx: set_maintenance(tx, scene.game.clock()))
    await scene.parts.bot.intake._refresh_gate()
    await scene.use_app()
    await scene.type_guess()
    assert await scene.sql("SELECT count(*) FROM updates WHERE outcome = 'waiting'") == 3


async def an_operator_drops_the_replies(scene, _):
    scene.fail_sends(429)
    await scene.command()
    await until(lambda: scene.parts.outbound.notifier.counts.flood_waits >= 3)
    for player in scene.players:
        await scene.parts.store.transact(
            lambda tx, id=player.id: drop_chat(tx, id, "dropped by an operator", scene.game.clock())
        )


async def the_webhook_is_lost_once(scene, _):
    await scene.parts.bot.record._bot.set_webhook("http://127.0.0.1:1/rival")
    await until(lambda: scene.parts.bot.entry.webhook_changes)
    await scene.command()


SITUATIONS = {
    "deactivated": sends_get(403, "Forbidden: user is deactivated"),
    "blocked": sends_get(403, "Forbidden: bot was blocked by the user"),
    "never started": sends_get(403, "Forbidden: bot can't initiate conversation with a user"),
    **{
        each.__name__: each
        for each in (
            players_block_the_bot,
            players_delete_their_boards,
            menus_are_deleted_before_their_edit,
            one_player_is_broken,
            groups_mute_or_remove_the_bot,
            launch_data_is_forged_or_expired,
            scoring_is_paused,
            players_are_paused,
            maintenance_is_on,
            an_operator_drops_the_replies,
            the_webhook_is_lost_once,
        )
    },
}


async def levels(scene):
    findings = await check_outcomes(scene.parts.store, scene.parts.guess_lanes, scene.game.clock(), "UTC")
    return {each.what: each.level for each in findings if each.level is not Level.OK}


@pytest.mark.sampled(5)
@pytest.mark.parametrize("situation", SITUATIONS.values(), ids=SITUATIONS)
async def test_nothing_is_reported(stage, situation):
    async with stage() as scene, contextlib.AsyncExitStack() as stack:
        await situation(scene, stack)

        for _ in range(3):
            await scene.wait(1.1)
            assert await levels(scene) == {}
        assert await scene.watched.doctor_failures() == []


async def test_a_backlog_after_a_restart_is_a_note_until_it_is_overdue_again(stage):
    async with stage() as scene:
        scene.fail_sends(429)
        await scene.command()
        scene.game.clock.forward(timedelta(minutes=30))
        scene.started_at = scene.game.clock()

        assert await scene.wait(1.6) == []
        assert await levels(scene) == {"missing replies": Level.NOTE}
        await scene.wait(1.1)
        assert await levels(scene) == {"missing replies": Level.FAILED}


async def test_a_paused_player_does_not_hide_an_outage(stage):
    async with stage() as scene:
        scene.players.append(paused := await scene.game.person("Di"))
        await paused.says("/new")
        await scene.parts.guess_lanes.pause(paused.id)
        await scene.refuse("UPDATE OF scored_at ON guesses")
        await scene.type_guess()

        assert await levels(scene) == {}  # the guesses are not overdue yet
        assert "unscored guesses: 3 of the last 3" in "".join(await scene.wait(6))


async def test_a_finding_ends_after_an_hour_without_evidence(stage):
    async with stage() as scene:
        await scene.refuse("INSERT ON guesses")
        await scene.type_guess()
        await scene.use_app()
        assert "".join(await scene.wait(3)).count("🔴") == 2

        scene.game.clock.forward(timedelta(minutes=55))
        assert await scene.wait(1) == []
        assert "".join(await scene.wait(3)).count("✅") == 2
