"""Delivery under failures: Telegram's error responses, broken connections and database outages."""

from __future__ import annotations

import asyncio
import dataclasses
from dataclasses import replace

import pytest
from sqlalchemy import Connection, select, update
from sqlalchemy.util import await_
from structlog.testing import capture_logs

from codemojex.local.telegram.rate_limits import LONGEST_HOLD_S
from codemojex.outbound import claims as outbox
from codemojex.outbound.claims import UNREACHABLE
from codemojex.outbound.notifier import REPEAT_AFTER_S
from codemojex.outbound.options import NotifierOptions
from codemojex.outbound.send import TokenRefused
from codemojex.play.outbox.outbox import ANSWER_LOST
from codemojex.play.people import players
from codemojex.process.bot import NOTIFIER_GRACE_S
from codemojex.process.run import _LAST_MOMENT_S
from codemojex.store import postgres, schema
from codemojex.upkeep.queries import sweep
from tests.log_events import events
from tests.outbound.desk import OPTIONS, Desk, make_bot, until
from tests.ports import held


async def test_a_flood_wait_holds_its_chat_for_that_long_and_no_other(desk: Desk) -> None:
    ada, bo = await desk.person("Ada"), await desk.person("Bo")
    desk.tg.fail_next("sendMessage", ada.id, 429, retry_after=30)

    async with desk.running() as notifier:
        late = await desk.tell(ada.id, "hello Ada")
        notifier.wake([ada.id])
        await until(lambda: notifier.counts.flood_waits == 1)
        prompt = await desk.tell(bo.id, "hello Bo")
        notifier.wake([bo.id])

        await desk.settled(prompt)
        desk.clock.advance(29.9)
        again = await desk.tell(bo.id, "hello again")
        notifier.wake([bo.id])
        await desk.settled(again)
        assert desk.tries(ada.id) == 1
        desk.clock.advance(0.2)
        await desk.settled(late)
        assert desk.sent_to(ada.id) == ["hello Ada"]
        assert (await desk.row(late)).sends == 1


async def test_a_player_who_blocked_the_bot_is_unreachable_and_their_notices_are_dropped(desk: Desk) -> None:
    ada, bo = await desk.person("Ada"), await desk.person("Bo")
    await ada.block()
    refs = await desk.tell_all([(ada.id, "x" * 900)] * 10)
    prompt = await desk.tell(bo.id, "hello Bo")

    async with desk.running() as notifier:
        await desk.settled(*refs, prompt)
        assert desk.tries(ada.id) == 1
        assert await _unreachable(desk, ada.id)

        # Later notices are dropped without a request to Telegram.
        more = await desk.tell(ada.id, "hello?")
        notifier.wake([ada.id])
        await desk.settled(more)
        assert (await desk.row(more)).failure == UNREACHABLE
        assert desk.tries(ada.id) == 1

        # Delivery resumes when the player writes to the bot again.
        await ada.unblock()
        await desk.meet(ada)
        welcome = await desk.tell(ada.id, "welcome back")
        notifier.wake([ada.id])
        await ada.heard("welcome back")
        await desk.settled(welcome)


async def _unreachable(desk: Desk, player_id: int) -> bool:
    query = schema.players.select().where(schema.players.c.id == player_id)

    def one(tx):  # type: ignore[no-untyped-def]
        return tx.execute(query).one()

    return (await desk.looking.read(one)).unreachable_at is not None


@pytest.mark.parametrize("chat_only", [True, False], ids=["one chat", "all chats"])
@pytest.mark.parametrize("gateway", [False, True], ids=["Bot API", "gateway"])
async def test_a_message_outlasts_server_errors_and_arrives_once(
    desk: Desk, chat_only: bool, gateway: bool
) -> None:
    ada = await desk.person()
    where = "sendMessage", ada.id if chat_only else None
    if gateway:
        desk.tg.intercept(PAGE, *where, status=502, times=4)
    else:
        desk.tg.fail_next(*where, 502, times=4)
    ref = await desk.tell(ada.id, "hello")

    async with desk.running() as notifier:
        for failures in range(1, 5):
            await until(lambda n=failures: notifier.counts.unknown + notifier.counts.unsent == n)  # type: ignore[misc]
            desk.clock.advance(60.0)
        await desk.settled(ref)

    assert desk.sent_to(ada.id) == ["hello"]
    assert (await desk.row(ref)).failure is None


async def test_another_notifier_does_not_waste_the_repeat_on_an_outage(desk: Desk) -> None:
    ada = await desk.person()
    first = await desk.tell(ada.id, "first")

    async with desk.running() as other:
        await desk.settled(first)
        desk.tg.fail_next("sendMessage", None, 502, times=1_000)
        ref = await desk.tell(ada.id, "second")
        async with desk.running() as notifier:
            await until(lambda: notifier.counts.unknown == 1)

        other.wake([ada.id])
        await until(lambda: other.counts.unsent + other.counts.unknown == 1)
        desk.tg.faults.heal()
        desk.clock.advance(60.0)
        await desk.settled(ref)

    assert desk.sent_to(ada.id) == ["first", "second"]


async def test_a_message_that_is_delivered_but_answered_504_is_repeated_once(desk: Desk) -> None:
    ada = await desk.person()
    desk.tg.fail_after_delivery("sendMessage", ada.id, status=504, times=5)
    ref = await desk.tell(ada.id, "hello")

    async def settled() -> bool:
        desk.clock.advance(0.0 if notifier.in_flight() else 60.0)
        return not await desk.waiting(ada.id)

    async with desk.running() as notifier:
        await until(settled)

    assert [event.text for event in ada.inbox] == ["hello", "hello"]
    assert (await desk.row(ref)).sent_at is not None


async def test_a_server_error_delays_no_other_chat_while_a_send_is_held(desk: Desk) -> None:
    ada, bo, cy = [await desk.person(name) for name in ("Ada", "Bo", "Cy")]
    desk.tg.hang("sendMessage", cy.id)
    desk.tg.fail_next("sendMessage", ada.id, 502)
    await desk.tell_all([(ada.id, "hello"), (cy.id, "hello")])

    async with desk.running(replace(OPTIONS, grace_s=0.0, send_limit_s=600.0, abandoned_s=900.0)) as notifier:
        await until(lambda: notifier.counts.unknown == 1)
        ref = await desk.tell(bo.id, "hello")
        notifier.wake([bo.id])
        await desk.settled(ref)
        assert await desk.waiting_in_flight(cy.id)


def test_timeouts_outlast_a_send_that_telegram_holds() -> None:
    options = NotifierOptions()
    assert 2 * LONGEST_HOLD_S <= options.send_limit_s <= options.abandoned_s - 5
    assert LONGEST_HOLD_S < options.grace_s < NOTIFIER_GRACE_S < _LAST_MOMENT_S < 10


async def test_markup_telegram_cannot_parse_goes_once_as_plain_text(desk: Desk) -> None:
    ada = await desk.person()
    ref = await desk.tell(ada.id, "<b>Hello</b> <i>&amp; welcome")

    async with desk.running():
        await desk.settled(ref)

    assert [event.text for event in ada.inbox] == ["Hello & welcome"]
    assert desk.tries(ada.id) == 2
    assert (await desk.row(ref)).failure is None


@pytest.mark.parametrize(
    ("description", "tries"),
    [("Bad Request: message is too long", 1), ("Bad Request: can't parse entities: whatever", 2)],
)
async def test_what_telegram_will_never_take_is_dropped_with_its_reason(
    desk: Desk, description: str, tries: int
) -> None:
    ada = await desk.person()
    desk.tg.fail_next("sendMessage", ada.id, 400, description=description, times=tries)
    ref = await desk.write(ada.id, "text", {"text": "hello"}, player_id=ada.id)

    async with desk.running() as notifier:
        await desk.settled(ref)

        row = await desk.row(ref)
        assert row.sent_at is None
        assert row.failure.lower() in description.lower()
        assert desk.tries(ada.id) == tries

        # Later messages to the chat are still delivered.
        after = await desk.tell(ada.id, "hello again")
        notifier.wake([ada.id])
        await ada.heard("hello again")
        await desk.settled(after)

        # An operator can retry it. A rejected message certainly did not arrive, so it has used no attempt.
        assert (await desk.row(ref)).sends == 0
        await desk.store.transact(lambda tx: sweep.retry(tx, [], [ref.id]))
        notifier.wake([ada.id])

        await desk.settled(ref)
        assert desk.sent_to(ada.id) == ["hello again", "hello"]


@pytest.mark.parametrize("gone", [False, True], ids=["closed", "deleted"])
async def test_what_is_for_a_topic_that_is_shut_is_told_in_the_group_itself(desk: Desk, gone: bool) -> None:
    forum = desk.tg.group("Forum", forum=True, known=True)
    topic = forum.topic("Fruit")
    topic.close()
    ref = await desk.write(forum.id, "text", {"text": "hello"}, thread_id=404 if gone else topic.id)

    with capture_logs() as logs:
        async with desk.running():
            await desk.settled(ref)

    assert desk.sent_to(forum.id) == ["hello"]
    assert (await desk.row(ref)).failure is None
    assert [line for line in logs if line["log_level"] == "error"] == []


async def test_a_message_that_is_not_modified_counts_as_told(desk: Desk) -> None:
    ada = await desk.person()
    desk.tg.fail_next("sendMessage", ada.id, 400, description="Bad Request: message is not modified")
    ref = await desk.tell(ada.id, "hello")

    async with desk.running():
        await desk.settled(ref)

    assert (await desk.row(ref)).failure is None


async def test_a_group_that_moved_gets_its_message_under_the_new_id(desk: Desk) -> None:
    ada, new = await desk.person("Ada"), await desk.person("New")
    desk.tg.fail_next("sendMessage", ada.id, 400, migrate_to_chat_id=new.id)
    ref = await desk.tell(ada.id, "hello")

    async with desk.running():
        await desk.settled(ref)

    assert desk.sent_to(new.id) == ["hello"]
    assert desk.tries(ada.id) == 1


async def test_a_lost_answer_repeats_the_message_once_and_nothing_else_with_it(desk: Desk) -> None:
    ada = await desk.person()
    desk.tg.lose_answer("sendMessage", ada.id)
    ref = await desk.tell(ada.id, "hello")

    async with desk.running() as notifier:
        await until(lambda: notifier.counts.unknown == 1)

        after = await desk.tell(ada.id, "news")
        notifier.wake([ada.id])
        desk.clock.advance(REPEAT_AFTER_S)
        await desk.settled(ref, after)

    assert desk.sent_to(ada.id) == ["hello", "hello", "news"]
    row = await desk.row(ref)
    assert (row.sends, row.failure) == (2, None)
    assert row.message_id is not None


async def test_a_message_whose_answers_are_all_lost_is_sent_twice_and_never_again(desk: Desk) -> None:
    ada = await desk.person()
    desk.tg.lose_answer("sendMessage", ada.id, times=5)
    ref = await desk.tell(ada.id, "hello")

    async with desk.running() as notifier:
        await until(lambda: notifier.counts.unknown == 1)
        desk.clock.advance(REPEAT_AFTER_S)
        await desk.settled(ref)
        await until(lambda: notifier.counts.unknown == 2)  # the chat's backoff has been set
        desk.tg.faults.heal()
        after = await desk.tell(ada.id, "news")
        desk.clock.advance(100.0)
        await desk.settled(after)

    assert desk.sent_to(ada.id) == ["hello", "hello", "news"]
    row = await desk.row(ref)
    assert (row.sends, row.message_id, row.failure) == (2, None, ANSWER_LOST)


async def test_a_connection_that_breaks_before_the_answer_counts_as_one_send(desk: Desk) -> None:
    ada = await desk.person()
    desk.tg.drop_next("sendMessage", ada.id)
    ref = await desk.tell(ada.id, "hello")

    async with desk.running() as notifier:
        await until(lambda: notifier.counts.unknown == 1)
        desk.clock.advance(REPEAT_AFTER_S)
        await desk.settled(ref)

    assert desk.sent_to(ada.id) == ["hello"]
    assert (await desk.row(ref)).sends == 2


async def test_an_answer_that_does_not_come_in_time_counts_as_lost(desk: Desk) -> None:
    ada = await desk.person()
    desk.tg.hang("sendMessage", ada.id)
    ref = await desk.tell(ada.id, "hello")

    async with desk.running(dataclasses.replace(OPTIONS, send_limit_s=2)) as notifier:
        await until(lambda: notifier.counts.unknown == 1)
        desk.clock.advance(REPEAT_AFTER_S)
        await desk.settled(ref)

    assert desk.sent_to(ada.id) == ["hello"]
    assert (await desk.row(ref)).sends == 2


PAGE = "<html><body>Please log in</body></html>"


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
async def test_whoever_answers_in_telegrams_place_uses_up_nothing_and_drops_nothing(
    desk: Desk, status: int, body: str
) -> None:
    people = [await desk.person(f"P{n}") for n in range(5)]
    refs = await desk.tell_all([(person.id, "hello") for person in people])
    desk.tg.intercept(body, status=status, times=1_000)

    async with desk.running() as notifier:
        # Each message gets one attempt, and after that only probes are sent.
        await until(lambda: notifier.counts.unknown == 5)
        for n in range(1, 9):
            desk.clock.advance(60.0)
            await until(lambda n=n: notifier.counts.unsent == n)  # type: ignore[misc]
        assert [desk.sent_to(person.id) for person in people] == [[]] * 5
        assert not any([await _unreachable(desk, person.id) for person in people])

        desk.tg.faults.heal()
        desk.clock.advance(60.0)
        await desk.settled(*refs)
    assert [desk.sent_to(person.id) for person in people] == [["hello"]] * 5
    assert {(await desk.row(ref)).failure for ref in refs} == {None}


@pytest.mark.parametrize("arrives", [False, True], ids=["swallowed", "done"])
async def test_while_telegram_says_nothing_to_anybody_no_message_is_repeated_or_given_up(
    desk: Desk, arrives: bool
) -> None:
    # Telegram never responds, and carries out either none of the requests or all of them.
    people = [await desk.person(f"P{n}") for n in range(5)]
    refs = await desk.tell_all([(person.id, "hello") for person in people])
    silence = desk.tg.lose_answer if arrives else desk.tg.drop_next
    silence("sendMessage", times=1_000)

    async with desk.running() as notifier:
        await until(lambda: notifier.counts.unknown == 5)
        for n in range(1, 9):
            desk.clock.advance(60.0)
            await until(lambda n=n: notifier.counts.unsent == n)  # type: ignore[misc]

        # The probes are invisible to players.
        assert [desk.sent_to(person.id) for person in people] == [["hello"] if arrives else []] * 5
        desk.tg.faults.heal()
        desk.clock.advance(60.0)
        await desk.settled(*refs)
    assert [desk.sent_to(person.id) for person in people] == [["hello"] * (1 + arrives)] * 5
    assert {(await desk.row(ref)).failure for ref in refs} == {None}


async def test_a_bot_that_starts_while_telegram_is_silent_uses_up_no_repeat(desk: Desk) -> None:
    # The previous process leaves a message in doubt.
    ada = await desk.person()
    ref = await desk.tell(ada.id, "hello")
    desk.tg.drop_next("sendMessage", times=1_000)
    async with desk.running() as before:
        await until(lambda: before.counts.unknown == 1)

    desk.clock.advance(60.0)
    async with desk.running() as notifier:
        await until(lambda: notifier.counts.unsent == 1)
        desk.tg.faults.heal()
        desk.clock.advance(60.0)
        await desk.settled(ref)

    assert desk.sent_to(ada.id) == ["hello"]


async def test_a_chat_whose_answers_are_lost_makes_no_other_wait(desk: Desk) -> None:
    ada, bo = await desk.person("Ada"), await desk.person("Bo")
    desk.tg.intercept(PAGE, "sendMessage", ada.id, times=1_000)
    await desk.tell(ada.id, "hello")

    async with desk.running() as notifier:
        for n in range(1, 5):
            await until(lambda n=n: notifier.counts.unknown == n)  # type: ignore[misc]

            # Bo's message is delivered without the clock advancing.
            prompt = await desk.tell(bo.id, "hello")
            notifier.wake([bo.id])
            await desk.settled(prompt)
            desk.clock.advance(60.0)


async def test_while_telegram_cannot_be_reached_nothing_counts_as_sent(desk: Desk) -> None:
    people = [await desk.person(f"P{n}") for n in range(5)]
    port = int(desk.tg.url.rsplit(":", 1)[1])
    await desk.tg.stop()
    refs = await desk.tell_all([(person.id, "hello") for person in people])

    with held(port):
        async with desk.running() as notifier:
            await until(lambda: notifier.counts.unsent == 5)

            await desk.tg.start(port=port)
            desk.clock.advance(1.0)

            await desk.settled(*refs)
            assert {(await desk.row(ref)).sends for ref in refs} == {1}
            assert notifier.counts.unknown == 0
    assert all(desk.sent_to(person.id) == ["hello"] for person in people)


async def test_in_an_outage_one_message_at_a_time_tries_whether_it_is_over(desk: Desk) -> None:
    people = [await desk.person(f"P{n}") for n in range(10)]
    await desk.tg.stop()
    await desk.tell_all([(person.id, "hello") for person in people])

    async with desk.running(dataclasses.replace(OPTIONS, parallel=4)) as notifier:
        # The first four sends run concurrently.
        await until(lambda: notifier.counts.unsent == 4)

        # After that, each retry is a single probe.
        for n in range(5, 8):
            desk.clock.advance(60.0)
            await until(lambda n=n: notifier.counts.unsent == n)  # type: ignore[misc]
    assert notifier.counts.unsent == 7


async def test_a_refused_token_stops_the_notifier_and_keeps_what_waits(desk: Desk) -> None:
    ada = await desk.person()
    stranger = make_bot(desk.tg, "424242:" + "Wrong" * 7)
    await stranger.request.initialize()
    ref = await desk.tell(ada.id, "hello")

    async with asyncio.timeout(60):
        with pytest.raises(TokenRefused) as caught:
            await dataclasses.replace(desk, bot=stranger).notifier().run()
    await stranger.request.shutdown()

    row = await desk.row(ref)
    assert (row.sends, row.sending_at, row.failure) == (0, None, None)
    assert "TELEGRAM_TOKEN" in str(caught.value)
    assert "Wrong" not in repr(caught.value)


async def test_a_database_that_does_not_answer_is_waited_out_before_anything_is_sent(desk: Desk) -> None:
    ada = await desk.person()
    ref = await desk.tell(ada.id, "hello")
    desk.store.down = True

    async with desk.running() as notifier:
        notifier.wake([ada.id])
        with capture_logs() as logs:
            desk.clock.advance(10.0)
            await asyncio.sleep(0.02)
            assert desk.tries(ada.id) == 0

            desk.store.down = False
            desk.clock.advance(60.0)

            await desk.settled(ref)
    assert desk.sent_to(ada.id) == ["hello"]
    assert "database" in [line["server"] for line in events(logs, "send.server_recovered")]


async def test_an_outcome_the_database_cannot_take_yet_is_kept_and_never_sent_again(desk: Desk) -> None:
    ada = await desk.person()
    ref = await desk.tell(ada.id, "hello")
    desk.tg.delay(0.1, "sendMessage")

    async with desk.running():
        await until(lambda: desk.waiting_in_flight(ada.id))
        desk.store.down = True
        await ada.heard("hello")

        for _ in range(3):
            desk.clock.advance(60.0)
            await asyncio.sleep(0.02)
        desk.store.down = False
        await until(lambda: _beat(desk))

        await desk.settled(ref)
    assert desk.sent_to(ada.id) == ["hello"]
    assert (await desk.row(ref)).message_id is not None


async def _beat(desk: Desk) -> bool:
    """Advance the clock, and return whether no message is in flight."""
    desk.clock.advance(60.0)
    return not any([await desk.waiting_in_flight(person.id) for person in desk.tg.people.values()])


async def test_no_log_line_carries_what_is_told_or_the_token(desk: Desk) -> None:
    ada, bo, cy = [await desk.person(name) for name in ("Ada", "Bo", "Cy")]
    desk.tg.fail_next("sendMessage", ada.id, 400, description="Bad Request: message is too long")
    desk.tg.lose_answer("sendMessage", bo.id)
    await cy.block()
    with capture_logs() as logs:
        refs = [await desk.tell(person.id, "the secret is out") for person in (ada, bo, cy)]
        odd = await desk.write(ada.id, "riddle", {"text": "the secret is out"})
        async with desk.running() as notifier:
            await until(lambda: notifier.counts.unknown == 1)
            desk.clock.advance(REPEAT_AFTER_S)
            await desk.settled(*refs)

    # then
    assert await desk.is_skipped(odd)
    assert len(logs) >= 4
    assert not any("secret" in repr(line) or desk.tg.token in repr(line) for line in logs)


async def test_a_fault_of_its_own_in_one_chat_ends_nobody_elses_telling(
    desk: Desk, monkeypatch: pytest.MonkeyPatch
) -> None:
    ada, bo = await desk.person("Ada"), await desk.person("Bo")
    await ada.block()
    broken = True
    really = players.unreachable

    def unreachable(*args: object) -> None:
        if broken:
            raise RuntimeError("a bug")
        really(*args)  # type: ignore[arg-type]

    monkeypatch.setattr(players, "unreachable", unreachable)
    first = await desk.tell(ada.id, "hello Ada")

    async with desk.running(NotifierOptions(budgets=OPTIONS.budgets, parallel=1)) as notifier:
        await until(lambda: desk.tries(ada.id) == 1)

        prompt = await desk.tell(bo.id, "hello Bo")
        notifier.wake([bo.id])
        await desk.settled(prompt)

        broken = False
        desk.clock.advance(60.0)
        await desk.settled(first)


async def test_a_notice_that_somebody_keeps_locked_delays_its_own_chat_only(
    desk: Desk, monkeypatch: pytest.MonkeyPatch
) -> None:
    if desk.store.kind == "SQLite":
        return  # SQLite has one lock for the whole database
    ada, bo = await desk.person("Ada"), await desk.person("Bo")
    refs = await desk.tell_all([(ada.id, "hello Ada"), (bo.id, "hello Bo")])
    await desk.store.aclose()
    monkeypatch.setattr(postgres, "LOCK_S", 0.2)  # applies to new connections
    kept, released = asyncio.Event(), asyncio.Event()

    def keep(tx: Connection) -> None:
        tx.execute(select(schema.notices).where(schema.notices.c.id == refs[0].id).with_for_update())
        kept.set()
        while not released.is_set():
            tx.execute(select(1))
            await_(asyncio.sleep(0.1))

    keeping = asyncio.create_task(desk.looking.transact(keep))
    await kept.wait()

    async with desk.running() as notifier:
        notifier.wake([ada.id, bo.id])
        await desk.settled(refs[1])

        assert desk.sent_to(ada.id) == []
        released.set()
        await keeping
        desk.clock.advance(60.0)
        await desk.settled(refs[0])


async def test_a_row_that_nobody_can_read_costs_the_chats_of_its_batch_nothing(desk: Desk) -> None:
    """Chats share a transaction, which one of them keeps failing."""
    people = [await desk.person(f"P{n}") for n in range(5)]
    refs = await desk.tell_all([(person.id, "hello") for person in people])
    broken = update(schema.notices).where(schema.notices.c.id == refs[2].id).values(data="{")
    await desk.store.transact(lambda tx: tx.execute(broken))

    # The clock does not advance, so a chat that failed once would never be retried.
    with capture_logs() as logs:
        async with desk.running():
            await desk.settled(*refs[:2], *refs[3:])

    assert [desk.sent_to(person.id) for person in people] == [["hello"]] * 2 + [[]] + [["hello"]] * 2
    assert {entry.get("chat") for entry in logs if entry["log_level"] == "error"} == {people[2].id}


async def test_an_outcome_that_cannot_be_written_down_repeats_no_message_of_others(
    desk: Desk, monkeypatch: pytest.MonkeyPatch
) -> None:
    people = [await desk.person(f"P{n}") for n in range(5)]
    refs = await desk.tell_all([(person.id, "hello") for person in people])
    really = outbox.settle

    def settle_others(tx, settled, now, tz):  # type: ignore[no-untyped-def]
        if any(message.chat_id == people[2].id for message, _ in settled):
            raise ValueError("this one cannot be written down")
        really(tx, settled, now, tz)

    monkeypatch.setattr("codemojex.outbound.claims.settle", settle_others)

    with capture_logs() as logs:
        async with desk.running():
            await desk.settled(*refs[:2], *refs[3:])
            # Wait until the chat's backoff is set. If the clock advanced first, the backoff would never end.
            await until(lambda: any(entry["log_level"] == "error" for entry in logs))
            monkeypatch.undo()
            desk.clock.advance(OPTIONS.abandoned_s)
            await desk.settled(refs[2])

    assert [len(desk.sent_to(person.id)) for person in people] == [1, 1, 2, 1, 1]
