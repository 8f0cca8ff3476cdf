"""The rule for outcomes at its edges, and its evidence in a crowd, on each database."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

import pytest

import emq
from codemojex.miniapp.stats import MiniAppStats
from codemojex.monitoring.checks.outcomes import check_outcomes
from codemojex.monitoring.findings import Level
from codemojex.monitoring.queries import outcomes
from codemojex.play.outbox.priority import Priority
from codemojex.store import heartbeats
from codemojex.store.schema import notices, poison, updates
from codemojex.telemetry.outcomes import Cause, Outcome, find_shortfall
from emq.ids import EPOCH_MS
from tests.monitoring.makers import heartbeat

NOW = datetime(2026, 3, 1, 12, tzinfo=UTC)
A, B = Cause("a", ""), Cause("b", "")


def ago(seconds):
    return NOW - timedelta(seconds=seconds)


@pytest.mark.parametrize(
    ("newest_first", "expected"),
    [
        ("aa", None),
        ("aaa", (3, 3, A)),
        ("..bab", (3, 5, B)),
        ("...aaa", None),
        ("....aaaaaa", (6, 10, A)),
        (".....aaaaaaaaaa", None),
        ("aaaaaa..........", (6, 10, A)),
    ],
)
def test_three_of_the_last_ten_people_and_most_of_them_must_be_unserved(newest_first, expected):
    causes = [{"a": A, "b": B, ".": None}[letter] for letter in newest_first]
    assert find_shortfall([Outcome(id, ago(id), cause) for id, cause in enumerate(causes)], NOW) == expected


def test_a_person_counts_once_with_their_latest_outcome_of_the_last_hour():
    def unserved(*third):
        shortfall = find_shortfall([Outcome(1, NOW, A), Outcome(2, NOW, A), *third], NOW)
        return shortfall and shortfall.unserved

    assert unserved(Outcome(2, ago(1), A), Outcome(2, ago(2), A)) is None
    assert unserved(Outcome(3, ago(2), A), Outcome(3, ago(1))) is None
    assert unserved(Outcome(3, ago(1)), Outcome(3, ago(1), A), Outcome(3, ago(1))) == 3
    assert (unserved(Outcome(3, ago(3_599), A)), unserved(Outcome(3, ago(3_600), A))) == (3, None)


def test_the_mini_app_remembers_the_ten_latest_people_of_a_route():
    stats = MiniAppStats()
    for id in (*range(10), 0, 10):
        stats.record_outcome("route", Outcome(id, NOW))
    assert list(stats.outcomes["route"]) == [*range(2, 10), 0, 10]


class Traffic:
    """Writes updates and their replies. Each is from a new person, unless it names a chat."""

    def __init__(self, store, machine_ahead_s=0):
        self._store, self._ahead = store, timedelta(seconds=machine_ahead_s)
        self._rows = {updates: [], notices: [], poison: []}
        self._count = 0

    def update(self, age_s, outcome="handled", chat=None, kind="message", raw="{}"):
        self._count += 1
        id, at = self._count, ago(age_s)
        row = {"update_id": id, "kind": kind, "chat_id": chat or id, "outcome": outcome, "seen_at": at}
        self._rows[updates].append(row)
        if outcome == "poison":
            self._rows[poison].append({"update_id": id, "error": "KeyError('secret')", "raw": raw, "at": at})
        return chat or id

    def notice(self, age_s, chat, *, is_sent, priority=Priority.REPLY, failure=None):
        self._count += 1
        at = ago(age_s)
        snowflake = (int((at + self._ahead).timestamp() * 1_000) - EPOCH_MS) << 22 | self._count
        self._rows[notices].append(
            {
                "id": emq.encode("JOB", snowflake),
                "chat_id": chat,
                "kind": "text",
                "data": "{}",
                "created_at": at,
            }
            | {
                "priority": priority,
                "sends": int(is_sent),
                "sent_at": at if is_sent else None,
                "failure": failure,
            }
        )

    def reply(self, age_s, **state):
        self.notice(age_s, self.update(age_s), **state)

    async def problems(self):
        await self._store.transact(
            lambda tx: [tx.execute(table.insert(), rows) for table, rows in self._rows.items() if rows]
        )
        findings = await check_outcomes(self._store, None, NOW, "UTC")
        return {each.what: each.seen for each in findings if each.level is not Level.OK}


@pytest.fixture(autouse=True)
def small_windows(monkeypatch):
    monkeypatch.setattr(outcomes, "_WINDOW_ROWS", 30)


@pytest.mark.parametrize("machine_ahead_s", [0, 900, -900])
@pytest.mark.parametrize(("wait_s", "is_reported"), [(110, False), (140, True)])
async def test_a_crowd_is_unserved_only_if_its_replies_take_over_two_minutes(
    store, wait_s, is_reported, machine_ahead_s
):
    traffic = Traffic(store, machine_ahead_s)
    for age_s in range(200):
        traffic.reply(age_s, is_sent=age_s > wait_s)
    assert list(await traffic.problems()) == ["missing replies"] * is_reported


async def test_messages_that_nobody_asked_for_and_edits_of_drafts_may_wait(store):
    traffic = Traffic(store)
    for _ in range(5):
        chat = traffic.update(900)
        traffic.notice(600, chat, is_sent=False)
        traffic.notice(500, chat, is_sent=False, failure="Bad Request")
        traffic.reply(300, is_sent=False, priority=Priority.DRAFT)
    assert await traffic.problems() == {}


async def test_replies_that_telegram_never_confirmed_are_not_counted_as_delivered(store):
    traffic = Traffic(store)
    for _ in range(3):
        traffic.reply(10, is_sent=True, failure="answer lost")
    assert "did not confirm" in (await traffic.problems())["missing replies"]


@pytest.mark.parametrize(
    ("kind", "raw", "is_reported"),
    [
        ("message", "{}", True),
        ("callback_query", '{"callback_query": {"data": "g:1:submit:6"}}', True),
        ("callback_query", '{"callback_query": {"data": "g:1:hint:6"}}', False),
        ("callback_query", '{"callback_query": {"da', False),
    ],
)
async def test_taps_that_work_do_not_hide_commands_or_guesses_that_fail(store, kind, raw, is_reported):
    traffic = Traffic(store)
    for age_s in range(10, 15):
        chat = traffic.update(age_s, "poison", kind=kind, raw=raw)
        traffic.update(age_s - 10, chat=chat, kind="callback_query")
    assert list(await traffic.problems()) == ["failed updates"] * is_reported


async def test_only_private_chats_count_and_an_ignored_update_is_no_evidence(store):
    traffic = Traffic(store)
    for id in range(1, 4):
        traffic.update(1, "ignored", chat=traffic.update(9, "poison"))
        traffic.update(0, chat=-id)
        traffic.update(0, "poison", chat=-10 - id)
    assert (await traffic.problems())["failed updates"].startswith("3 of the last 3 ")


@pytest.mark.parametrize(("age_s", "is_reported"), [(119, False), (121, True)])
async def test_updates_that_are_held_outside_maintenance_become_overdue(store, age_s, is_reported):
    traffic = Traffic(store)
    for _ in range(3):
        traffic.update(age_s, "waiting")
    assert list(await traffic.problems()) == ["failed updates"] * is_reported


async def test_rows_from_before_the_clock_was_set_back_do_not_hide_an_outage(store):
    traffic = Traffic(store)
    for age_s in range(40):
        traffic.reply(age_s - 1_800, is_sent=True)
        traffic.reply(age_s + 130, is_sent=False, failure="Bad Request")
    assert list(await traffic.problems()) == ["missing replies"]


@pytest.mark.parametrize(
    ("bots", "is_reported"),
    [
        ([{}], True),
        ([{"started_s": 100}], False),
        ([{}, {"state": "running"}], False),
        ([{}, {"state": "stopped", "seen_s": 100}], False),
        ([{}, {"state": "stopped", "seen_s": 140}], True),
    ],
)
async def test_a_standby_is_a_problem_only_if_no_bot_of_the_deployment_polls(store, bots, is_reported):
    rows = [heartbeat("bot", **{"state": "standby", **bot}, pid=pid) for pid, bot in enumerate(bots)]
    await store.transact(lambda tx: heartbeats.record(tx, rows))
    assert list(await Traffic(store).problems()) == ["diverted updates"] * is_reported


@pytest.mark.parametrize(("started_s", "level"), [([60], Level.NOTE), ([60, 3_600], Level.FAILED)])
async def test_a_new_process_excuses_a_backlog_only_if_its_role_has_no_older_one(store, started_s, level):
    rows = [heartbeat("notifier", started_s=age_s, pid=age_s) for age_s in started_s]
    await store.transact(lambda tx: heartbeats.record(tx, rows))
    traffic = Traffic(store)
    for _ in range(3):
        traffic.reply(300, is_sent=False)
    await traffic.problems()
    assert {each.level for each in await check_outcomes(store, None, NOW, "UTC")} == {Level.OK, level}
