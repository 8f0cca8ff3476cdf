"""A notice from another release is never dropped, and never blocks its chat."""

from dataclasses import replace
from itertools import pairwise

import pytest
from sqlalchemy import update

import emq
from codemojex.cli.doctor.roles import process_notes
from codemojex.outbound import next_message
from codemojex.play.outbox import cards, outbox, unreadable
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.play.outbox.outbox import MAX_PENDING_BULK
from codemojex.play.outbox.priority import Priority
from codemojex.store import heartbeats, schema
from codemojex.store.heartbeats import release_number
from codemojex.texts import Texts
from codemojex.upkeep.sweeper import Sweeper, SweepIntervals
from tests.monitoring.makers import heartbeat
from tests.outbound.harness import CARD
from tests.outbound.matches import shown_match, solo_match
from tests.scoring.parts import NoOpReconciler, UnreachableLanes

pytestmark = pytest.mark.slow

RELEASE = release_number(emq.__version__)


async def change(harness, ref, **values):
    query = update(schema.notices).where(schema.notices.c.id == ref.id).values(**values)
    await harness.store.transact(lambda tx: tx.execute(query))


async def start_sender(harness, version, **more):
    """Record the heartbeat of a notifier of some version."""
    report = replace(heartbeat("notifier", pid=release_number(version), **more), version=version)
    await harness.store.transact(lambda tx: heartbeats.record(tx, [report]))


def sweeper(harness):
    return Sweeper(
        harness.observer,
        UnreachableLanes(),
        lambda refs: None,
        SweepIntervals(tz="UTC"),
        NoOpReconciler(),
        harness.clock.now,
    )


async def test_notices_that_cannot_be_rendered_stay_pending_and_later_ones_are_sent(harness):
    ada = await harness.person()
    skipped = [
        await harness.write(ada.id, "new_kind", {"answer": 42}),
        await harness.write(ada.id, "hint", {"symbol": "🍎", "left": 1, "mode": "new_mode"}),
        await harness.write(ada.id, "result", {"mode": "classic"}),
        await harness.write(ada.id, "picture", {"text": "Cracked"}),
        await harness.write(ada.id, "document", {"name": "a.json", "packed": "not base64"}),
        await harness.write(ada.id, "card", {}),
    ]
    good = await harness.write_text(ada.id, "hello")

    async with harness.running():
        await harness.wait_settled(good)

    assert harness.sent_to(ada.id) == ["hello"]
    assert [await harness.is_skipped(ref) for ref in skipped] == [True] * len(skipped)
    assert (await harness.row(skipped[0])).data == '{"answer": 42}'
    # The skipped notices do not count as pending, so the notifier does not keep returning to them.
    assert await harness.outbox().pending_chats(10, None) == {}


async def test_a_long_backlog_of_unknown_notices_blocks_neither_replies_nor_broadcasts(harness):
    ada = await harness.person()
    drafts = [NewNotice(ada.id, "new_kind", {}, priority=Priority.BULK)] * (MAX_PENDING_BULK + 1)
    await harness.store.transact(lambda tx: outbox.write_many(tx, emq.mint, harness.clock.now(), drafts))
    good = await harness.write_text(ada.id, "hello")

    async with harness.running():
        await harness.wait_settled(good)

    assert await harness.store.read(unreadable.count_pending) == len(drafts)
    assert await harness.store.read(outbox.bulk_capacity) == MAX_PENDING_BULK


async def test_unknown_fields_and_priorities_are_ignored(harness):
    pytest.importorskip("PIL")
    ada = await harness.person()
    picture = await harness.write(ada.id, "picture", {"text": "Cracked", "card": CARD | {"new": 1}, "new": 1})
    text = await harness.write(ada.id, "text", {"text": "hello", "new": [1]})
    await change(harness, picture, priority=7)
    await change(harness, text, priority=7)

    async with harness.running():
        await harness.wait_settled(picture, text)

    assert [(each.text, each.file_id is not None) for each in ada.messages] == [
        ("Cracked", True),
        ("hello", False),
    ]


async def test_card_repost_request_with_an_unknown_field_still_reposts(harness):
    ada = await harness.person()
    solo, (_, group) = await solo_match(harness, ada), await shown_match(harness, [ada])
    first = await solo.refresh()
    async with harness.running():
        await harness.wait_settled(first)
    before = [(await match.card()).message_id for match in (solo, group)]
    refs = [await solo.repost(), await group.repost()]
    for ref in refs:
        await change(harness, ref, data=outbox.dump_data(cards.REPOST | {"new": 1}))

    async with harness.running():
        await harness.wait_settled(*refs)

    after = [(await match.card()).message_id for match in (solo, group)]
    assert [new > old for old, new in zip(before, after, strict=True)] == [True, True]


async def test_a_skipped_card_is_tried_again_when_it_changes(harness, monkeypatch):
    match = await solo_match(harness, await harness.person())
    ref = await match.refresh()
    with monkeypatch.context() as patch:
        patch.setattr(Texts, "card", lambda *_, **__: {}["a missing message"])
        assert (await harness.outbox().claim(ref.chat_id)).message is None
    assert await harness.is_skipped(ref)

    await match.refresh()

    assert (await harness.outbox().claim(ref.chat_id)).message.ids == (ref.id,)


@pytest.mark.parametrize(
    ("senders", "kind"),
    [([emq.__version__], "put_out"), (["0.3.0", emq.__version__], "text"), ([], "text")],
    ids=["no older sender", "an older sender", "no sender"],
)
async def test_newer_release_restores_notices_that_an_older_one_skipped(harness, monkeypatch, senders, kind):
    ada = await harness.person()
    ref, twin = [await harness.write(ada.id, "put_out", {}) for _ in range(2)]
    with monkeypatch.context() as older:
        older.setattr(next_message, "_RELEASE", RELEASE - 1)
        older.setattr(Texts, "removed_from_room", lambda _: {}["an unknown kind"])
        await harness.outbox().claim(ada.id)
    assert await harness.is_skipped(ref)
    await change(harness, twin, unreadable_by=0)
    for version in senders:
        await start_sender(harness, version)

    await sweeper(harness).once()
    async with harness.running():
        await harness.wait_settled(ref, twin)

    assert (await harness.row(ref)).kind == kind
    restored, original = [each.params for each in harness.tg.requests if each.method == "sendMessage"]
    assert restored == original
    assert "reply_markup" in restored


async def test_a_skipped_card_waits_until_the_older_sender_has_stopped(harness):
    ref = await (await solo_match(harness, await harness.person())).refresh()
    await change(harness, ref, unreadable_by=RELEASE - 1)
    await start_sender(harness, emq.__version__)
    await start_sender(harness, "0.3.0")

    await sweeper(harness).once()
    assert await harness.is_skipped(ref)

    await start_sender(harness, "0.3.0", state="stopped")
    await sweeper(harness).once()
    assert (await harness.outbox().claim(ref.chat_id)).message.ids == (ref.id,)


async def test_a_notice_that_no_running_release_can_render_is_left_for_a_later_one(harness):
    ref = await harness.write((await harness.person()).id, "new_kind", {})
    await change(harness, ref, unreadable_by=RELEASE - 1)

    await sweeper(harness).once()

    assert await harness.is_skipped(ref)
    assert not await harness.store.read(lambda tx: unreadable.any_skipped_before(tx, RELEASE))
    assert await harness.store.read(lambda tx: unreadable.any_skipped_before(tx, RELEASE + 1))


async def test_last_upgraded_process_restores_its_notices_on_shutdown(harness):
    await start_sender(harness, "0.3.0")
    ref = await harness.write((await harness.person()).id, "put_out", {})
    await change(harness, ref, unreadable_by=RELEASE - 1)
    stopping = sweeper(harness)
    stopping.stop()

    await stopping.run()

    row = await harness.row(ref)
    assert (row.kind, row.unreadable_by) == ("text", 0)


async def test_doctor_notes_mixed_versions_and_skipped_notices(harness):
    async def notes():
        findings = await harness.store.read(process_notes)
        return {
            each.what: (each.level, each.seen) for each in findings if each.what in ("versions", "messages")
        }

    await start_sender(harness, emq.__version__)
    assert await notes() == {}

    await start_sender(harness, "0.3.0")
    await change(harness, await harness.write_text(1, "hello"), unreadable_by=RELEASE)

    found = await notes()
    assert {what: level for what, (level, _) in found.items()} == {"versions": "note", "messages": "note"}
    assert f"0.3.0 (1 notifier) and {emq.__version__} (1 notifier)" in found["versions"][1]


def test_release_numbers_follow_the_order_of_versions():
    versions = ["unknown", "0.2.0", "0.2.10", "0.3", "0.3.1rc2", "0.10.0", "1.0.0"]

    assert all(release_number(older) < release_number(newer) for older, newer in pairwise(versions))
