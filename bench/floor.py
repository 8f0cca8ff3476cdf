"""Measure the queue server's throughput without client overhead, as a baseline for the queue benchmarks.

The calls to emq's Lua scripts are encoded in advance and written directly to a socket.
"""

from __future__ import annotations

import socket
import statistics
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlsplit

import emq
from emq.connection.resp import INCOMPLETE, Reply, Word, checked, pack, pack_script, reader
from emq.keys import Keyspace
from emq.queue.batches import CHUNK, CLAIM_SLICE
from emq.scripts import script

MAX_CALLS_IN_FLIGHT = 4
"""The number of pipelined calls kept in flight, so that the server never waits for the client."""

_LEASE_MS = 30_000
_REMEMBER_MS = 300_000
_IDLE_S = 0.05
_BLOCK_S = 5


class BareConnection:
    """A blocking connection to the server of a ``unix://`` or ``redis://`` URL."""

    def __init__(self, url: str) -> None:
        address = urlsplit(url)
        if address.scheme == "unix":
            self._socket = socket.socket(socket.AF_UNIX)
            self._socket.connect(address.path)
        else:
            self._socket = socket.create_connection((address.hostname or "127.0.0.1", address.port or 6379))
            self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._reader = reader()

    def __enter__(self) -> BareConnection:
        return self

    def __exit__(self, *_: object) -> None:
        self._socket.close()

    def command(self, *words: Word) -> Reply:
        """Send one command and return its reply."""
        return self.exchange([pack(words)])[0]

    def load(self, name: str) -> str:
        """Load one of emq's scripts and return its SHA."""
        self.command("SCRIPT", "LOAD", script(name).text)
        return script(name).sha

    def exchange(self, calls: Sequence[bytes]) -> list[Reply]:
        """Send RESP-encoded commands and return their replies. Raise on an error reply."""
        replies: list[Reply] = []
        for sent_count, call in enumerate(calls, 1):
            self._socket.sendall(call)
            if sent_count >= MAX_CALLS_IN_FLIGHT:
                replies.append(self._read())
        return replies + [self._read() for _ in range(len(calls) - len(replies))]

    def _read(self) -> Reply:
        while (reply := self._reader.gets()) is INCOMPLETE:
            if not (data := self._socket.recv(1 << 16)):
                raise ConnectionError("the server closed the connection")
            self._reader.feed(data)
        return checked(reply)


def enqueue_rate(url: str, queue: str, jobs: int, payload: bytes) -> float:
    """Return the jobs enqueued per second, using the same batch size as ``enqueue_many``."""
    with BareConnection(url) as server:
        return _measure_rate(
            server, _pack_enqueues(server, Keyspace(queue), emq.mint_many("JOB", jobs), payload), jobs
        )


def drain_rate(url: str, queue: str, jobs: int, payload: bytes) -> float:
    """Return the jobs claimed and completed per second, in the batch sizes that a worker uses."""
    keys, ids, size = Keyspace(queue), emq.mint_many("JOB", jobs), CLAIM_SLICE["pending"]
    with BareConnection(url) as server:
        server.exchange(_pack_enqueues(server, keys, ids, payload))
        claim_call = _pack_claim(server, keys, size)
        complete_sha, calls = server.load("complete"), []
        # Jobs are claimed in id order and a first claim always gets lease token 1, so the calls that complete them can
        # also be encoded in advance.
        for offset in range(0, jobs, size):
            leases = [(id, 1, "") for id in ids[offset : offset + size]]
            calls += [
                claim_call,
                *_pack_in_chunks(complete_sha, (keys.active, keys.base), leases, _REMEMBER_MS),
            ]
        return _measure_rate(server, calls, jobs)


def script_calls(url: str, queue: str, jobs: int, payload: bytes) -> tuple[list[bytes], list[bytes]]:
    """Return one call of emq's enqueue script for each job, and the pipeline that waits for a job and claims it."""
    keys = Keyspace(queue)
    with BareConnection(url) as server:
        sha, claim_call = server.load("enqueue"), _pack_claim(server, keys, 1)
    sends = [pack_script(sha, (keys.pending, keys.base), (id, payload)) for id in emq.mint_many("JOB", jobs)]
    return sends, [pack(("BLPOP", keys.own_wake, _BLOCK_S)), claim_call]


def list_calls(url: str, queue: str, jobs: int, payload: bytes) -> tuple[list[bytes], list[bytes]]:
    """Return the equivalent of `script_calls` for a plain list."""
    return [pack(("LPUSH", queue, payload))] * jobs, [pack(("BLPOP", queue, _BLOCK_S))]


def round_trip_rate(url: str, calls: Sequence[bytes]) -> float:
    """Return the calls per second when each one waits for its reply."""
    with BareConnection(url) as server:
        started_at = time.perf_counter()
        for call in calls:
            server.exchange((call,))
        return len(calls) / (time.perf_counter() - started_at)


def pickup_s(url: str, sends: Sequence[bytes], receive: Sequence[bytes]) -> float:
    """Return the median time from sending a job until another connection, blocked in ``receive``, has it."""
    with BareConnection(url) as producer, BareConnection(url) as consumer, ThreadPoolExecutor(1) as thread:

        def wait_for_job() -> float:
            if not all(consumer.exchange(receive)):
                raise RuntimeError("the waiting connection received no job")
            return time.perf_counter()

        latencies = []
        for send in sends:
            received_at = thread.submit(wait_for_job)
            time.sleep(_IDLE_S)
            sent_at = time.perf_counter()
            producer.exchange((send,))
            latencies.append(received_at.result() - sent_at)
    return statistics.median(latencies)


def _pack_claim(server: BareConnection, keys: Keyspace, size: int) -> bytes:
    claim_keys = (keys.pending, keys.ring, keys.active, keys.base)
    return pack_script(server.load("claim"), claim_keys, (_LEASE_MS, size, "pending", 0, 0, 0))


def _pack_enqueues(server: BareConnection, keys: Keyspace, ids: Sequence[str], payload: bytes) -> list[bytes]:
    return _pack_in_chunks(server.load("enqueue"), (keys.pending, keys.base), [(id, payload) for id in ids])


def _pack_in_chunks(
    sha: str, keys: Sequence[str], items: Sequence[Sequence[Word]], *leading_args: Word
) -> list[bytes]:
    return [
        pack_script(
            sha, keys, (*leading_args, *(word for item in items[offset : offset + CHUNK] for word in item))
        )
        for offset in range(0, len(items), CHUNK)
    ]


def _measure_rate(server: BareConnection, calls: Sequence[bytes], jobs: int) -> float:
    started_at = time.perf_counter()
    replies = server.exchange(calls)
    elapsed_s = time.perf_counter() - started_at
    if (success_count := sum(reply.count(1) for reply in replies)) != jobs:
        raise RuntimeError(f"only {success_count} of {jobs} jobs succeeded")
    return jobs / elapsed_s
