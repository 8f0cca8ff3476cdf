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
def statements(store):
    """Count the SQL statements sent in the block, keyed by their first three words."""
    seen: Counter[str] = Counter()
    with sent_by(store) as sent:
        yield seen
    seen.update(" ".join(statement.split()[:3]) for statement, _ in sent)


async def _cost(desk, people) -> int:
    """Start a game for each player, and return the statement count of a batch with one plain guess from each."""
    for who in people:
        await desk.private(who, "/new")
    batch = [desk.message(who, NEAR) for who in people]
    with statements(desk.store) as seen:
        await desk.take(*batch)
    assert await desk.outcomes(batch) == ["handled"] * len(batch)
    return seen.total()


async def test_plain_guesses_cost_as_many_statements_as_one(desk):
    few = await _cost(desk, range(ADA, ADA + 2))
    many = await _cost(desk, range(ADA + 10, ADA + 32))

    # Two duplicate checks, savepoint, players, rooms, games, facts, guesses, rate limits, update records, release.
    assert many == few <= 12


async def _sent(desk, *batch) -> int:
    """Process a batch and return its statement count."""
    with statements(desk.store) as seen:
        await desk.take(*batch)
    return seen.total()


async def test_who_talks_between_the_guesses_of_others_costs_them_nothing(desk):
    # Bo is already over the rate limit and has been warned.
    people = range(ADA + 10, ADA + 30)
    desk.acts_per_second = 1.0
    desk.restart()
    for who in people:
        await desk.private(who, "/new")
    await desk.private(BO, *["hello"] * 14)

    guesses = await _sent(desk, *(desk.message(who, NEAR) for who in people))
    talk = [desk.message(who, said) for who in people for said in (MISS, "hello")]
    for raw in talk[1::2]:
        raw["message"] |= {"from": person(BO), "chat": chat_of(BO)}
    beside = await _sent(desk, *talk)

    assert await desk.guesses() == [NEAR, MISS] * len(people)
    assert beside == guesses


@pytest.mark.parametrize("said", ["hello", "/top", NEAR, "🍎"])
async def test_a_flood_costs_no_statement_a_message_once_it_was_told(desk, said):
    # The pin keeps Ada's guesses off the batched path.
    desk.limits, desk.acts_per_second = Limits(), 1.0
    desk.restart()
    await desk.private(ADA, "/new", "/pin 1 🍌")
    await desk.private(ADA, *[said] * 40)
    told = len(await desk.notices(ADA))

    one, many = [await _sent(desk, *(desk.message(ADA, said) for _ in range(n))) for n in (1, 60)]

    # Two duplicate checks and the update records, plus BEGIN on SQLite.
    assert one == many <= 4
    assert len(await desk.notices(ADA)) == told
    assert "Wait a moment" in "".join(await desk.hears(ADA))


async def test_what_is_odd_cuts_only_the_guesses_of_its_own_person_and_chat_out_of_a_batch(desk, monkeypatch):
    together = []

    def noted(admission, snapshot, shots):
        together.append([message.person.id for message, _ in shots])
        return batches.submit_plain(admission, snapshot, shots)

    monkeypatch.setattr("codemojex.bot.batch.submit_plain", noted)
    await desk.take(*(desk.message(who, "/new") for who in (ADA, BO, CY)), desk.message(ADA, "/new", FRUIT))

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


async def test_an_admitted_guess_is_on_the_disk_before_telegram_may_forget_it(desk):
    await desk.private(ADA, "/new")

    with statements(desk.store) as seen:
        await desk.private(ADA, NEAR)

    assert len(await desk.guesses()) == 1
    assert not [said for said in seen if "synchronous_commit" in said]


async def test_guesses_of_one_room_look_for_its_game_once(desk):
    await desk.group(ADA, "/new")

    with statements(desk.store) as seen:
        await desk.group(BO, *WRONG[:10])

    assert len(await desk.guesses()) == 10
    assert [seen[f"INSERT INTO {table}"] for table in ("rooms", "players")] == [0, 1]


async def test_whose_guesses_are_special_is_asked_once_for_a_batch(desk, monkeypatch):
    # Disable the batched path, so that every guess goes to a handler.
    monkeypatch.setattr("codemojex.bot.batch.read_plain", lambda _: None)
    asked = []

    def noted(tx, ids):
        asked.append(sorted(ids))
        return senders(tx, ids)

    monkeypatch.setattr("codemojex.play.context.context.senders", noted)
    await desk.private(ADA, "/new")
    await desk.private(BO, "/new")
    asked.clear()

    await desk.take(*(desk.message(who, NEAR) for who in (ADA, BO) * 5))

    assert asked == [[ADA, BO]]


async def test_what_a_command_changes_is_not_remembered_wrongly(desk):
    await desk.private(
        ADA, "/new", NEAR, "/giveup yes", SECRET, "/new", "/pin 1 🍌", "🍎🍇🍓🍒🍍", "/unpin", SECRET
    )

    first, second = await desk.games()
    assert [(row.game_id, row.symbols) for row in await rows(desk.store, schema.guesses)] == [
        (first.id, NEAR),
        (second.id, NEAR),
        (second.id, SECRET),
    ]


async def test_an_update_that_is_set_aside_is_forgotten_with_all_it_had_found_out(desk, monkeypatch):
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


async def test_a_player_met_in_an_update_that_is_set_aside_is_met_again(desk, monkeypatch):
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


async def test_after_a_meeting_the_batch_starts_over_and_leaves_one_of_each(desk, monkeypatch):
    # The first attempt to record the updates conflicts with another transaction.
    record, met = updates.record_all, []

    def meets_once(tx, marks, now):
        if not met:
            met.append(marks)
            raise TryAgain("met")
        record(tx, marks, now)

    await desk.private(ADA, "/new")
    game = await desk.game(ADA)
    monkeypatch.setattr(updates, "record_all", meets_once)

    await desk.take(desk.message(ADA, NEAR), desk.callback(ADA, f"g:{game.id}:1:0"))

    assert met
    assert await desk.guesses() == [NEAR]
    assert len(desk.queued) == len(desk.answers) == 1


async def test_nothing_is_answered_or_queued_before_the_commit(desk, monkeypatch):
    await desk.private(ADA, "/new")
    told = len(desk.told)

    async def down(*_, **__):
        raise StoreDown("away")

    monkeypatch.setattr(desk.store, "transact", down)

    with pytest.raises(StoreDown):
        await desk.take(desk.message(ADA, NEAR), desk.callback(ADA, "g:1:1:0"))

    assert (desk.queued, desk.answers, len(desk.told)) == ([], [], told)


async def test_an_update_that_has_the_database_cut_the_line_is_set_aside_and_its_neighbours_are_not(
    desk, monkeypatch
):
    # PostgreSQL terminates any transaction that contains Ada's command, as it would one that takes too long.
    if desk.store.kind == "SQLite":
        pytest.skip("SQLite ends no transaction")
    people = range(ADA + 10, ADA + 16)
    for who in people:
        await desk.private(who, "/new")
    heavy = desk.message(ADA, "/privacy export")

    def ends(batch, case):
        if case.raw is heavy:
            batch.tx.execute(text("SELECT pg_terminate_backend(pg_backend_pid())"))
        alone(batch, case)

    alone = Batch._alone
    monkeypatch.setattr(Batch, "_alone", ends)
    batch = [*(desk.message(who, NEAR) for who in people), heavy, desk.message(BO, "/ping")]

    with capture_logs() as said:
        assert await desk.intake.handle(batch) == batch[-1]["update_id"] + 1

    assert await desk.outcomes(batch) == ["handled"] * 6 + ["poison", "handled"]
    assert await desk.guesses() == [NEAR] * 6
    assert len(desk.queued) == 6
    [aside] = await rows(desk.store, schema.poison)
    assert aside.update_id == heavy["update_id"]
    assert "export" not in str(said)


async def test_a_database_that_takes_nothing_is_an_outage_and_nobody_is_set_aside(desk, monkeypatch):
    await desk.private(ADA, "/new")
    guess = desk.message(ADA, NEAR)

    def down(*_):
        cut = DBAPIError("SELECT", {}, Exception("closed"), connection_invalidated=True)
        raise StoreDown("away") from cut

    with monkeypatch.context() as away:
        away.setattr("codemojex.bot.batch.Batch.run", down)
        away.setattr("codemojex.bot.intake.prove_writable", down)
        with pytest.raises(StoreDown):
            await desk.take(guess)

    # The update was not recorded, so it counts when Telegram resends it.
    assert await desk.outcomes([guess]) == ["nothing"]
    await desk.take(guess)
    assert await desk.guesses() == [NEAR]


async def test_who_is_locked_by_somebody_else_waits_alone_and_is_answered_afterwards(desk, monkeypatch):
    # `meanwhile` processes updates while another transaction locks Ada's row.
    if desk.store.kind == "SQLite":
        pytest.skip("SQLite locks no rows")
    for who in (ADA, BO, CY):
        await desk.private(who, "/new")
    batch = [desk.message(who, NEAR) for who in (ADA, BO, CY)]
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


async def test_the_offset_is_past_the_highest_id_and_none_where_nothing_can_be_confirmed(desk):
    first, second = desk.message(ADA, "/ping"), desk.message(ADA, "/ping")

    assert await desk.intake.handle([second, first, {"update_id": "7"}]) == second["update_id"] + 1
    assert await desk.intake.handle([{"update_id": 2**70}, {}]) is None
    assert await desk.intake.handle([]) is None
    assert await desk.intake.handle([{"update_id": -1}]) == 0


async def test_an_update_that_is_nested_too_deeply_to_be_kept_costs_its_neighbours_nothing(desk):
    deep: object = 7
    for _ in range(3_000):
        deep = [deep]
    odd = {"update_id": 900, "message": {"text": deep}}

    await desk.take(odd, desk.message(BO, "/ping"))

    assert await desk.outcomes([odd]) == ["poison"]
    assert "I'm here" in await desk.last(BO)


async def test_an_update_of_an_unknown_kind_costs_its_neighbours_nothing_whatever_it_is_called(desk):
    odd = [
        {"update_id": 900 + n, kind: {}} for n, kind in enumerate(["po\0ll", "\ud800", "x" * 90, "\0" * 90])
    ]

    await desk.take(*odd, desk.message(BO, "/ping"))

    assert await desk.outcomes(odd) == ["unknown"] * 4
    assert "I'm here" in await desk.last(BO)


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
async def test_a_malformed_message_is_set_aside_alone(desk, part, value):
    broken = desk.message(ADA, "/ping")
    broken["message"][part] = value

    await desk.take(broken, desk.message(BO, "/ping"))

    assert (await desk.outcomes([broken]))[0] in ("poison", "ignored")
    assert "I'm here" in await desk.last(BO)


async def test_a_guess_that_was_confirmed_and_came_to_nothing_has_left_why(desk):
    await desk.private(ADA, "/new")
    batch = [
        desk.message(ADA, SECRET),
        desk.message(ADA, NEAR),
        desk.message(ADA, NEAR),
        desk.message(BO, NEAR),
    ]

    # The third update repeats the second guess, and Bo has no game.
    await desk.take(*batch)

    why = {row.update_id: (row.outcome, row.reason) for row in await rows(desk.store, schema.updates)}
    assert [why[raw["update_id"]] for raw in batch] == [
        ("handled", None),
        ("handled", None),
        ("refused", "already_tried"),
        ("refused", "no_game"),
    ]
