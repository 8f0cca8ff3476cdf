"""The native commands in detail: replies, writes and refusals."""

from __future__ import annotations

import re

import pytest

from emq.cli import native
from emq.connection.resp import ServerError, Word
from emq.keys import Keyspace
from tests.emq.native.calls import ONE, THREE, TWO, extend_many, extend_one, make_job
from tests.emq.native.raw import Raw
from tests.emq.native.states import ODD_LEASES, normalize_reply


@pytest.fixture
def k(queue: str) -> Keyspace:
    return Keyspace(queue)


def test_extend_command_renews_an_active_lease_and_reports_other_states(raw: Raw, k: Keyspace) -> None:
    make_job(raw, k, ONE)
    make_job(raw, k, TWO, active=False)
    before = raw.now_ms()

    assert raw.ask(*extend_one(k, ONE)) == 1
    assert before + 5000 <= int(raw.ask("ZSCORE", k.active, ONE)) <= raw.now_ms() + 5000
    assert raw.ask(*extend_one(k, THREE)) == -1
    assert normalize_reply(raw.ask(*extend_one(k, ONE, "2"))) == "!EMQSTALE"
    assert normalize_reply(raw.ask(*extend_one(k, TWO))) == "!EMQIDLE"


def test_batch_extend_command_uses_one_deadline_and_returns_failed_ids_in_input_order(
    raw: Raw, k: Keyspace
) -> None:
    make_job(raw, k, ONE)
    make_job(raw, k, TWO)
    make_job(raw, k, THREE, active=False)

    failed = raw.ask(*extend_many(k, "x", "1", ONE, "1", THREE, "1", TWO, "2", TWO, "1", "x", "1", ONE, "1"))

    assert failed == [b"x", THREE.encode(), TWO.encode(), b"x"]
    assert raw.ask("ZSCORE", k.active, ONE) == raw.ask("ZSCORE", k.active, TWO)
    assert raw.ask("ZSCORE", k.active, THREE) is None
    assert raw.ask("EXISTS", k.row + "x") == 0


def test_extension_writes_the_server_run_id_to_the_row_only_when_it_changes(raw: Raw, k: Keyspace) -> None:
    make_job(raw, k, ONE)
    make_job(raw, k, TWO)
    raw.ask("HSET", k.job(TWO), "lease_epoch", "of another server")

    for _ in range(3):
        assert raw.ask(*extend_many(k, ONE, "1", TWO, "1")) == []
    assert raw.ask(*extend_one(k, ONE)) == 1

    assert raw.ask("HGET", k.job(ONE), "lease_epoch") == raw.run_id()
    assert raw.ask("HGET", k.job(TWO), "lease_epoch") == raw.run_id()
    raw.ask("CONFIG", "RESETSTAT")
    assert raw.ask(*extend_many(k, ONE, "1", TWO, "1")) == []
    assert b"cmdstat_hset" not in raw.ask("INFO", "commandstats")


def test_a_row_that_is_not_extended_is_not_touched(raw: Raw, k: Keyspace) -> None:
    make_job(raw, k, ONE)
    make_job(raw, k, TWO, active=False)

    assert raw.ask(*extend_many(k, ONE, "2", TWO, "1")) == [ONE.encode(), TWO.encode()]

    assert raw.ask("HGET", k.job(ONE), "lease_epoch") is None
    assert raw.ask("HGET", k.job(TWO), "lease_epoch") is None
    assert raw.ask("ZSCORE", k.active, ONE) == b"5"


@pytest.mark.parametrize("lease", ODD_LEASES)
def test_malformed_lease_is_refused(raw: Raw, k: Keyspace, lease: Word) -> None:
    make_job(raw, k, ONE)

    assert normalize_reply(raw.ask(*extend_one(k, ONE, "1", lease))) == "!EMQARG"
    assert normalize_reply(raw.ask(*extend_many(k, ONE, "1", lease=lease))) == "!EMQARG"
    assert raw.ask("ZSCORE", k.active, ONE) == b"5"


@pytest.mark.parametrize("token", ["01", "1.0", " 1", "1e0", "", "1\x00"])
def test_fencing_token_is_compared_as_a_string(raw: Raw, k: Keyspace, token: str) -> None:
    make_job(raw, k, ONE)

    assert normalize_reply(raw.ask(*extend_one(k, ONE, token))) == "!EMQSTALE"
    assert raw.ask(*extend_many(k, ONE, token)) == [ONE.encode()]


def test_wrong_argument_count_or_unpaired_id_is_refused(raw: Raw, k: Keyspace) -> None:
    make_job(raw, k, ONE)

    for words in (
        ("EMQ.EXTENDS",), ("EMQ.EXTENDS", "2"), ("EMQ.EXTENDS", "2", k.active), extend_many(k)[:-1],
        extend_many(k, ONE), extend_many(k, ONE, "1", TWO),
        ("EMQ.EXTEND",), extend_one(k, ONE)[:-1], (*extend_one(k, ONE), "x"),
    ):  # fmt: skip
        reply = raw.ask(*words)
        assert reply == ServerError("ERR", f"{words[0]} wrong number of arguments")
    assert raw.ask("ZSCORE", k.active, ONE) == b"5"
    assert raw.ask(*extend_many(k)) == []


def test_mismatched_keys_are_refused(raw: Raw, k: Keyspace) -> None:
    make_job(raw, k, ONE)
    other = Keyspace(k.queue + ".other")

    for words in (
        ("EMQ.EXTENDS", "1", *extend_many(k, ONE, "1")[2:]),
        ("EMQ.EXTENDS", "02", *extend_many(k, ONE, "1")[2:]),
        ("EMQ.EXTENDS", "2", k.pending, k.base, "5000", ONE, "1"),
        ("EMQ.EXTENDS", "2", other.active, k.base, "5000", ONE, "1"),
        ("EMQ.EXTENDS", "2", k.active, k.base[:-1], "5000", ONE, "1"),
        ("EMQ.EXTENDS", "2", k.base, k.active, "5000", ONE, "1"),
        ("EMQ.EXTEND", "3", *extend_one(k, ONE)[2:]),
        ("EMQ.EXTEND", "2", k.active, other.job(ONE), ONE, "1", "5000"),
        ("EMQ.EXTEND", "2", k.active, k.job(TWO), ONE, "1", "5000"),
        ("EMQ.EXTEND", "2", k.pending, k.job(ONE), ONE, "1", "5000"),
        ("EMQ.EXTEND", "2", "", k.job(ONE), ONE, "1", "5000"),
    ):
        assert normalize_reply(raw.ask(*words)) == "!EMQARG", words
    assert raw.ask("ZSCORE", k.active, ONE) == b"5"


def test_one_job_key_of_the_wrong_type_fails_the_whole_call(raw: Raw, k: Keyspace) -> None:
    make_job(raw, k, ONE)
    raw.ask("SET", k.job(TWO), "x")

    assert normalize_reply(raw.ask(*extend_many(k, ONE, "1", TWO, "1"))) == "!WRONGTYPE"
    assert normalize_reply(raw.ask(*extend_one(k, TWO))) == "!WRONGTYPE"

    assert raw.ask("ZSCORE", k.active, ONE) == b"5"
    assert raw.ask("HGET", k.job(ONE), "lease_epoch") is None


def test_active_key_of_the_wrong_type_fails_the_whole_call(raw: Raw, k: Keyspace) -> None:
    make_job(raw, k, ONE, active=False)
    raw.ask("SET", k.active, "x")

    assert normalize_reply(raw.ask(*extend_many(k, ONE, "1"))) == "!WRONGTYPE"
    assert normalize_reply(raw.ask(*extend_one(k, ONE))) == "!WRONGTYPE"
    assert raw.ask(*extend_many(k)) == []


def test_commands_cannot_be_called_from_a_script(raw: Raw, k: Keyspace) -> None:
    make_job(raw, k, ONE)

    for words in (extend_many(k, ONE, "1"), extend_one(k, ONE)):
        reply = raw.ask("EVAL", "return redis.call(unpack(ARGV))", "2", k.active, k.base, *words)
        assert isinstance(reply, ServerError)
        assert "not allowed from script" in reply.message
    assert raw.ask("ZSCORE", k.active, ONE) == b"5"


def test_commands_declare_their_keys_and_flags(raw: Raw, k: Keyspace) -> None:
    for words in (extend_many(k, ONE, "1", TWO, "1"), extend_one(k, ONE)):
        assert raw.ask("COMMAND", "GETKEYS", *words) == [str(word).encode() for word in words[2:4]]
    for info in raw.ask("COMMAND", "INFO", "EMQ.EXTEND", "EMQ.EXTENDS"):
        name, _, flags, first, last, step = info[:6]
        assert (first, last, step) == (2, 3, 1)
        assert {b"write", b"noscript"} <= {bytes(flag) for flag in flags}
        assert (b"fast" in {bytes(flag) for flag in flags}) == (name == b"emq.extend")


def test_commands_work_with_multi_and_watch(raw: Raw, shared, k: Keyspace) -> None:
    make_job(raw, k, ONE)

    replies = raw.flush(
        [("MULTI",), extend_many(k, ONE, "1"), extend_one(k, ONE), extend_one(k, TWO), ("EXEC",)]
    )
    assert replies[-1] == [[], 1, -1]

    with Raw(shared.socket_path) as other:
        raw.flush([("WATCH", k.active), ("MULTI",), ("PING",)])
        other.ask(*extend_many(k, ONE, "1", lease="7000"))
        assert raw.ask("EXEC") is None


def test_extension_emits_zadd_and_hset_keyspace_events(raw: Raw, shared, k: Keyspace) -> None:
    make_job(raw, k, ONE)
    raw.ask("CONFIG", "SET", "notify-keyspace-events", "KA")
    with Raw(shared.socket_path) as listener:
        listener.ask("PSUBSCRIBE", f"__keyspace@0__:{k.base}*")

        raw.ask(*extend_many(k, ONE, "1"))

        first = listener.flush([("PING",)])
        second = listener.flush([("PING",)])
        events = {
            message[3]
            for message in (*first, *second)
            if isinstance(message, list) and message[0] == b"pmessage"
        }
        assert events == {b"zadd", b"hset"}
    raw.ask("CONFIG", "SET", "notify-keyspace-events", "")


def test_ids_are_binary_safe(raw: Raw, k: Keyspace) -> None:
    odd = [b"", b"\x00", b"a\x00b", b"\xff" * 300, b"{x}", b"\r\n"]
    for id in odd[:3]:
        raw.ask("HSET", k.row.encode() + id, "attempts", "1")
        raw.ask("ZADD", k.active, 5, id)

    assert raw.ask(*extend_many(k, *(word for id in odd for word in (id, "1")))) == odd[3:]
    assert [int(score) > 5 for score in raw.ask("ZMSCORE", k.active, *odd[:3])] == [True] * 3


def test_batch_extend_command_handles_ten_thousand_leases_in_one_call(raw: Raw, k: Keyspace) -> None:
    ids = [f"JOB{at:011}" for at in range(10_000)]
    raw.flush([("HSET", k.job(id), "attempts", "1") for id in ids])
    raw.ask("ZADD", k.active, *(word for id in ids for word in (5, id)))

    assert raw.ask(*extend_many(k, *(word for id in ids for word in (id, "1")))) == []

    first = raw.ask("ZSCORE", k.active, ids[0])
    assert raw.ask("ZCOUNT", k.active, first, first) == 10_000


def test_the_deadline_is_counted_from_the_time_that_the_server_reports(raw: Raw, k: Keyspace, kind) -> None:
    make_job(raw, k, ONE)

    replies = raw.flush(
        [("MULTI",), ("TIME",), extend_many(k, ONE, "1"), ("ZSCORE", k.active, ONE), ("TIME",), ("EXEC",)]
    )

    first, _, score, last = replies[-1]
    times = [int(seconds) * 1000 + int(micros) // 1000 for seconds, micros in (first, last)]
    assert times[0] + 5000 <= int(score) <= times[1] + 5000


def test_source_header_lists_every_error_code() -> None:
    text = native.module_source().read_text()
    head, _, code = text.partition("*/")

    given = set(re.findall(r'"(ERR|EMQ[A-Z]+|NOPERM|WRONGTYPE) ', code))

    assert given == set(re.findall(r"\b(ERR|EMQ[A-Z]+|NOPERM|WRONGTYPE)\b", head))
