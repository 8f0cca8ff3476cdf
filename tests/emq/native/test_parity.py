"""The scripts and the native commands give the same replies and leave the same state.

`EMQ_CASES` sets the number of random cases per server (2,000 by default).
"""

from __future__ import annotations

import os
import random
from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from tests.emq.native.conftest import server_with
from tests.emq.native.raw import Raw
from tests.emq.native.states import (
    Call,
    Commands,
    State,
    normalize_reply,
    random_call,
    random_ids,
    random_state,
    row_key,
)
from tests.support.servers import Kind, ServerProcess
from tests.support.waiting import eventually

CASES = int(os.environ.get("EMQ_CASES", "2000"))
CASE_BATCH_SIZE = 50


@dataclass
class Case:
    """A queue state and a call, to run with both executors."""

    number: int
    state: State
    call: Call
    queue: str

    def base(self, executor: str) -> str:
        return f"emq:{{{self.queue}.{self.number}.{executor}}}:"

    def command(self, executor: str) -> tuple[Any, ...]:
        base = self.base(executor)
        return self.call.as_script(base) if executor == "s" else self.call.as_native(base)


@dataclass
class Outcome:
    """A reply, the queue before and after it, and the server's clock around it."""

    reply: Any
    before: dict[str, Any]
    after: dict[str, Any]
    window: tuple[int, int]

    def extended(self, lease: Any) -> dict[bytes, int]:
        """Return the new deadline of each extended id."""
        scores, low, high = self.after["active"], *self.window
        if not isinstance(scores, dict):
            return {}
        ms, _, reading = str(lease).partition("@")
        if reading:
            low = high = int(reading)
        ends = {id: int(float(score)) for id, score in scores.items() if score != b"inf"}
        return {id: end for id, end in ends.items() if low + int(ms) <= end <= high + int(ms)}


def random_cases(seed: str, count: int, queue: str) -> Iterator[Case]:
    rng = random.Random(seed)
    for number in range(count):
        ids = random_ids(rng)
        state = random_state(rng, ids)
        yield Case(number, state, random_call(rng, ids, state), queue)


def read(case: Case, replies: list[Any]) -> dict[str, Any]:
    """Parse the replies to `State.read_commands` into the active set and the rows."""
    scores, dumped, *rows = replies
    found: dict[str, Any] = {"active": dumped}
    if isinstance(scores, list):
        found["active"] = dict(zip(scores[::2], scores[1::2], strict=True))
    for at, id in enumerate(case.state.rows):
        fields, dumped = rows[2 * at : 2 * at + 2]
        is_hash = isinstance(fields, list)
        found[repr(id)] = dict(zip(fields[::2], fields[1::2], strict=True)) if is_hash else dumped
    return found


def run(cases: list[Case], maker: Raw, caller: Raw, executor: str) -> list[Outcome]:
    """Run each case with one executor on its own queue, reading the state before and after."""
    made: Commands = []
    calls: Commands = []
    for case in cases:
        made += case.state.commands(case.base(executor))
        calls += [("TIME",), case.command(executor), ("TIME",)]
    maker.flush(made or [("PING",)])
    before = [read(case, maker.flush(case.state.read_commands(case.base(executor)))) for case in cases]
    replies = caller.flush(calls)
    outcomes = []
    for at, case in enumerate(cases):
        first, reply, last = replies[3 * at : 3 * at + 3]
        after = read(case, maker.flush(case.state.read_commands(case.base(executor))))
        outcomes.append(Outcome(reply, before[at], after, (_ms(first), _ms(last))))
    return outcomes


def delete_cases(cases: list[Case], maker: Raw) -> None:
    keys: list[Any] = []
    for case in cases:
        for base in (case.base("s"), case.base("n")):
            keys += [base + "active", *(row_key(base, id) for id in case.state.rows)]
    maker.ask("DEL", *keys)


def _ms(time: list[bytes]) -> int:
    return int(time[0]) * 1000 + int(time[1]) // 1000


def compare(case: Case, script: Outcome, native_outcome: Outcome, run_id: bytes) -> str:
    """Check that both executors did the same, and return a label for the outcome."""
    context = f"case {case.number}: {case.call}\n{case.state}\n{script.reply!r} {native_outcome.reply!r}"
    assert script.before == {**native_outcome.before}, context
    answer, expected = normalize_reply(native_outcome.reply), normalize_reply(script.reply)
    if answer == "!ERR":  # a command has an arity check, but a script does not
        assert "wrong number of arguments" in native_outcome.reply.message, context
        assert expected in ("!EMQARG", "!ERR"), context
    else:
        assert answer == expected, context
    if str(answer).startswith("!"):
        assert script.after == script.before, context
        assert native_outcome.after == native_outcome.before, context
        return str(answer)
    lease = case.call.args[2] if case.call.single else case.call.args[0]
    extended, native_extended = script.extended(lease), native_outcome.extended(lease)
    assert extended.keys() == native_extended.keys(), context
    assert len(set(extended.values())) <= 1, context
    assert len(set(native_extended.values())) <= 1, context
    for part, was in script.before.items():
        if part == "active" and isinstance(was, dict):
            untouched = {id: score for id, score in was.items() if id not in extended}
            assert {id: score for id, score in script.after[part].items() if id not in extended} == untouched
            assert {
                id: score for id, score in native_outcome.after[part].items() if id not in extended
            } == untouched
        else:
            assert script.after[part] == was, context
            assert _unstamped(native_outcome.after[part]) == _unstamped(was), context
    stamped = {
        part
        for part, row in native_outcome.after.items()
        if isinstance(row, dict) and row.get(b"lease_epoch") == run_id
    }
    assert stamped == {repr(id) for id in case.state.rows if _raw(id) in extended}, context
    return f"{len(extended)} extended" if extended else "none extended"


def _unstamped(row: Any) -> Any:
    return (
        {name: value for name, value in row.items() if name != b"lease_epoch"}
        if isinstance(row, dict)
        else row
    )


def _raw(id: Any) -> bytes:
    return id if isinstance(id, bytes) else str(id).encode()


Compare = Callable[[Case, Outcome, Outcome, bytes], str]


def run_both(maker: Raw, caller: Raw, cases: Iterator[Case], judge: Compare) -> Counter[str]:
    """Run all cases with both executors, and return the number of outcomes of each kind."""
    run_id, seen = maker.run_id(), Counter[str]()
    while batch := [case for _, case in zip(range(CASE_BATCH_SIZE), cases, strict=False)]:
        scripts, natives = run(batch, maker, caller, "s"), run(batch, maker, caller, "n")
        for case, script, native_outcome in zip(batch, scripts, natives, strict=True):
            seen[judge(case, script, native_outcome, run_id)] += 1
        delete_cases(batch, maker)
    return seen


@pytest.mark.timeout(1200)
def test_script_and_native_command_agree_on_random_states(
    shared: ServerProcess, raw: Raw, queue: str, kind: Kind
) -> None:
    seen = run_both(raw, raw, random_cases(f"twins {kind}", CASES, queue), compare)

    # The cases covered every kind of outcome.
    assert sum(seen.values()) == CASES
    assert {
        "!EMQARG",
        "!ERR",
        "!WRONGTYPE",
        "!EMQSTALE",
        "!EMQIDLE",
        "none extended",
        "1 extended",
    } <= seen.keys()


def test_both_executors_extend_leases_when_the_server_is_out_of_memory(
    own: ServerProcess, queue: str
) -> None:
    with Raw(own.socket_path) as raw, Raw(own.socket_path) as full:
        raw.load_scripts()
        flush = full.flush

        def flush_full(commands: Any) -> list[Any]:
            raw.ask("CONFIG", "SET", "maxmemory", 1)
            assert raw.ask("SET", "x", "y").code == "OOM"
            try:
                return flush(commands)
            finally:
                raw.ask("CONFIG", "SET", "maxmemory", 0)

        full.flush = flush_full  # type: ignore[method-assign]

        seen = run_both(raw, full, random_cases("full", CASES // 10, queue), compare)

    assert "1 extended" in seen
    assert "!OOM" not in seen


def test_both_executors_refuse_a_user_who_may_not_read_rows(
    shared: ServerProcess, raw: Raw, queue: str
) -> None:
    raw.ask("ACL", "SETUSER", queue, "on", ">secret", "+@all", "~emq:*:active", "~emq:*}:")
    with Raw(shared.socket_path, user=queue) as stranger:
        seen = run_both(raw, stranger, random_cases("stranger", CASES // 10, queue), _compare_stranger)
    raw.ask("ACL", "DELUSER", queue)

    assert seen["!NOPERM"] > CASES // 20
    assert not [answer for answer in seen if answer[0] in "123456789"]


def _compare_stranger(case: Case, script: Outcome, native_outcome: Outcome, run_id: bytes) -> str:
    """Compare the outcomes, allowing for NOPERM on keys outside the user's patterns."""
    answers = [str(normalize_reply(script.reply)), str(normalize_reply(native_outcome.reply))]
    if answers[0] == answers[1] == "!NOPERM":
        assert (script.after, native_outcome.after) == (script.before, native_outcome.before)
        return "!NOPERM"
    if "!NOPERM" in answers and (case.call.numkeys != "2" or case.call.malformed):
        # The server checks declared keys first: always two for the command, but ``numkeys`` for EVALSHA.
        assert set(answers) <= {"!NOPERM", "!EMQARG", "!ERR"}
        return "!EMQARG"
    return compare(case, script, native_outcome, run_id)


def test_only_the_script_serves_a_user_with_read_only_access_to_rows(
    shared: ServerProcess, raw: Raw, queue: str
) -> None:
    raw.ask("ACL", "SETUSER", queue, "on", ">secret", "+@all", "%R~emq:*:job:*", "~emq:*:active", "~emq:*}:")
    with Raw(shared.socket_path, user=queue) as reader:
        seen = run_both(raw, reader, random_cases("reader", CASES // 10, queue), _compare_reader)
    raw.ask("ACL", "DELUSER", queue)

    assert seen["NOPERM for the command"] > CASES // 100
    assert seen["none extended"] > 0


def _compare_reader(case: Case, script: Outcome, native_outcome: Outcome, run_id: bytes) -> str:
    malformed = case.call.numkeys != "2" or case.call.malformed
    if (
        malformed
        or normalize_reply(native_outcome.reply) != "!NOPERM"
        or normalize_reply(script.reply) == "!NOPERM"
    ):
        return _compare_stranger(case, script, native_outcome, run_id)
    # The command writes lease_epoch to each extended row, so it needs write access. The script does not.
    assert native_outcome.after == native_outcome.before
    assert not case.call.single  # the server checks this row itself, because it is a declared key
    assert script.extended(case.call.args[0])
    return "NOPERM for the command"


def test_both_executors_refuse_to_extend_on_a_replica(
    kind: Kind, module: Path, short_folder: Path, queue: str
) -> None:
    primary = server_with(kind, short_folder / "p", module, "--port", "0").start()
    replica = server_with(kind, short_folder / "r", module).start()
    cases = list(random_cases("replica", CASES // 10, queue))
    with Raw(replica.socket_path) as raw:
        raw.load_scripts()
        for case in cases:
            for executor in "sn":
                raw.flush([*case.state.commands(case.base(executor)), ("PING",)])
        raw.ask("REPLICAOF", "127.0.0.1", "1")
        eventually(lambda: b"role:slave" in raw.ask("INFO", "replication"))

        for case in cases:
            for executor in "sn":
                read_commands = case.state.read_commands(case.base(executor))
                before = raw.flush(read_commands)
                answer = normalize_reply(raw.ask(*case.command(executor)))

                # The command is refused immediately; the script only when it tries to write.
                assert raw.flush(read_commands) == before
                if executor == "n":
                    assert answer == "!READONLY"
                else:
                    assert answer != 1
    primary.stop()
    replica.stop()
