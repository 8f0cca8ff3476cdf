"""Reprs and error messages identify the object or job, and never show a password."""

from __future__ import annotations

import pickle

import pytest

import emq
from emq.backoff import doubling, full_jitter
from emq.embedded.server import EmbeddedServer
from emq.errors import WrongState
from emq.ids import Minter, process_minter
from emq.keys import Keyspace
from emq.queue.views import dead_letter
from emq.scripts import script
from emq.testing import held_job
from emq.worker.leasing.lease_keeper import LeaseKeeper

ID = "JOB0KHTOWnGLuA"


async def handle(job: emq.HeldJob) -> None: ...


async def test_reprs_name_the_queue_and_server_without_the_password(valkey_url: str) -> None:
    # A user without a password accepts any password.
    here = valkey_url.partition("?")[0]

    async with emq.connect(f"{valkey_url}&username=default&password=hunter2") as conn:
        mail = conn.queue("mail")

        assert repr(conn) == f"<Connector to {here}>"
        assert repr(mail) == f"<Queue mail on {here}>"
        assert repr(mail.lanes) == f"<Lanes of mail on {here}>"
        assert repr(mail.dead_letters) == f"<DeadLetters of mail on {here}>"
        assert repr(mail.admin) == f"<Admin of mail on {here}>"
        assert repr(mail.events) == f"<Events of mail on {here}>"
        assert repr(emq.Worker(mail, handle)) == "<Worker of mail, 0 jobs held>"
        assert repr(LeaseKeeper(conn.url, "mail")) == "<LeaseKeeper of mail, 0 leases>"
        assert repr(conn.link._node) == f"<NodeKeeper of node {process_minter().node}>"
    assert repr(conn) == f"<Connector to {here}, closed>"


def test_sync_producer_reprs_name_the_queue_and_server_without_the_password() -> None:
    producer = emq.sync.Producer("redis://ada:hunter2@127.0.0.1:1/0")
    mail = producer.queue("mail")

    assert repr(producer) == "<Producer to redis://127.0.0.1:1/0>"
    assert repr(mail) == "<Queue of mail on redis://127.0.0.1:1/0>"
    assert repr(mail.lanes) == "<Lanes of mail on redis://127.0.0.1:1/0>"


def test_value_reprs_are_short_and_informative() -> None:
    assert repr(emq.Claim(ID, b"a letter", 2)) == f"<Claim of {ID}, token 2: 8 bytes>"
    assert repr(emq.Result("x" * 1_000)) == "<Result of 1,000 bytes>"
    job = held_job('{"task":"send","arguments":{"token":"hunter2"}}', id=ID, max_attempts=3)
    assert repr(job) == f"<HeldJob {ID} (task send), attempt 1 of 3>"
    assert repr(Minter(7)) == "<Minter on node 7>"
    assert repr(Keyspace("mail")) == "<Keyspace emq:{mail}:*>"
    assert repr(full_jitter(doubling(first_ms=1, cap_ms=9))) == "full_jitter(doubling(first_ms=1, cap_ms=9))"
    assert "0x" not in repr(emq.WorkerOptions())
    assert "redis.call" not in repr(script("enqueue"))
    assert "letter'" not in repr(dead_letter(ID, {"payload": b"a letter"}))


CLASSES = {name: value for name in emq.__all__ if isinstance(value := getattr(emq, name), type)}
CLASSES["EmbeddedServer"] = EmbeddedServer


def test_every_public_class_defines_a_repr() -> None:
    assert [name for name, kind in CLASSES.items() if kind.__repr__ is object.__repr__] == []


async def test_job_errors_name_the_job(conn: emq.Connector, queue: str) -> None:
    jobs, id = conn.queue(queue), emq.mint("JOB")
    await jobs.enqueue(id, b"")

    for kind, failing_call in (
        (emq.ServerRefused, jobs.enqueue("JOB-what", b"")),
        (emq.Stale, jobs.complete(id, 7)),
        (emq.Gone, jobs.complete(emq.mint("JOB"), 1)),
        (WrongState, jobs.dead_letters.requeue(id)),
        (emq.Gone, jobs.admin.remove(emq.mint("JOB"))),
    ):
        with pytest.raises(kind, match=r"JOB[\w-]+.* ") as raised:
            await failing_call
        assert "stale: stale" not in str(raised.value).lower()


def test_uncertain_message_counts_items_not_script_calls() -> None:
    cut = emq.Uncertain("the line broke", verdicts=[emq.ENQUEUED, None, None], replies=[[1, 1, 1]])

    assert str(cut).startswith("the line broke; 1 of 3 outcomes are known. ")
    assert str(pickle.loads(pickle.dumps(cut))) == str(cut)  # noqa: S301
