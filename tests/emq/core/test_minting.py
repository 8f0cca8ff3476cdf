"""Minted ids are unique and increasing despite threads, clock changes and forks."""

from __future__ import annotations

import os
import subprocess
import sys
import threading
import time

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

import emq
from emq.errors import MalformedArgument, MalformedId
from emq.ids import EPOCH_MS, Minter


class Clock:
    """A fake clock that returns the given readings and then repeats the last."""

    def __init__(self, *readings: int) -> None:
        self.readings = list(readings)

    def __call__(self) -> int:
        return EPOCH_MS + (self.readings.pop(0) if len(self.readings) > 1 else self.readings[0])


@pytest.mark.slow
@given(st.lists(st.integers(-5, 2**41 - 2), min_size=1, max_size=60), st.integers(0, 1023))
def test_ids_increase_strictly_for_any_clock_readings(readings: list[int], node: int) -> None:
    minter = Minter(node, Clock(*readings))

    minted = [minter.mint("JOB") for _ in range(len(readings) + 10)]

    assert minted == sorted(set(minted))
    assert {emq.parse(id).node for id in minted} == {node}


@pytest.mark.slow
@settings(deadline=None, max_examples=40)  # thousands of ids each
@given(
    st.lists(st.tuples(st.integers(-5, 2**41 - 9), st.integers(1, 9_000)), min_size=1, max_size=3),
    st.integers(0, 1023),
)
def test_mint_many_matches_repeated_mint_under_a_frozen_clock(
    steps: list[tuple[int, int]], node: int
) -> None:
    one_by_one = Minter(node, Clock(*(reading for reading, count in steps for _ in range(count))))
    at_once = Minter(node, Clock(*(reading for reading, _ in steps)))

    for _, count in steps:
        assert at_once.mint_many("JOB", count) == [one_by_one.mint("JOB") for _ in range(count)]


def test_mint_many_of_zero_consumes_no_sequence_number() -> None:
    minter = Minter(3, Clock(1_000))
    first = emq.parse(minter.mint("JOB"))

    assert minter.mint_many("JOB", 0) == []
    assert emq.parse(minter.mint("JOB")).snowflake == first.snowflake + 1


@pytest.mark.parametrize("count", [-1, 100_001, 2.0, True, "3"])
def test_a_count_out_of_range_is_refused(count: object) -> None:
    with pytest.raises(MalformedArgument, match="0 to 100,000"):
        emq.mint_many("JOB", count)  # type: ignore[arg-type]


def test_mint_many_rejects_an_invalid_namespace() -> None:
    with pytest.raises(MalformedId, match="three capital letters"):
        emq.mint_many("Job", 3)


def test_id_contains_the_time_at_which_it_was_minted() -> None:
    before = time.time_ns() // 1_000_000
    id = emq.mint("JOB")
    after = time.time_ns() // 1_000_000

    assert before <= emq.parse(id).unix_ms <= after + 1


def test_the_4097th_id_in_a_millisecond_uses_the_next_millisecond() -> None:
    minter = Minter(3, Clock(1_000))

    minted = [emq.parse(minter.mint("JOB")) for _ in range(4098)]

    assert [(id.unix_ms - EPOCH_MS, id.seq) for id in minted[:2]] == [(1_000, 0), (1_000, 1)]
    assert [(id.unix_ms - EPOCH_MS, id.seq) for id in minted[4095:]] == [
        (1_000, 4095),
        (1_001, 0),
        (1_001, 1),
    ]


def test_ids_keep_increasing_when_the_clock_steps_back() -> None:
    minter = Minter(3, Clock(5_000, 4_000, 4_000, 5_001))

    minted = [emq.parse(minter.mint("JOB")) for _ in range(4)]

    assert [(id.unix_ms - EPOCH_MS, id.seq) for id in minted] == [
        (5_000, 0), (5_000, 1), (5_000, 2), (5_001, 0)
    ]  # fmt: skip


def test_threads_never_mint_the_same_id() -> None:
    minted: list[list[str]] = [[] for _ in range(8)]
    start = threading.Barrier(8)

    def run(mine: list[str]) -> None:
        start.wait()
        for _ in range(20):
            mine.extend(emq.mint("JOB") for _ in range(50))
            mine += emq.mint_many("JOB", 50)

    threads = [threading.Thread(target=run, args=(mine,)) for mine in minted]

    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()

    assert all(mine == sorted(mine) for mine in minted)
    assert len({id for mine in minted for id in mine}) == 16_000


def test_mint_is_reentrant_for_signal_handlers() -> None:
    """A signal handler can interrupt mint() on the same thread, so a plain lock would deadlock."""
    minted: list[str] = []

    def interrupted() -> int:
        if not minted:
            minted.append("")
            minted[0] = minter.mint("JOB")
        return EPOCH_MS + 5

    minter = Minter(7, interrupted)
    thread = threading.Thread(target=lambda: minted.append(minter.mint("JOB")), daemon=True)
    thread.start()
    thread.join(10)

    assert len(minted) == 2
    assert minted[0] < minted[1]


def test_ids_keep_increasing_after_a_node_change() -> None:
    minter = Minter(900, Clock(1_000))
    first = minter.mint("JOB")

    minter.set_node(3)
    second = minter.mint("JOB")

    assert second > first
    assert emq.parse(second).node == 3


def test_leased_node_starts_its_sequence_below_that_of_an_unleased_node() -> None:
    clock = Clock(1_000, 1_001, 1_002, 1_003)
    minter = Minter(clock=clock)
    before = emq.parse(minter.mint("JOB"))

    # The lease lasts until millisecond 1,002.
    minter.lease(before.node, EPOCH_MS + 1_002)
    leased, lapsed, after = (emq.parse(minter.mint("JOB")) for _ in range(3))

    assert [id.unix_ms - EPOCH_MS for id in (before, leased, lapsed, after)] == [1_000, 1_001, 1_002, 1_003]
    assert leased.seq < 1_024
    assert before.seq >= 2_048 <= lapsed.seq == after.seq


def test_minters_with_the_same_leased_node_start_at_different_sequence_numbers() -> None:
    """A server restarted without its data can lease the same node id twice."""
    minters = [Minter(clock=Clock(1_000)) for _ in range(20)]

    for minter in minters:
        minter.lease(7, EPOCH_MS + 2_000)

    assert len({minter.mint("JOB") for minter in minters}) > 10


def test_lease_does_not_override_a_configured_node() -> None:
    minter = Minter(5, Clock(1_000))

    minter.lease(6, EPOCH_MS + 2_000)
    minter.share()

    assert (emq.parse(minter.mint("JOB")).node, emq.parse(minter.mint("JOB")).seq) == (5, 1)


@pytest.mark.parametrize("node", [-1, 1024])
def test_a_node_out_of_range_is_refused(node: int) -> None:
    with pytest.raises(emq.EmqError, match="0 to 1023"):
        Minter(node)


FORKING = """
import os, sys, emq
from emq.ids import Minter
minter = Minter(7, lambda: 1_704_067_201_000)   # a clock that stands still: only the node can differ
emq.mint("JOB"), minter.mint("JOB")
read, write = os.pipe()
if os.fork() == 0:
    os.write(write, ",".join(m("JOB") for m in (emq.mint, minter.mint) for _ in range(200)).encode())
    os._exit(0)
mine = [m("JOB") for m in (emq.mint, minter.mint) for _ in range(200)]
os.wait()
theirs = os.read(read, 65536).decode().split(",")
print(len(mine), len(theirs), len(set(mine) | set(theirs)))
"""


@pytest.mark.slow
@pytest.mark.skipif(not hasattr(os, "fork"), reason="this system has no fork")
@pytest.mark.parametrize("node", ["", "7"])
def test_a_forked_child_never_repeats_its_parents_ids(node: str) -> None:
    ran = subprocess.run(
        [sys.executable, "-c", FORKING], env={**os.environ, "EMQ_NODE": node}, capture_output=True, text=True
    )

    assert ran.stdout.split() == ["400", "400", "800"], ran.stderr


@pytest.mark.slow
@pytest.mark.parametrize(("text", "expected"), [("17", "17"), ("1024", "EMQ_NODE"), ("x", "EMQ_NODE")])
def test_emq_node_sets_the_node_id_or_raises_an_error_naming_it(text: str, expected: str) -> None:
    program = "import emq\ntry: print(emq.parse(emq.mint('JOB')).node)\nexcept emq.EmqError as e: print(e)"

    ran = subprocess.run(
        [sys.executable, "-c", program], env={**os.environ, "EMQ_NODE": text}, capture_output=True, text=True
    )

    assert ran.stdout.startswith(expected), ran.stderr
