"""A send that did not start costs no attempt, and an outcome that is written twice disturbs no other process."""

from __future__ import annotations

import asyncio
import errno
from collections.abc import Callable
from dataclasses import replace
from typing import Any

import pytest
from sqlalchemy import Connection, text
from sqlalchemy.util import await_
from structlog.testing import capture_logs

import emq
from codemojex.outbound import pictures
from codemojex.outbound.limits.throttle import Throttle
from codemojex.outbound.messages import CatchUp, Outgoing, Sent, Unknown, Unsent
from codemojex.outbound.send import deliver
from codemojex.store.engine import StoreDown, open_store
from codemojex.texts import Texts
from codemojex.texts.markup import Html
from tests.outbound.harness import CARD, NOON, OPTIONS, Harness, run_notifiers
from tests.outbound.matches import shown_match, solo_match
from tests.support.commits import FAILS, LOSES_REPLY, SUCCEEDS, FaultyCommits, out_of_files
from tests.support.log_events import events
from tests.support.proxy import FaultProxy
from tests.support.waiting import until

pytestmark = pytest.mark.slow

FLOOD_WAIT = Unsent(1.0, unreachable=False, reason="flood wait")
NO_GRACE = replace(OPTIONS, grace_s=0.0)


@pytest.fixture
def on_postgres(harness: Harness) -> None:
    if harness.store.kind == "SQLite":
        pytest.skip("SQLite has no connection to lose")


async def test_reply_arrives_once_after_the_process_ran_out_of_file_descriptors(harness: Harness) -> None:
    ada = await harness.person()
    ref = await harness.write_text(ada.id, "hello")
    notifier = harness.notifier()
    await harness.outbox().claim(0)  # loads the catalog
    await disconnect(harness)

    def has_tried_three_times() -> bool:
        harness.clock.advance(0.0 if notifier.in_flight() else 60.0)
        return notifier.counts.unsent >= 3 or not notifier.waiting()

    notifier.wake([ada.id])
    async with run_notifiers(notifier):
        with out_of_files():
            await until(has_tried_three_times)
        await until(lambda: is_sent(harness, notifier.in_flight(), ada.id))

    assert harness.sent_to(ada.id) == ["hello"]
    assert (await harness.row(ref)).sends == 1


async def disconnect(harness: Harness) -> None:
    """Close the bot's idle connections, so that its next request needs a new one."""
    await harness.bot.request.shutdown()
    await harness.bot.request.initialize()


async def is_sent(harness: Harness, in_flight: int, chat_id: int) -> bool:
    harness.clock.advance(0.0 if in_flight else 60.0)
    return not await harness.waiting(chat_id)


async def test_connection_failure_for_lack_of_file_descriptors_counts_as_unsent(harness: Harness) -> None:
    await disconnect(harness)

    with out_of_files():
        outcome = await deliver(harness.bot, Outgoing(1, 0, (), 1, NOON, Html("hello")), 60.0)

    assert isinstance(outcome, Unsent)
    assert outcome.unreachable


async def test_a_picture_that_cannot_be_drawn_is_sent_as_text(
    harness: Harness, monkeypatch: pytest.MonkeyPatch
) -> None:
    def fail(_: object) -> bytes:
        raise OSError(errno.EMFILE, "Too many open files")

    pytest.importorskip("PIL")
    monkeypatch.setattr(pictures, "draw", fail)
    ada = await harness.person()
    await harness.write(ada.id, "picture", {"text": "Cracked", "card": CARD})

    with capture_logs() as logs:
        async with harness.running() as notifier:
            await until(lambda: is_sent(harness, notifier.in_flight(), ada.id))

    assert harness.sent_to(ada.id) == ["Cracked"]
    assert len(events(logs, "picture.draw_failed")) == 1


async def test_notice_is_kept_if_rendering_runs_out_of_file_descriptors(
    harness: Harness, monkeypatch: pytest.MonkeyPatch
) -> None:
    def load_locale_data(*_: object) -> None:
        raise OSError(errno.EMFILE, "Too many open files")

    ada = await harness.person()
    ref = await harness.write_text(ada.id, "hello")
    monkeypatch.setattr(Texts, "notice", load_locale_data)

    with pytest.raises(StoreDown):
        await harness.outbox().claim(ada.id)

    assert [(notice.id, notice.sends) for notice in await harness.waiting(ada.id)] == [(ref.id, 0)]


@pytest.mark.usefixtures("on_postgres")
async def test_reply_arrives_once_when_commit_acknowledgements_are_lost(
    harness: Harness, database_url: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    ada = await harness.person()
    ref = await harness.write_text(ada.id, "hello")
    losses = [True, False, True, False, False, True]  # two claims, and then the outcome of the third
    committing: list[int] = []

    async with FaultProxy(database_url, resp=False) as proxy:
        store = open_store(proxy.url)
        transact = store.transact

        def then_mute(work: Callable[[Connection], Any], tx: Connection) -> Any:
            result = work(tx)
            if losses and losses.pop(0):
                committing.append(tx.scalar(text("SELECT txid_current()")))
                proxy.mute()
            return result

        def has_committed(tx: Connection) -> bool:
            return bool(tx.scalar(text("SELECT txid_status(:id) = 'committed'"), {"id": committing[0]}))

        async def is_done() -> bool:
            if committing and await harness.observer.read(has_committed):
                committing.clear()
                proxy.heal()
            is_sending = notifier.in_flight() and not ada.inbox
            harness.clock.advance(0.0 if is_sending else 60.0)
            return not notifier.waiting()

        monkeypatch.setattr(store, "transact", lambda work: transact(lambda tx: then_mute(work, tx)))
        notifier = harness.notifier(store=store)
        notifier.wake([ada.id])
        async with run_notifiers(notifier):
            await until(is_done)
        await store.aclose()

    assert harness.sent_to(ada.id) == ["hello"]
    assert ((await harness.row(ref)).sends, losses) == (1, [])


@pytest.mark.usefixtures("on_postgres")
async def test_a_claim_is_released_even_if_its_commit_is_still_in_progress(harness: Harness) -> None:
    ada = await harness.person()
    await harness.write_text(ada.id, "hello")
    outbox, claimed, commit = harness.outbox(), asyncio.Event(), asyncio.Event()
    server_side: list[asyncio.Task[None]] = []

    def commit_slowly(work: Callable[[Connection], Any], tx: Connection) -> None:
        tx.execute(text("SET LOCAL idle_in_transaction_session_timeout = 0"))
        work(tx)
        claimed.set()
        await_(commit.wait())

    async def disconnect_during_commit(work: Callable[[Connection], Any]) -> None:
        server_side.append(asyncio.create_task(harness.observer.transact(lambda tx: commit_slowly(work, tx))))
        await claimed.wait()
        raise StoreDown("no reply to COMMIT")

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(harness.store, "transact", disconnect_during_commit)
        with pytest.raises(StoreDown):
            await outbox.claim(ada.id)
    retry = asyncio.create_task(outbox.claim(ada.id))
    await until(lambda: retry.done() or harness.observer.read(is_blocked))
    commit.set()
    await asyncio.gather(*server_side)

    message = (await retry).message
    assert message is not None
    assert message.attempt == 1


def is_blocked(tx: Connection) -> bool:
    waits = "SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'"
    return tx.execute(text(waits)).first() is not None


async def pending_notice(harness: Harness) -> int:
    ada = await harness.person()
    await harness.write_text(ada.id, "hello")
    return ada.id


async def pending_card(harness: Harness) -> int:
    match = await solo_match(harness, await harness.person())
    await match.refresh()
    return match.chat_id


@pytest.mark.parametrize("pending", [pending_notice, pending_card])
async def test_recovering_from_a_failed_claim_does_not_release_a_claim_held_by_another_process(
    harness: Harness, pending
) -> None:
    chat_id, mine, theirs = await pending(harness), harness.outbox(), harness.outbox()
    with FaultyCommits(harness.store, FAILS), pytest.raises(StoreDown):
        await mine.claim(chat_id)
    harness.clock.advance(0.001)
    assert (await theirs.claim(chat_id)).message is not None

    assert (await mine.claim(chat_id)).message is None


@pytest.mark.parametrize("pending", [pending_notice, pending_card])
@pytest.mark.parametrize("outcome", [FLOOD_WAIT, Unknown(silent=False, reason="a captive portal")])
async def test_recording_an_outcome_again_does_not_release_a_claim_held_by_another_process(
    harness: Harness, pending, outcome
) -> None:
    chat_id, mine, theirs = await pending(harness), harness.outbox(), harness.outbox()
    await mine.claim(chat_id)  # abandoned, so that both outcomes give the next attempt back
    harness.clock.advance(OPTIONS.claim_timeout_s)
    message = (await mine.claim(chat_id)).message
    assert message is not None
    await mine.settle(message, outcome)
    harness.clock.advance(0.001)
    assert (await theirs.claim(chat_id)).message is not None

    await mine.settle(message, outcome)

    assert await harness.has_claim(chat_id)


async def test_recording_an_outcome_again_does_not_point_a_card_back_at_its_old_message(
    harness: Harness,
) -> None:
    match, mine, theirs = (
        await solo_match(harness, await harness.person()),
        harness.outbox(),
        harness.outbox(),
    )
    await match.refresh()
    old = (await mine.claim(match.chat_id)).message
    assert old is not None
    await mine.settle(old, Sent(11))
    await match.repost()
    new = (await theirs.claim(match.chat_id)).message
    assert new is not None
    await theirs.settle(new, Sent(12))

    await mine.settle(old, Sent(11))

    assert (await match.card()).message_id == 12


async def test_repeating_a_request_to_move_a_board_does_not_move_it_twice(harness: Harness) -> None:
    group, match = await shown_match(harness, [await harness.person()])
    outbox, move, notice_id = harness.outbox(), CatchUp(match.card_id, 0.0, move_to=0), emq.mint("JOB")
    await outbox.catch_up(move, notice_id)
    assert (await outbox.claim(group.id)).message is not None

    await outbox.catch_up(move, notice_id)

    assert [(notice.id, notice.sends) for notice in await harness.waiting(group.id)] == [(notice_id, 1)]


async def test_a_reread_during_a_database_outage_waits_for_the_backoff(
    harness: Harness, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The intake asks for a reread after every uncertain commit."""
    timeouts_s: list[float] = []
    wait = harness.clock.wait
    monkeypatch.setattr(harness.clock, "wait", lambda event, s: timeouts_s.append(s) or wait(event, s))
    harness.store.down = True

    async with harness.running() as notifier:
        await until(lambda: len(timeouts_s) == 1)
        notifier.reread()
        await until(lambda: len(timeouts_s) > 1)

    assert timeouts_s == [0.5, 0.5]


async def test_stopping_releases_a_claim_whose_commit_was_uncertain(harness: Harness) -> None:
    chat_id = await pending_notice(harness)

    with FaultyCommits(harness.store, LOSES_REPLY) as commits:
        async with harness.running():
            await until(lambda: commits.failing)

    assert [(notice.sends, notice.sending_at) for notice in await harness.waiting(chat_id)] == [(0, None)]


async def test_stopping_releases_a_claim_whose_request_has_not_started(
    harness: Harness, monkeypatch: pytest.MonkeyPatch
) -> None:
    chat_id, is_waiting = await pending_notice(harness), asyncio.Event()

    async def wait_forever(*_: object) -> None:
        is_waiting.set()
        await asyncio.Future()

    monkeypatch.setattr(Throttle, "wait_for_permit", wait_forever)
    async with harness.running(NO_GRACE):
        await is_waiting.wait()

    assert [(notice.sends, notice.sending_at) for notice in await harness.waiting(chat_id)] == [(0, None)]


async def test_stopping_records_an_outcome_whose_commit_failed(harness: Harness) -> None:
    chat_id = await pending_notice(harness)

    with FaultyCommits(harness.store, SUCCEEDS + FAILS) as commits:
        async with harness.running(NO_GRACE):
            await until(lambda: commits.failing)

    assert (harness.sent_to(chat_id), await harness.waiting(chat_id)) == (["hello"], [])
