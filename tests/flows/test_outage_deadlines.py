"""A guess that was typed in time counts after an outage. `tests/system/test_deadlines.py` kills a real process."""

from __future__ import annotations

import itertools
from collections.abc import AsyncIterator
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from codemojex.bot import polling, profile
from codemojex.bot.intake import Intake
from codemojex.concurrency.retry import Retry
from codemojex.local.telegram import LocalTelegram, Options
from codemojex.local.telegram.updates import WebhookRetries
from codemojex.process import wiring
from codemojex.store import schema
from codemojex.store.errors import StoreDown
from codemojex.testing import setup
from codemojex.testing.clock import MovableClock
from codemojex.testing.setup import Servers, Setup
from tests.flows.dailies import wrong_guess, wrong_guesses
from tests.flows.outages import BOT, SWEEP_INTERVAL_S, WORKER, Site
from tests.support.ports import free_port
from tests.support.startup import skip_profile
from tests.support.statements import rows
from tests.support.timers import NEVER_S
from tests.support.waiting import until

MINUTE_S = 60
OPEN, TIMED_OUT = (None, None), ("clock", None)
DAILY_CLOSES_AT = datetime(2026, 12, 2, 0, 10, tzinfo=UTC)

with_both_transports = pytest.mark.parametrize("site", ["polling", "webhook"], indirect=True)


@pytest.fixture
async def site(
    request, codemojex_queue, codemojex_databases, queue, tmp_path, monkeypatch
) -> AsyncIterator[Site]:
    """A bot that has caught up, and a separate worker, shortly after 23:30."""
    clock = MovableClock(datetime(2026, 12, 1, 23, 30, tzinfo=UTC))
    chosen = {"sweep_seconds": NEVER_S}
    if getattr(request, "param", "polling") == "webhook":
        address = f"127.0.0.1:{free_port()}"
        chosen |= {"webhook_url": f"http://{address}/telegram", "webhook_listen": address}
    skip_profile(monkeypatch)
    monkeypatch.setattr(profile, "_CHECK_INTERVAL_S", NEVER_S)
    monkeypatch.setattr(polling, "_INITIAL_BACKOFF_S", 0.01)
    monkeypatch.setattr(polling, "database_backoff", lambda: Retry(0.01, 0.01))
    options = Options(clock=clock.unix, privacy=False, patience=WebhookRetries(0.05, 0.05))
    with codemojex_databases.fresh() as database_url:
        async with LocalTelegram(options=options) as telegram:
            servers = Servers(codemojex_queue, queue, database_url, tmp_path)
            site = Site(telegram, setup._build_settings(Setup(settings=chosen), servers, telegram), clock)
            monkeypatch.setattr(wiring, "uptime_s", lambda: site.uptime_s)

            async def handle(intake, batch, handle=Intake.handle):
                if site.before_batch:
                    await site.before_batch(batch)
                return await handle(intake, batch)

            monkeypatch.setattr(Intake, "handle", handle)
            site.worker = await site.start(WORKER)
            try:
                await site.start_bot()
                await site.pass_time(site.catch_up_s)
                yield site
            finally:
                await site.stop_bot()
                await site.worker.stop()


async def begin_with_a_miss(site, person, command="/new easy 15", where=None):
    game = await site.begin(person, command, where)
    await person.say(where, wrong_guess(game))
    await site.rest()
    return game


async def begin_all_that_end_at_ten_past_midnight(site, ada):
    """Return Ada's timed game and the daily. A group's contest ends with them."""
    bo = site.telegram.person("Bo")
    daily = await begin_with_a_miss(site, bo, "/daily")
    await site.begin(bo, "/daily", site.telegram.group("Fruit", [bo]))
    await site.pass_time((DAILY_CLOSES_AT - site.clock()).total_seconds() - 15 * MINUTE_S)
    return await begin_with_a_miss(site, ada), daily


async def endings(site, game, daily):
    """Return whether the game, the daily and the contest have ended."""
    [contest] = await rows(site.worker.app.store, schema.contests)
    states = [await site.state_of(game), await site.state_of(daily)]
    return [*(state != OPEN for state in states), contest.open_day == "2026-12-02"]


async def break_webhook_and_send(site, person, text):
    """Wait until the bot has learnt that Telegram cannot deliver this message. Return a function that mends it."""
    pusher, bot = site.telegram.world.webhook_pusher, site.bot.app.watched.bot
    address = pusher.webhook
    pusher.set_webhook(replace(address, secret="as a broken proxy would send it"))
    await person.send(text)

    async def has_noticed():
        await bot.record.check()
        return bot.entry.last_error

    await until(has_noticed, "Telegram reports the failed delivery")
    return lambda: pusher.set_webhook(address)


async def begin_in_a_room(site, host, guest):
    await host.send("/invite")
    await site.rest()
    [room] = await rows(site.worker.app.store, schema.rooms, kind="link")
    await guest.send(f"/join {room.code}")
    await site.rest()
    return await begin_with_a_miss(site, host)


@with_both_transports
@pytest.mark.parametrize("outage", ["stop", "maintenance"])
async def test_a_guess_typed_in_time_counts_after_an_outage_and_a_late_one_does_not(site, outage):
    ada, bo, cy, di, ed, flo = map(site.telegram.person, ["Ada", "Bo", "Cy", "Di", "Ed", "Flo"])
    group, late_group = site.telegram.group("Fruit", [ada]), site.telegram.group("Nuts", [bo])
    solo, late_solo = await begin_with_a_miss(site, ada), await begin_with_a_miss(site, bo)
    race = await begin_with_a_miss(site, ada, where=group)
    late_race = await begin_with_a_miss(site, bo, where=late_group)
    room_race = await begin_in_a_room(site, ed, flo)
    await begin_with_a_miss(site, cy, "/daily")
    daily = await begin_with_a_miss(site, di, "/daily")

    await (site.stop_bot() if outage == "stop" else site.set_maintenance(True))
    await ada.send(solo.secret)
    await ada.say(group, race.secret)
    await flo.send(room_race.secret)
    await cy.send(daily.secret)
    await site.pass_time(45 * MINUTE_S)
    await bo.send(late_solo.secret)
    await bo.say(late_group, late_race.secret)
    await di.send(daily.secret)
    await site.pass_time(10 * MINUTE_S)
    assert await site.violations() == []
    await (site.start_bot() if outage == "stop" else site.set_maintenance(False))
    await site.until_listening()
    await site.pass_time(site.catch_up_s)
    await site.rest()

    wins = [await site.state_of(game) for game in (solo, race, room_race, daily)]
    assert wins == [("cracked", person.id) for person in (ada, ada, flo, cy)]
    assert [await site.state_of(game) for game in (late_solo, late_race)] == [TIMED_OUT, TIMED_OUT]
    streak_days = await rows(site.worker.app.store, schema.days)
    assert [(row.player_id, row.day) for row in streak_days] == [(cy.id, "2026-12-01")]
    assert await site.rating_change(solo, ada) > 0
    assert await site.rating_change(late_solo, bo) is None
    assert await site.violations() == []


@with_both_transports
async def test_a_restarted_bot_waits_for_delayed_messages_before_it_ends_a_game(site):
    ada, bo = site.telegram.person("Ada"), site.telegram.person("Bo")
    game, abandoned = await begin_with_a_miss(site, ada), await begin_with_a_miss(site, bo)
    await site.stop_bot()
    await site.pass_time(20 * MINUTE_S)
    await site.start_bot()

    await site.pass_time(site.catch_up_s - 1)
    await ada.send(game.secret, at=game.closes_at - timedelta(seconds=1))
    await site.rest()
    assert (await site.state_of(game), await site.state_of(abandoned)) == (("cracked", ada.id), OPEN)

    await site.pass_time(site.catch_up_s - 1)  # the old message shows that there may be more
    assert await site.state_of(abandoned) == OPEN
    await site.pass_time(1)
    assert await site.state_of(abandoned) == TIMED_OUT


@with_both_transports
async def test_a_game_ends_on_time_and_is_rated_while_the_bot_has_a_backlog(site):
    ada = site.telegram.person("Ada")
    game = await begin_with_a_miss(site, ada)
    await site.pass_deadline(game, by_s=-5)
    site.read_slowly(updates_per_s=25)
    read = site.before_batch

    async def keep_a_backlog(batch):
        await read(batch)
        if await site.state_of(game) == OPEN and site.clock() < game.closes_at + timedelta(seconds=30):
            site.flood("messages", len(batch))

    site.before_batch = keep_a_backlog
    site.flood("messages", 200)
    await site.rest()

    assert await site.state_of(game) == TIMED_OUT
    assert await site.rating_change(game, ada) < 0


@with_both_transports
async def test_everything_ends_on_time_while_a_tenth_of_the_requests_fail(site):
    ada = site.telegram.person("Ada")
    game, daily = await begin_all_that_end_at_ten_past_midnight(site, ada)
    await site.pass_deadline(game, by_s=-20)
    attempts = itertools.count(1)

    async def fail_every_tenth(_):
        if (attempt := next(attempts)) % 10 == 0:
            raise StoreDown("away")
        if attempt % 10 == 5:
            site.telegram.fail_next("getUpdates", status=502)

    site.before_batch = fail_every_tenth
    for _ in range(25 // SWEEP_INTERVAL_S + 2):
        for _ in range(3):
            site.flood("messages", 1)
            await site.rest()
        await site.pass_time(SWEEP_INTERVAL_S)

    assert await endings(site, game, daily) == [True, True, True]
    assert await site.rating_change(game, ada) < 0


async def test_one_failed_poll_delays_nothing_on_a_quiet_bot(site):
    ada = site.telegram.person("Ada")
    game = await begin_with_a_miss(site, ada)
    await site.pass_deadline(game, by_s=-20)
    poller, updates = site.bot.app.watched.bot.entry, site.telegram.world.updates
    await until(lambda: updates.held, "a poll waits")
    fault = site.telegram.fail_next("getUpdates", status=502)
    updates.release_poll()
    await until(
        lambda: fault.hits and updates.held and not poller.last_error, "polling works again", within_s=10
    )

    await site.pass_deadline(game, by_s=0)

    assert await site.state_of(game) == TIMED_OUT
    assert await site.rating_change(game, ada) < 0


async def test_polls_that_fail_for_over_ten_seconds_delay_the_endings(site):
    game = await begin_with_a_miss(site, site.telegram.person("Ada"))
    await site.pass_deadline(game, by_s=-8)
    poller, updates = site.bot.app.watched.bot.entry, site.telegram.world.updates
    await until(lambda: updates.held, "a poll waits")
    site.telegram.fail_next("getUpdates", status=502, times=1_000_000)
    updates.release_poll()
    await until(lambda: poller.last_error, "a poll fails")

    await site.pass_time(9)
    assert await site.state_of(game) == OPEN
    await site.pass_time(2)
    site.telegram.faults.heal()
    await until(lambda: not poller.last_error, "polling works again")
    await site.pass_time(0)
    await site.pass_time(site.catch_up_s - 1)
    assert await site.state_of(game) == OPEN
    await site.pass_time(1)
    assert await site.state_of(game) == TIMED_OUT


@with_both_transports
@pytest.mark.parametrize("kind", ["messages", "taps"])
@pytest.mark.parametrize("outage", [None, "stop"])
@pytest.mark.parametrize(
    ("count", "duration_s"),
    [(400, 180), pytest.param(15_000, 280, marks=[pytest.mark.thorough, pytest.mark.timeout(600)])],
)
async def test_a_guess_typed_in_time_counts_behind_a_backlog(site, count, duration_s, outage, kind):
    ada = site.telegram.person("Ada")
    game = await begin_with_a_miss(site, ada)
    await site.pass_deadline(game, by_s=-2)
    if outage:
        await site.stop_bot()
    site.flood(kind, count)
    await ada.send(game.secret, at=game.closes_at - timedelta(seconds=1))
    if outage:
        await site.pass_time(20 * MINUTE_S)
    site.read_slowly(updates_per_s=count / duration_s)
    if outage:
        site.bot = await site.start(BOT)

    await site.rest(within_s=500)

    assert site.clock() - game.closes_at > timedelta(seconds=duration_s - 10)
    assert await site.state_of(game) == ("cracked", ada.id)


@pytest.mark.thorough
@with_both_transports
@pytest.mark.parametrize("outage", [None, "stop"])
async def test_everything_ends_within_six_minutes_under_an_endless_flood_of_taps(site, outage):
    ada = site.telegram.person("Ada")
    game, daily = await begin_all_that_end_at_ten_past_midnight(site, ada)
    await site.pass_deadline(game, by_s=-2)
    site.read_slowly(updates_per_s=2)
    read, ended_in_time = site.before_batch, []

    async def keep_flooding(batch):
        if site.clock() + timedelta(seconds=len(batch) / 2) < game.closes_at + timedelta(minutes=6):
            site.flood("taps", len(batch))
            await read(batch)
        elif not ended_in_time:
            ended_in_time.extend(await endings(site, game, daily))

    if outage:
        await site.stop_bot()
        await site.start_bot()
    site.before_batch = keep_flooding
    site.flood("taps", 200)
    await site.rest()

    assert ended_in_time == [True, True, True]


@with_both_transports
async def test_a_guess_typed_in_time_counts_although_its_commit_is_slow_or_fails(site):
    ada = site.telegram.person("Ada")
    game = await begin_with_a_miss(site, ada)
    await site.pass_deadline(game, by_s=-2)

    async def fail_slowly(_):
        site.before_batch = lambda _: site.pass_time(4)
        await site.pass_time(4)
        raise StoreDown("away")

    site.before_batch = fail_slowly
    await ada.send(game.secret, at=game.closes_at - timedelta(seconds=1))
    await site.rest()

    assert await site.state_of(game) == ("cracked", ada.id)


@pytest.mark.parametrize("site", ["webhook"], indirect=True)
async def test_a_failed_delivery_delays_nothing_once_its_retry_has_arrived(site):
    ada = site.telegram.person("Ada")
    game = await begin_with_a_miss(site, ada)
    await site.pass_deadline(game, by_s=-20)
    mend_webhook = await break_webhook_and_send(site, ada, "/ping")
    await site.pass_time(5)
    mend_webhook()
    await site.rest()

    await site.pass_deadline(game, by_s=0)

    assert await site.state_of(game) == TIMED_OUT


@pytest.mark.parametrize("site", ["webhook"], indirect=True)
async def test_a_webhook_that_telegram_cannot_reach_delays_the_endings(site):
    ada = site.telegram.person("Ada")
    game = await begin_with_a_miss(site, ada)
    mend_webhook = await break_webhook_and_send(site, ada, game.secret)
    await site.pass_time(20 * MINUTE_S)
    mend_webhook()
    await site.rest()

    assert await site.state_of(game) == ("cracked", ada.id)


async def test_a_worker_ends_a_game_and_a_daily_when_they_are_a_day_overdue(site):
    game = await begin_with_a_miss(site, site.telegram.person("Ada"))
    daily = await begin_with_a_miss(site, site.telegram.person("Bo"), "/daily")
    await site.stop_bot()

    await site.pass_deadline(game, by_s=(24 * 60 - 5) * MINUTE_S)
    assert (await site.state_of(game), await site.violations()) == (OPEN, [])
    await site.pass_time(5 * MINUTE_S)
    assert (await site.state_of(game), await site.state_of(daily)) == (TIMED_OUT, OPEN)
    await site.pass_time(30 * MINUTE_S)
    assert await site.state_of(daily) == ("day_over", None)


async def test_commands_and_the_last_guess_are_judged_by_their_date(site):
    people = [site.telegram.person(name) for name in ("Ada", "Bo", "Cy", "Di", "Ed", "Flo", "Gus")]
    ada, bo, cy, di, ed, flo, gus = people
    games = [await begin_with_a_miss(site, person) for person in people]
    await site.stop_bot()

    await ada.send("/giveup yes")
    await bo.send("/new")
    await bo.send(games[1].secret)
    await cy.send(f"/pin 1 {games[2].secret[0]}")
    await cy.send(games[2].secret[1:])
    for guess in wrong_guesses(games[3], games[3].guess_limit)[1:]:
        await di.send(guess)
    await ed.edit(await ed.send("hello"), games[4].secret)
    await site.pass_time(20 * MINUTE_S)
    await flo.send("/giveup")
    await gus.send("/new")
    await site.start_bot()
    await site.pass_time(0)

    assert [await site.state_of(game) for game in games] == [
        ("gave_up", None),
        ("cracked", bo.id),
        ("cracked", cy.id),
        ("out_of_guesses", None),
        OPEN,
        TIMED_OUT,
        TIMED_OUT,
    ]
    assert await site.rating_change(games[3], di) < 0
    assert await site.rating_change(games[6], gus) is None
    assert len(await rows(site.worker.app.store, schema.games, opened_by=gus.id, state="open")) == 1


@pytest.mark.parametrize("command", ["/new", "/giveup"])
async def test_a_friends_late_command_does_not_overtake_a_guess_from_another_chat(site, command):
    ada, bo = site.telegram.person("Ada"), site.telegram.person("Bo")
    game = await begin_in_a_room(site, ada, bo)
    await site.stop_bot()
    await site.pass_time(20 * MINUTE_S)
    await site.start_bot()

    await ada.send(command)
    await site.rest()
    await bo.send(game.secret, at=game.closes_at - timedelta(seconds=1))
    await site.rest()

    assert await site.state_of(game) == ("cracked", bo.id)


@pytest.mark.parametrize("command", ["/new", "/giveup"])
async def test_a_friends_late_command_does_not_overtake_a_guess_in_a_backlog(site, command):
    ada, bo = site.telegram.person("Ada"), site.telegram.person("Bo")
    game = await begin_in_a_room(site, ada, bo)
    site.move_clocks((game.closes_at - site.clock()).total_seconds() + MINUTE_S)
    await bo.send("/ping", at=game.closes_at - timedelta(seconds=2))
    await site.rest()

    await ada.send(command)
    await site.rest()
    await bo.send(game.secret, at=game.closes_at - timedelta(seconds=1))
    await site.rest()

    assert await site.state_of(game) == ("cracked", bo.id)


async def test_a_tap_on_a_command_does_not_overtake_a_guess_from_the_same_chat(site):
    ada = site.telegram.person("Ada")
    game = await begin_with_a_miss(site, ada)
    await site.stop_bot()
    await site.pass_time(20 * MINUTE_S)
    await site.start_bot()

    sender = {"id": ada.id, "is_bot": False, "first_name": "Ada"}
    message = {"message_id": 1, "date": 0, "chat": {"id": ada.id, "type": "private", "first_name": "Ada"}}
    tap = {"id": "1", "from": sender, "chat_instance": "1", "data": "/new", "message": message}
    site.telegram.inject({"callback_query": tap})
    await site.rest()
    await ada.send(game.secret, at=game.closes_at - timedelta(seconds=1))
    await site.rest()

    assert await site.state_of(game) == ("cracked", ada.id)


async def test_new_settles_an_expired_race_before_the_sweep_does(site):
    ada, bo = site.telegram.person("Ada"), site.telegram.person("Bo")
    game = await begin_in_a_room(site, ada, bo)
    site.clock.forward(game.closes_at - site.clock() + timedelta(seconds=1))

    next_game = await site.begin(bo, "/new")

    assert (await site.state_of(game), await site.state_of(next_game)) == (TIMED_OUT, OPEN)


async def test_a_guess_that_arrives_in_time_counts_although_telegrams_clock_is_ahead(site):
    ada = site.telegram.person("Ada")
    game = await site.begin(ada, "/new easy 15")

    await ada.send(game.secret, at=game.closes_at + timedelta(minutes=5))
    await site.rest()

    assert await site.state_of(game) == ("cracked", ada.id)
