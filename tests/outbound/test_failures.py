"""Delivery under failures: Telegram's error responses, broken connections and database outages."""

from __future__ import annotations

import asyncio
import dataclasses
from dataclasses import replace

import pytest
from sqlalchemy import Connection, select, update
from sqlalchemy.util import await_
from structlog.testing import capture_logs

from codemojex.local.telegram.rate_limits import MAX_HOLD_S
from codemojex.outbound import claims
from codemojex.outbound.failures import UNREACHABLE
from codemojex.outbound.notifier import RESEND_DELAY_S, Notifier
from codemojex.outbound.options import NotifierOptions
from codemojex.outbound.send import TokenRefused
from codemojex.play.outbox.outbox import ANSWER_LOST
from codemojex.play.people import players
from codemojex.process.run import _FORCED_EXIT_TIMEOUT_S
from codemojex.store import postgres, schema
from codemojex.upkeep.queries import sweep
from tests.outbound.harness import OPTIONS, Harness, make_bot
from tests.support.log_events import events
from tests.support.ports import held
from tests.support.system_clock import advance_event_loop
from tests.support.waiting import until


async def test_flood_wait_delays_only_its_own_chat(harness: Harness) -> None:
    ada, bo = await harness.person("Ada"), await harness.person("Bo")
    harness.tg.fail_next("sendMessage", ada.id, 429, retry_after=30)

    async with harness.running() as notifier:
        late = await harness.write_text(ada.id, "hello Ada")
        notifier.wake([ada.id])
        await until(lambda: notifier.counts.flood_waits == 1)
        prompt = await harness.write_text(bo.id, "hello Bo")
        notifier.wake([bo.id])

        await harness.wait_settled(prompt)
        harness.clock.advance(29.9)
        again = await harness.write_text(bo.id, "hello again")
        notifier.wake([bo.id])
        await harness.wait_settled(again)
        assert harness.attempts(ada.id) == 1
        harness.clock.advance(0.2)
        await harness.wait_settled(late)
        assert harness.sent_to(ada.id) == ["hello Ada"]
        assert (await harness.row(late)).sends == 1


async def test_a_player_who_blocked_the_bot_is_unreachable_and_their_notices_are_dropped(
    harness: Harness,
) -> None:
    ada, bo = await harness.person("Ada"), await harness.person("Bo")
    await ada.block()
    refs = await harness.write_texts([(ada.id, "x" * 900)] * 10)
    prompt = await harness.write_text(bo.id, "hello Bo")

    async with harness.running() as notifier:
        await harness.wait_settled(*refs, prompt)
        assert harness.attempts(ada.id) == 1
        assert await _unreachable(harness, ada.id)

        # Later notices are dropped without a request to Telegram.
        more = await harness.write_text(ada.id, "hello?")
        notifier.wake([ada.id])
        await harness.wait_settled(more)
        assert (await harness.row(more)).failure == UNREACHABLE
        assert harness.attempts(ada.id) == 1

        # Delivery resumes when the player writes to the bot again.
        await ada.unblock()
        await harness.register(ada)
        welcome = await harness.write_text(ada.id, "welcome back")
        notifier.wake([ada.id])
        await ada.heard("welcome back")
        await harness.wait_settled(welcome)


async def _unreachable(harness: Harness, player_id: int) -> bool:
    query = schema.players.select().where(schema.players.c.id == player_id)

    def one(tx):  # type: ignore[no-untyped-def]
        return tx.execute(query).one()

    return (await harness.observer.read(one)).unreachable_at is not None


@pytest.mark.slow
@pytest.mark.parametrize("chat_only", [True, False], ids=["one chat", "all chats"])
@pytest.mark.parametrize("gateway", [False, True], ids=["Bot API", "gateway"])
async def test_message_is_retried_through_server_errors_and_arrives_once(
    harness: Harness, chat_only: bool, gateway: bool
) -> None:
    ada = await harness.person()
    where = "sendMessage", ada.id if chat_only else None
    if gateway:
        harness.tg.intercept(PAGE, *where, status=502, times=4)
    else:
        harness.tg.fail_next(*where, 502, times=4)
    ref = await harness.write_text(ada.id, "hello")

    async with harness.running() as notifier:
        for failures in range(1, 5):
            await until(lambda n=failures: notifier.counts.unknown + notifier.counts.unsent == n)  # type: ignore[misc]
            harness.clock.advance(60.0)
        await harness.wait_settled(ref)

    assert harness.sent_to(ada.id) == ["hello"]
    assert (await harness.row(ref)).failure is None


@pytest.mark.slow
async def test_second_notifier_does_not_use_the_last_attempt_during_an_outage(harness: Harness) -> None:
    ada = await harness.person()
    first = await harness.write_text(ada.id, "first")

    async with harness.running() as other:
        await harness.wait_settled(first)
        harness.tg.fail_next("sendMessage", None, 502, times=1_000)
        ref = await harness.write_text(ada.id, "second")
        async with harness.running() as notifier:
            await until(lambda: notifier.counts.unknown == 1)

        other.wake([ada.id])
        await until(lambda: other.counts.unsent + other.counts.unknown == 1)
        harness.tg.faults.heal()
        harness.clock.advance(60.0)
        await harness.wait_settled(ref)

    assert harness.sent_to(ada.id) == ["first", "second"]


@pytest.mark.slow
async def test_a_message_that_is_delivered_but_answered_504_is_repeated_once(harness: Harness) -> None:
    ada = await harness.person()
    harness.tg.fail_after_delivery("sendMessage", ada.id, status=504, times=5)
    ref = await harness.write_text(ada.id, "hello")

    async def settled() -> bool:
        harness.clock.advance(0.0 if notifier.in_flight() else 60.0)
        return not await harness.waiting(ada.id)

    async with harness.running() as notifier:
        await until(settled)

    assert [event.text for event in ada.inbox] == ["hello", "hello"]
    assert (await harness.row(ref)).sent_at is not None


@pytest.mark.slow
async def test_a_server_error_delays_no_other_chat_while_a_send_is_held(harness: Harness) -> None:
    ada, bo, cy = [await harness.person(name) for name in ("Ada", "Bo", "Cy")]
    harness.tg.hang("sendMessage", cy.id)
    harness.tg.fail_next("sendMessage", ada.id, 502)
    await harness.write_texts([(ada.id, "hello"), (cy.id, "hello")])

    async with harness.running(
        replace(OPTIONS, grace_s=0.0, send_timeout_s=600.0, claim_timeout_s=900.0)
    ) as notifier:
        await until(lambda: notifier.counts.unknown == 1)
        ref = await harness.write_text(bo.id, "hello")
        notifier.wake([bo.id])
        await harness.wait_settled(ref)
        assert await harness.has_claim(cy.id)


def test_timeouts_are_longer_than_telegrams_maximum_hold_on_a_send() -> None:
    options = NotifierOptions(tz="UTC")
    assert 2 * MAX_HOLD_S <= options.send_timeout_s <= options.claim_timeout_s - 5
    assert MAX_HOLD_S < options.grace_s < Notifier.grace_s < _FORCED_EXIT_TIMEOUT_S < 10


async def test_unparsable_markup_is_resent_as_plain_text(harness: Harness) -> None:
    ada = await harness.person()
    ref = await harness.write_text(ada.id, "<b>Hello</b> <i>&amp; welcome")

    async with harness.running():
        await harness.wait_settled(ref)

    assert [event.text for event in ada.inbox] == ["Hello & welcome"]
    assert harness.attempts(ada.id) == 2
    assert (await harness.row(ref)).failure is None


@pytest.mark.slow
@pytest.mark.parametrize(
    ("description", "tries"),
    [("Bad Request: message is too long", 1), ("Bad Request: can't parse entities: whatever", 2)],
)
async def test_rejected_message_is_dropped_with_its_reason_and_can_be_retried(
    harness: Harness, description: str, tries: int
) -> None:
    ada = await harness.person()
    harness.tg.fail_next("sendMessage", ada.id, 400, description=description, times=tries)
    ref = await harness.write(ada.id, "text", {"text": "hello"}, player_id=ada.id)

    async with harness.running() as notifier:
        await harness.wait_settled(ref)

        row = await harness.row(ref)
        assert row.sent_at is None
        assert row.failure.lower() in description.lower()
        assert harness.attempts(ada.id) == tries

        # Later messages to the chat are still delivered.
        after = await harness.write_text(ada.id, "hello again")
        notifier.wake([ada.id])
        await ada.heard("hello again")
        await harness.wait_settled(after)

        # An operator can retry it. A rejected message certainly did not arrive, so it has used no attempt.
        assert (await harness.row(ref)).sends == 0
        await harness.store.transact(lambda tx: sweep.retry(tx, [], [ref.id]))
        notifier.wake([ada.id])

        await harness.wait_settled(ref)
        assert harness.sent_to(ada.id) == ["hello again", "hello"]


@pytest.mark.slow
@pytest.mark.parametrize("gone", [False, True], ids=["closed", "deleted"])
async def test_message_for_a_closed_or_deleted_topic_is_sent_to_the_group(
    harness: Harness, gone: bool
) -> None:
    forum = harness.tg.group("Forum", forum=True, known=True)
    topic = forum.topic("Fruit")
    topic.close()
    ref = await harness.write(forum.id, "text", {"text": "hello"}, thread_id=404 if gone else topic.id)

    with capture_logs() as logs:
        async with harness.running():
            await harness.wait_settled(ref)

    assert harness.sent_to(forum.id) == ["hello"]
    assert (await harness.row(ref)).failure is None
    assert [line for line in logs if line["log_level"] == "error"] == []


@pytest.mark.slow
@pytest.mark.parametrize("error", ["TOPIC_DELETED", "TOPIC_ID_INVALID"])
async def test_message_for_a_topic_that_was_just_deleted_is_sent_to_the_group(
    harness: Harness, error
) -> None:
    forum = harness.tg.group("Forum", forum=True, known=True)
    ref = await harness.write(forum.id, "text", {"text": "hello"}, thread_id=forum.topic("Fruit").id)
    harness.tg.fail_next("sendMessage", status=400, description=f"Bad Request: {error}")

    async with harness.running():
        await harness.wait_settled(ref)

    assert harness.sent_to(forum.id) == ["hello"]


async def test_not_modified_error_counts_as_delivered(harness: Harness) -> None:
    ada = await harness.person()
    harness.tg.fail_next("sendMessage", ada.id, 400, description="Bad Request: message is not modified")
    ref = await harness.write_text(ada.id, "hello")

    async with harness.running():
        await harness.wait_settled(ref)

    assert (await harness.row(ref)).failure is None


@pytest.mark.slow
async def test_migrated_group_gets_its_message_under_the_new_id(harness: Harness) -> None:
    ada, new = await harness.person("Ada"), await harness.person("New")
    harness.tg.fail_next("sendMessage", ada.id, 400, migrate_to_chat_id=new.id)
    ref = await harness.write_text(ada.id, "hello")

    async with harness.running():
        await harness.wait_settled(ref)

    assert harness.sent_to(new.id) == ["hello"]
    assert harness.attempts(ada.id) == 1


async def test_message_is_resent_once_without_merging_after_a_lost_response(harness: Harness) -> None:
    ada = await harness.person()
    harness.tg.lose_answer("sendMessage", ada.id)
    ref = await harness.write_text(ada.id, "hello")

    async with harness.running() as notifier:
        await until(lambda: notifier.counts.unknown == 1)

        after = await harness.write_text(ada.id, "news")
        notifier.wake([ada.id])
        harness.clock.advance(RESEND_DELAY_S)
        await harness.wait_settled(ref, after)

    assert harness.sent_to(ada.id) == ["hello", "hello", "news"]
    row = await harness.row(ref)
    assert (row.sends, row.failure) == (2, None)
    assert row.message_id is not None


@pytest.mark.slow
async def test_message_is_sent_at_most_twice_if_all_responses_are_lost(harness: Harness) -> None:
    ada = await harness.person()
    harness.tg.lose_answer("sendMessage", ada.id, times=5)
    ref = await harness.write_text(ada.id, "hello")

    async with harness.running() as notifier:
        await until(lambda: notifier.counts.unknown == 1)
        harness.clock.advance(RESEND_DELAY_S)
        await harness.wait_settled(ref)
        await until(lambda: notifier.counts.unknown == 2)  # the chat's backoff has been set
        harness.tg.faults.heal()
        after = await harness.write_text(ada.id, "news")
        harness.clock.advance(100.0)
        await harness.wait_settled(after)

    assert harness.sent_to(ada.id) == ["hello", "hello", "news"]
    row = await harness.row(ref)
    assert (row.sends, row.message_id, row.failure) == (2, None, ANSWER_LOST)


async def test_connection_that_breaks_before_the_response_uses_an_attempt(harness: Harness) -> None:
    ada = await harness.person()
    harness.tg.drop_next("sendMessage", ada.id)
    ref = await harness.write_text(ada.id, "hello")

    async with harness.running() as notifier:
        await until(lambda: notifier.counts.unknown == 1)
        harness.clock.advance(RESEND_DELAY_S)
        await harness.wait_settled(ref)

    assert harness.sent_to(ada.id) == ["hello"]
    assert (await harness.row(ref)).sends == 2


async def test_response_that_times_out_counts_as_lost(harness: Harness) -> None:
    ada = await harness.person()
    hanging = harness.tg.hang("sendMessage", ada.id)
    ref = await harness.write_text(ada.id, "hello")

    async with harness.running() as notifier:
        await until(lambda: hanging.hits)
        advance_event_loop(OPTIONS.send_timeout_s)
        await until(lambda: notifier.counts.unknown == 1)
        harness.clock.advance(RESEND_DELAY_S)
        await harness.wait_settled(ref)

    assert harness.sent_to(ada.id) == ["hello"]
    assert (await harness.row(ref)).sends == 2


PAGE = "<html><body>Please log in</body></html>"


@pytest.mark.sampled(2)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("status", "body"),
    [
        (200, PAGE),
        (200, ""),
        (200, "{}"),
        (200, "[" * 5_000),
        (302, PAGE),
        (400, PAGE),
        (403, PAGE),
        (404, PAGE),
        (502, PAGE),
    ],
)
async def test_responses_from_a_captive_portal_neither_drop_nor_duplicate_messages(
    harness: Harness, status: int, body: str
) -> None:
    people = [await harness.person(f"P{n}") for n in range(5)]
    refs = await harness.write_texts([(person.id, "hello") for person in people])
    harness.tg.intercept(body, status=status, times=1_000)

    async with harness.running() as notifier:
        # Each message gets one attempt, and after that only probes are sent.
        await until(lambda: notifier.counts.unknown == 5)
        for n in range(1, 9):
            harness.clock.advance(60.0)
            await until(lambda n=n: notifier.counts.unsent == n)  # type: ignore[misc]
        assert [harness.sent_to(person.id) for person in people] == [[]] * 5
        assert not any([await _unreachable(harness, person.id) for person in people])

        harness.tg.faults.heal()
        harness.clock.advance(60.0)
        await harness.wait_settled(*refs)
    assert [harness.sent_to(person.id) for person in people] == [["hello"]] * 5
    assert {(await harness.row(ref)).failure for ref in refs} == {None}


@pytest.mark.slow
@pytest.mark.parametrize("arrives", [False, True], ids=["swallowed", "done"])
async def test_messages_are_neither_resent_nor_dropped_while_telegram_is_unresponsive(
    harness: Harness, arrives: bool
) -> None:
    # Telegram never responds, and carries out either none of the requests or all of them.
    people = [await harness.person(f"P{n}") for n in range(5)]
    refs = await harness.write_texts([(person.id, "hello") for person in people])
    silence = harness.tg.lose_answer if arrives else harness.tg.drop_next
    silence("sendMessage", times=1_000)

    async with harness.running() as notifier:
        await until(lambda: notifier.counts.unknown == 5)
        for n in range(1, 9):
            harness.clock.advance(60.0)
            await until(lambda n=n: notifier.counts.unsent == n)  # type: ignore[misc]

        # The probes are invisible to players.
        assert [harness.sent_to(person.id) for person in people] == [["hello"] if arrives else []] * 5
        harness.tg.faults.heal()
        harness.clock.advance(60.0)
        await harness.wait_settled(*refs)
    assert [harness.sent_to(person.id) for person in people] == [["hello"] * (1 + arrives)] * 5
    assert {(await harness.row(ref)).failure for ref in refs} == {None}


async def test_restart_while_telegram_is_unresponsive_does_not_use_the_last_attempt(harness: Harness) -> None:
    # The previous process leaves a message in doubt.
    ada = await harness.person()
    ref = await harness.write_text(ada.id, "hello")
    harness.tg.drop_next("sendMessage", times=1_000)
    async with harness.running() as before:
        await until(lambda: before.counts.unknown == 1)

    harness.clock.advance(60.0)
    async with harness.running() as notifier:
        await until(lambda: notifier.counts.unsent == 1)
        harness.tg.faults.heal()
        harness.clock.advance(60.0)
        await harness.wait_settled(ref)

    assert harness.sent_to(ada.id) == ["hello"]


@pytest.mark.slow
async def test_lost_responses_in_one_chat_do_not_delay_another(harness: Harness) -> None:
    ada, bo = await harness.person("Ada"), await harness.person("Bo")
    harness.tg.intercept(PAGE, "sendMessage", ada.id, times=1_000)
    await harness.write_text(ada.id, "hello")

    async with harness.running() as notifier:
        for n in range(1, 5):
            await until(lambda n=n: notifier.counts.unknown == n)  # type: ignore[misc]

            # Bo's message is delivered without the clock advancing.
            prompt = await harness.write_text(bo.id, "hello")
            notifier.wake([bo.id])
            await harness.wait_settled(prompt)
            harness.clock.advance(60.0)


@pytest.mark.slow
async def test_connection_failures_use_no_attempts(harness: Harness) -> None:
    people = [await harness.person(f"P{n}") for n in range(5)]
    port = int(harness.tg.url.rsplit(":", 1)[1])
    await harness.tg.stop()
    refs = await harness.write_texts([(person.id, "hello") for person in people])

    with held(port):
        async with harness.running() as notifier:
            await until(lambda: notifier.counts.unsent == 5)

            await harness.tg.start(port=port)
            harness.clock.advance(1.0)

            await harness.wait_settled(*refs)
            assert {(await harness.row(ref)).sends for ref in refs} == {1}
            assert notifier.counts.unknown == 0
    assert all(harness.sent_to(person.id) == ["hello"] for person in people)


@pytest.mark.slow
async def test_notifier_sends_one_probe_at_a_time_during_an_outage(harness: Harness) -> None:
    people = [await harness.person(f"P{n}") for n in range(10)]
    await harness.tg.stop()
    await harness.write_texts([(person.id, "hello") for person in people])

    async with harness.running(dataclasses.replace(OPTIONS, parallel=4)) as notifier:
        # The first four sends run concurrently.
        await until(lambda: notifier.counts.unsent == 4)

        # After that, each retry is a single probe.
        for n in range(5, 8):
            harness.clock.advance(60.0)
            await until(lambda n=n: notifier.counts.unsent == n)  # type: ignore[misc]
    assert notifier.counts.unsent == 7


async def test_rejected_token_stops_the_notifier_and_keeps_messages_pending(harness: Harness) -> None:
    ada = await harness.person()
    bad_token_bot = make_bot(harness.tg, "424242:" + "Wrong" * 7)
    await bad_token_bot.request.initialize()
    ref = await harness.write_text(ada.id, "hello")

    async with asyncio.timeout(60):
        with pytest.raises(TokenRefused) as caught:
            await dataclasses.replace(harness, bot=bad_token_bot).notifier().run()
    await bad_token_bot.request.shutdown()

    row = await harness.row(ref)
    assert (row.sends, row.sending_at, row.failure) == (0, None, None)
    assert "TELEGRAM_TOKEN" in str(caught.value)
    assert "Wrong" not in repr(caught.value)


@pytest.mark.slow
async def test_one_refusal_of_a_valid_token_only_delays_the_message(harness: Harness) -> None:
    ada = await harness.person()
    ref = await harness.write_text(ada.id, "hello")
    harness.tg.fail_next("sendMessage", status=401)

    async with harness.running() as notifier:
        await until(lambda: notifier.counts.unsent == 1)
        harness.clock.advance(60.0)
        await harness.wait_settled(ref)

    assert harness.sent_to(ada.id) == ["hello"]
    assert (await harness.row(ref)).sends == 1


@pytest.mark.slow
async def test_sending_resumes_within_three_seconds_of_a_long_database_outage(harness: Harness) -> None:
    ada = await harness.person()
    ref = await harness.write_text(ada.id, "hello")
    harness.store.down = True

    async with harness.running() as notifier:
        notifier.wake([ada.id])
        outage = notifier._database_outage
        for _ in range(10):
            harness.clock.advance(60.0)
            await until(lambda: outage.retry_at > harness.clock.monotonic())
        assert outage.retry_at - harness.clock.monotonic() <= 3
        harness.store.down = False
        harness.clock.advance(3.0)
        await harness.wait_settled(ref)


@pytest.mark.slow
async def test_nothing_is_sent_until_the_database_is_available(harness: Harness) -> None:
    ada = await harness.person()
    ref = await harness.write_text(ada.id, "hello")
    harness.store.down = True

    async with harness.running() as notifier:
        notifier.wake([ada.id])
        with capture_logs() as logs:
            harness.clock.advance(10.0)
            await until(lambda: bool(events(logs, "send.server_unavailable")))
            assert harness.attempts(ada.id) == 0

            harness.store.down = False
            harness.clock.advance(60.0)

            await harness.wait_settled(ref)
    assert harness.sent_to(ada.id) == ["hello"]
    assert "database" in [line["server"] for line in events(logs, "send.server_recovered")]


@pytest.mark.slow
async def test_outcome_is_recorded_after_a_database_outage_without_resending(harness: Harness) -> None:
    ada = await harness.person()
    ref = await harness.write_text(ada.id, "hello")
    outage_began = asyncio.Event()
    delay = harness.hold_next_send(outage_began)

    def retried_three_times() -> bool:
        harness.clock.advance(60.0)
        return harness.store.refused_transactions > 3

    async with harness.running():
        await until(lambda: delay.hits > 0)
        harness.store.down = True
        outage_began.set()
        await ada.heard("hello")

        await until(lambda: harness.store.refused_transactions > 0)
        await until(retried_three_times)
        harness.store.down = False
        await until(lambda: _advance_and_check_idle(harness))

        await harness.wait_settled(ref)
    assert harness.sent_to(ada.id) == ["hello"]
    assert (await harness.row(ref)).message_id is not None


async def _advance_and_check_idle(harness: Harness) -> bool:
    """Advance the clock, and return whether no message is in flight."""
    harness.clock.advance(60.0)
    return not any([await harness.has_claim(person.id) for person in harness.tg.people.values()])


@pytest.mark.slow
async def test_logs_contain_neither_message_text_nor_the_token(harness: Harness) -> None:
    ada, bo, cy = [await harness.person(name) for name in ("Ada", "Bo", "Cy")]
    harness.tg.fail_next("sendMessage", ada.id, 400, description="Bad Request: message is too long")
    harness.tg.lose_answer("sendMessage", bo.id)
    await cy.block()
    with capture_logs() as logs:
        refs = [await harness.write_text(person.id, "the secret is out") for person in (ada, bo, cy)]
        odd = await harness.write(ada.id, "riddle", {"text": "the secret is out"})
        async with harness.running() as notifier:
            await until(lambda: notifier.counts.unknown == 1)
            harness.clock.advance(RESEND_DELAY_S)
            await harness.wait_settled(*refs)

    assert await harness.is_skipped(odd)
    assert len(logs) >= 4
    assert not any("secret" in repr(line) or harness.tg.token in repr(line) for line in logs)


@pytest.mark.slow
async def test_unexpected_error_in_one_chat_does_not_stop_delivery_to_others(
    harness: Harness, monkeypatch: pytest.MonkeyPatch
) -> None:
    ada, bo = await harness.person("Ada"), await harness.person("Bo")
    await ada.block()
    broken = True
    original = players.mark_unreachable

    def unreachable(*args: object) -> None:
        if broken:
            raise RuntimeError("a bug")
        original(*args)  # type: ignore[arg-type]

    monkeypatch.setattr(players, "mark_unreachable", unreachable)
    first = await harness.write_text(ada.id, "hello Ada")

    async with harness.running(NotifierOptions(budgets=OPTIONS.budgets, parallel=1, tz="UTC")) as notifier:
        await until(lambda: harness.attempts(ada.id) == 1)

        prompt = await harness.write_text(bo.id, "hello Bo")
        notifier.wake([bo.id])
        await harness.wait_settled(prompt)

        broken = False
        harness.clock.advance(60.0)
        await harness.wait_settled(first)


async def test_locked_notice_delays_only_its_own_chat(
    harness: Harness, monkeypatch: pytest.MonkeyPatch
) -> None:
    if harness.store.kind == "SQLite":
        return  # SQLite has one lock for the whole database
    ada, bo = await harness.person("Ada"), await harness.person("Bo")
    refs = await harness.write_texts([(ada.id, "hello Ada"), (bo.id, "hello Bo")])
    await harness.store.aclose()
    monkeypatch.setattr(postgres, "LOCK_TIMEOUT_S", 0.2)  # applies to new connections
    locked, released = asyncio.Event(), asyncio.Event()

    def hold_lock(tx: Connection) -> None:
        tx.execute(select(schema.notices).where(schema.notices.c.id == refs[0].id).with_for_update())
        locked.set()
        while not released.is_set():
            tx.execute(select(1))
            await_(asyncio.sleep(0.1))

    lock_task = asyncio.create_task(harness.observer.transact(hold_lock))
    await locked.wait()

    async with harness.running() as notifier:
        notifier.wake([ada.id, bo.id])
        await harness.wait_settled(refs[1])

        assert harness.sent_to(ada.id) == []
        released.set()
        await lock_task
        harness.clock.advance(60.0)
        await harness.wait_settled(refs[0])


@pytest.mark.slow
async def test_corrupt_row_does_not_affect_other_chats_in_its_batch(harness: Harness) -> None:
    """Chats share a transaction, which one of them keeps failing."""
    people = [await harness.person(f"P{n}") for n in range(5)]
    refs = await harness.write_texts([(person.id, "hello") for person in people])
    broken = update(schema.notices).where(schema.notices.c.id == refs[2].id).values(data="{")
    await harness.store.transact(lambda tx: tx.execute(broken))

    # The clock does not advance, so a chat that failed once would never be retried.
    with capture_logs() as logs:
        async with harness.running():
            await harness.wait_settled(*refs[:2], *refs[3:])

    assert [harness.sent_to(person.id) for person in people] == [["hello"]] * 2 + [[]] + [["hello"]] * 2
    assert {entry.get("chat") for entry in logs if entry["log_level"] == "error"} == {people[2].id}


@pytest.mark.slow
async def test_failure_to_record_one_outcome_does_not_resend_other_messages(
    harness: Harness, monkeypatch: pytest.MonkeyPatch
) -> None:
    people = [await harness.person(f"P{n}") for n in range(5)]
    refs = await harness.write_texts([(person.id, "hello") for person in people])
    original = claims.settle

    def settle_others(tx, settled, now, tz):  # type: ignore[no-untyped-def]
        if any(message.chat_id == people[2].id for message, _ in settled):
            raise ValueError("this outcome cannot be recorded")
        original(tx, settled, now, tz)

    monkeypatch.setattr("codemojex.outbound.claims.settle", settle_others)

    with capture_logs() as logs:
        async with harness.running():
            await harness.wait_settled(*refs[:2], *refs[3:])
            # Wait until the chat's backoff is set. If the clock advanced first, the backoff would never end.
            await until(lambda: any(entry["log_level"] == "error" for entry in logs))
            monkeypatch.undo()
            harness.clock.advance(OPTIONS.claim_timeout_s)
            await harness.wait_settled(refs[2])

    assert [len(harness.sent_to(person.id)) for person in people] == [1, 1, 2, 1, 1]
