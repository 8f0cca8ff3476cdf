"""A batch is one transaction: its statement counts, its handling of failures, and its effects after the commit."""

from __future__ import annotations

from collections import Counter
from contextlib import contextmanager

import pytest
from sqlalchemy import text
from sqlalchemy.exc import DBAPIError
from sqlalchemy.util import await_
from structlog.testing import capture_logs

from codemojex.bot.batch import Batch
from codemojex.play.admission import batches, updates
from codemojex.play.admission.senders import senders
from codemojex.play.rooms.games import Limits
from codemojex.store import schema
from codemojex.store.engine import StoreDown, TryAgain
from codemojex.store.locks import lock_player
from tests.bot.desk import ADA, BO, CY, FRUIT, MISS, NEAR, SECRET, chat_of, person
from tests.play.makers import WRONG, rows
from tests.statements import sent_by


@contextmanager
def count_statements(store):
    """Count the SQL statements sent in the block, keyed by their first three words."""
    counts: Counter[str] = Counter()
    with sent_by(store) as sent:
        yield counts
    counts.update(" ".join(statement.split()[:3]) for statement, _ in sent)


async def _guess_batch_statements(desk, people) -> int:
    """Start a game for each player, and return the statement count of a batch with one plain guess from each."""
    for user_id in people:
        await desk.private(user_id, "/new")
    batch = [desk.message(user_id, NEAR) for user_id in people]
    with count_statements(desk.store) as counts:
        await desk.take(*batch)
    assert await desk.outcomes(batch) == ["handled"] * len(batch)
    return counts.total()


async def test_statement_count_does_not_grow_with_the_number_of_plain_guesses(desk):
    few = await _guess_batch_statements(desk, range(ADA, ADA + 2))
    many = await _guess_batch_statements(desk, range(ADA + 10, ADA + 32))

    # Two duplicate checks, savepoint, players, rooms, games, facts, guesses, rate limits, update records, release.
    assert many == few <= 12


async def _batch_statements(desk, *batch) -> int:
    """Process a batch and return its statement count."""
    with count_statements(desk.store) as counts:
        await desk.take(*batch)
    return counts.total()


async def test_rate_limited_chatter_between_guesses_adds_no_statements(desk):
    # Bo is already over the rate limit and has been warned.
    people = range(ADA + 10, ADA + 30)
    desk.acts_per_second = 1.0
    desk.restart()
    for user_id in people:
        await desk.private(user_id, "/new")
    await desk.private(BO, *["hello"] * 14)

    guesses = await _batch_statements(desk, *(desk.message(user_id, NEAR) for user_id in people))
    mixed = [desk.message(user_id, message_text) for user_id in people for message_text in (MISS, "hello")]
    for raw in mixed[1::2]:
        raw["message"] |= {"from": person(BO), "chat": chat_of(BO)}
    with_chatter = await _batch_statements(desk, *mixed)

    assert await desk.guesses() == [NEAR, MISS] * len(people)
    assert with_chatter == guesses


@pytest.mark.parametrize("message_text", ["hello", "/top", NEAR, "🍎"])
async def test_statement_count_does_not_grow_with_a_flood_after_the_warning(desk, message_text):
    # The pin keeps Ada's guesses off the batched path.
    desk.limits, desk.acts_per_second = Limits(), 1.0
    desk.restart()
    await desk.private(ADA, "/new", "/pin 1 🍌")
    await desk.private(ADA, *[message_text] * 40)
    notice_count = len(await desk.notices(ADA))

    one, many = [
        await _batch_statements(desk, *(desk.message(ADA, message_text) for _ in range(n))) for n in (1, 60)
    ]

    # Two duplicate checks and the update records, plus BEGIN on SQLite.
    assert one == many <= 4
    assert len(await desk.notices(ADA)) == notice_count
    assert "Wait a moment" in "".join(await desk.replies(ADA))


async def test_command_defers_only_the_later_guesses_of_its_own_player_and_chat(desk, monkeypatch):
    together = []

    def spy(admission, snapshot, readings):
        together.append([message.person.id for message, _ in readings])
        return batches.submit_plain(admission, snapshot, readings)

    monkeypatch.setattr("codemojex.bot.batch.submit_plain", spy)
    await desk.take(
        *(desk.message(user_id, "/new") for user_id in (ADA, BO, CY)), desk.message(ADA, "/new", FRUIT)
    )

    # Between the guesses, Ada's first game ends, a stranger says hello, and another sends /board in the group.
    batch = [
        desk.message(ADA, NEAR),
        desk.message(BO, NEAR),
        desk.message(BO, MISS, FRUIT),
        desk.message(ADA, "/giveup yes"),
        desk.message(BO + 7, "hello"),
        desk.message(ADA, "/new"),
        desk.message(CY, NEAR),
        desk.message(CY + 7, "/board", FRUIT),
        desk.message(ADA, MISS),
        desk.message(CY, MISS, FRUIT),
        desk.message(BO, MISS),
    ]
    await desk.take(*batch)

    assert together == [[ADA, BO, BO, CY, BO], [ADA, CY]]
    assert await desk.outcomes(batch) == ["handled"] * len(batch)
    first, *_, second = await desk.games()
    made = {(row.game_id, row.symbols) for row in await rows(desk.store, schema.guesses, player_id=ADA)}
    assert made == {(first.id, NEAR), (second.id, MISS)}


async def test_admitting_a_guess_does_not_disable_synchronous_commit(desk):
    await desk.private(ADA, "/new")

    with count_statements(desk.store) as counts:
        await desk.private(ADA, NEAR)

    assert len(await desk.guesses()) == 1
    assert not [statement for statement in counts if "synchronous_commit" in statement]


async def test_batch_of_group_guesses_inserts_the_player_once_and_no_room(desk):
    await desk.group(ADA, "/new")

    with count_statements(desk.store) as counts:
        await desk.group(BO, *WRONG[:10])

    assert len(await desk.guesses()) == 10
    assert [counts[f"INSERT INTO {table}"] for table in ("rooms", "players")] == [0, 1]


async def test_senders_are_loaded_once_per_batch(desk, monkeypatch):
    # Disable the batched path, so that every guess goes to a handler.
    monkeypatch.setattr("codemojex.bot.batch.read_plain", lambda _: None)
    asked = []

    def spy(tx, ids):
        asked.append(sorted(ids))
        return senders(tx, ids)

    monkeypatch.setattr("codemojex.play.context.context.senders", spy)
    await desk.private(ADA, "/new")
    await desk.private(BO, "/new")
    asked.clear()

    await desk.take(*(desk.message(user_id, NEAR) for user_id in (ADA, BO) * 5))

    assert asked == [[ADA, BO]]


async def test_guesses_see_the_effects_of_earlier_commands_in_the_same_batch(desk):
    await desk.private(
        ADA, "/new", NEAR, "/giveup yes", SECRET, "/new", "/pin 1 🍌", "🍎🍇🍓🍒🍍", "/unpin", SECRET
    )

    first, second = await desk.games()
    assert [(row.game_id, row.symbols) for row in await rows(desk.store, schema.guesses)] == [
        (first.id, NEAR),
        (second.id, NEAR),
        (second.id, SECRET),
    ]


async def test_quarantined_guess_can_be_sent_again(desk, monkeypatch):
    # Ada's guess fails on both the batched path and the handler path.
    monkeypatch.setattr("codemojex.play.admission.batches.check_guess", lambda *_: 1 / 0)
    monkeypatch.setattr("codemojex.play.actions.guesses.read_guess", lambda *_: 1 / 0)
    poison = desk.message(ADA, SECRET)
    await desk.private(ADA, "/new")
    await desk.take(poison)
    monkeypatch.undo()

    await desk.private(ADA, SECRET)

    assert await desk.outcomes([poison]) == ["poison"]
    assert await desk.guesses() == [SECRET]


async def test_player_insert_rolled_back_by_a_quarantine_is_repeated_by_the_next_update(desk, monkeypatch):
    # Disable the batched path, so that every guess goes to a handler.
    monkeypatch.setattr("codemojex.bot.batch.read_plain", lambda _: None)
    await desk.group(BO, "/new")
    calls = iter([True, False])

    def fails_once(*_):
        if next(calls):
            raise RuntimeError("a bug")
        return (None,) * 6

    monkeypatch.setattr("codemojex.play.context.Context.pinned", fails_once)

    # Ada's first message fails after her player row is inserted.
    await desk.group(ADA, SECRET, SECRET)

    assert await desk.guesses() == [SECRET]


async def test_batch_retried_after_a_conflict_has_each_effect_once(desk, monkeypatch):
    # The first attempt to record the updates conflicts with another transaction.
    record, conflicts = updates.record_all, []

    def conflict_once(tx, marks, now):
        if not conflicts:
            conflicts.append(marks)
            raise TryAgain("met")
        record(tx, marks, now)

    await desk.private(ADA, "/new")
    game = await desk.game(ADA)
    monkeypatch.setattr(updates, "record_all", conflict_once)

    await desk.take(desk.message(ADA, NEAR), desk.callback(ADA, f"g:{game.id}:1:0"))

    assert conflicts
    assert await desk.guesses() == [NEAR]
    assert len(desk.queued) == len(desk.answers) == 1


async def test_nothing_is_answered_or_queued_before_the_commit(desk, monkeypatch):
    await desk.private(ADA, "/new")
    notice_count = len(desk.announced)

    async def down(*_, **__):
        raise StoreDown("away")

    monkeypatch.setattr(desk.store, "transact", down)

    with pytest.raises(StoreDown):
        await desk.take(desk.message(ADA, NEAR), desk.callback(ADA, "g:1:1:0"))

    assert (desk.queued, desk.answers, len(desk.announced)) == ([], [], notice_count)


async def test_update_that_terminates_the_connection_is_quarantined_alone(desk, monkeypatch):
    # PostgreSQL terminates any transaction that contains Ada's command, as it would one that takes too long.
    if desk.store.kind == "SQLite":
        pytest.skip("SQLite has no server that could terminate a transaction")
    people = range(ADA + 10, ADA + 16)
    for user_id in people:
        await desk.private(user_id, "/new")
    heavy = desk.message(ADA, "/privacy export")

    def terminate_connection(batch, case):
        if case.raw is heavy:
            batch.tx.execute(text("SELECT pg_terminate_backend(pg_backend_pid())"))
        alone(batch, case)

    alone = Batch._handle_alone
    monkeypatch.setattr(Batch, "_handle_alone", terminate_connection)
    batch = [*(desk.message(user_id, NEAR) for user_id in people), heavy, desk.message(BO, "/ping")]

    with capture_logs() as logs:
        assert await desk.intake.handle(batch) == batch[-1]["update_id"] + 1

    assert await desk.outcomes(batch) == ["handled"] * 6 + ["poison", "handled"]
    assert await desk.guesses() == [NEAR] * 6
    assert len(desk.queued) == 6
    [quarantined] = await rows(desk.store, schema.poison)
    assert quarantined.update_id == heavy["update_id"]
    assert "export" not in str(logs)


async def test_database_outage_quarantines_no_update(desk, monkeypatch):
    await desk.private(ADA, "/new")
    guess = desk.message(ADA, NEAR)

    def down(*_):
        cut = DBAPIError("SELECT", {}, Exception("closed"), connection_invalidated=True)
        raise StoreDown("away") from cut

    with monkeypatch.context() as patch:
        patch.setattr("codemojex.bot.batch.Batch.run", down)
        patch.setattr("codemojex.bot.intake.prove_writable", down)
        with pytest.raises(StoreDown):
            await desk.take(guess)

    # The update was not recorded, so it counts when Telegram resends it.
    assert await desk.outcomes([guess]) == ["nothing"]
    await desk.take(guess)
    assert await desk.guesses() == [NEAR]


async def test_updates_of_a_locked_player_are_held_without_blocking_others(desk, monkeypatch):
    # `meanwhile` processes updates while another transaction locks Ada's row.
    if desk.store.kind == "SQLite":
        pytest.skip("SQLite has no row locks")
    for user_id in (ADA, BO, CY):
        await desk.private(user_id, "/new")
    batch = [desk.message(user_id, NEAR) for user_id in (ADA, BO, CY)]
    later = desk.message(ADA, MISS)

    def meanwhile(tx):
        lock_player(tx, ADA)
        assert await_(desk.intake.handle(batch)) == batch[-1]["update_id"] + 1
        await_(desk.take(later, batch[0], desk.message(BO, MISS)))

    await desk.store.transact(meanwhile)

    assert await desk.outcomes([*batch, later]) == ["waiting", "handled", "handled", "waiting"]
    assert [job.player_id for job in desk.queued] == [BO, CY, BO]

    # Another process takes over, and Ada sends a new guess.
    desk.restart()
    await desk.private(ADA, SECRET)

    found = await rows(desk.store, schema.guesses, player_id=ADA)
    assert [row.symbols for row in sorted(found, key=lambda row: row.number)] == [NEAR, MISS, SECRET]
    assert await desk.outcomes([batch[0], later]) == ["handled"] * 2
    assert await rows(desk.store, schema.poison) == []


async def test_handle_returns_the_next_offset_or_none_without_a_valid_id(desk):
    first, second = desk.message(ADA, "/ping"), desk.message(ADA, "/ping")

    assert await desk.intake.handle([second, first, {"update_id": "7"}]) == second["update_id"] + 1
    assert await desk.intake.handle([{"update_id": 2**70}, {}]) is None
    assert await desk.intake.handle([]) is None
    assert await desk.intake.handle([{"update_id": -1}]) == 0


async def test_deeply_nested_update_is_quarantined_alone(desk):
    deep: object = 7
    for _ in range(3_000):
        deep = [deep]
    odd = {"update_id": 900, "message": {"text": deep}}

    await desk.take(odd, desk.message(BO, "/ping"))

    assert await desk.outcomes([odd]) == ["poison"]
    assert "I'm here" in await desk.last_reply(BO)


async def test_unknown_update_kind_with_an_invalid_name_does_not_affect_the_batch(desk):
    odd = [
        {"update_id": 900 + n, kind: {}} for n, kind in enumerate(["po\0ll", "\ud800", "x" * 90, "\0" * 90])
    ]

    await desk.take(*odd, desk.message(BO, "/ping"))

    assert await desk.outcomes(odd) == ["unknown"] * 4
    assert "I'm here" in await desk.last_reply(BO)


@pytest.mark.parametrize(
    ("part", "value"),
    [
        ("chat", 7),
        ("chat", {"id": [1]}),
        ("chat", {"id": "x", "type": []}),
        ("from", "me"),
        ("from", {"id": 2**62, "is_bot": False, "first_name": "Ada"}),
        ("text", 5),
        ("text", None),
    ],
    ids=str,
)
async def test_malformed_message_does_not_affect_the_batch(desk, part, value):
    broken = desk.message(ADA, "/ping")
    broken["message"][part] = value

    await desk.take(broken, desk.message(BO, "/ping"))

    assert (await desk.outcomes([broken]))[0] in ("poison", "ignored")
    assert "I'm here" in await desk.last_reply(BO)


async def test_refused_guess_is_recorded_with_its_reason(desk):
    await desk.private(ADA, "/new")
    batch = [
        desk.message(ADA, SECRET),
        desk.message(ADA, NEAR),
        desk.message(ADA, NEAR),
        desk.message(BO, NEAR),
    ]

    # The third update repeats the second guess, and Bo has no game.
    await desk.take(*batch)

    recorded = {row.update_id: (row.outcome, row.reason) for row in await rows(desk.store, schema.updates)}
    assert [recorded[raw["update_id"]] for raw in batch] == [
        ("handled", None),
        ("handled", None),
        ("refused", "already_tried"),
        ("refused", "no_game"),
    ]
