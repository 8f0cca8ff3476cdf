"""emq's call forms from 80f80da behave as they did. The test configuration turns any warning into an error."""

import pytest

import emq
from emq.console import Site
from emq.metrics import of_queue
from emq.support.clock import now
from emq.testing import held_job
from tests.support.waiting import until


@pytest.fixture
async def conn(valkey_url):
    async with await emq.connect(valkey_url) as conn:
        yield conn


@pytest.mark.parametrize("positional", [0, 1, 2])
@pytest.mark.parametrize("keyword", ["each", "batch"])
async def test_worker_takes_a_connector_and_a_queue_name(conn, queue, keyword, positional):
    async def handle(_):
        pass

    await conn.queue(queue).enqueue(emq.mint("JOB"), b"")
    arguments = [("conn", conn), ("queue", queue), (keyword, handle)]

    worker = emq.Worker(*dict(arguments[:positional]).values(), **dict(arguments[positional:]))
    await worker.run(until_empty=True)

    assert worker.stats.completed == 1


async def test_worker_with_a_connector_alone_asks_for_a_queue_name(conn):
    with pytest.raises(emq.MalformedQueue):
        emq.Worker(conn)


async def test_of_queue_takes_a_connector_and_a_queue_name(conn, queue):
    jobs = emq.Jobs(conn, queue)
    await jobs.enqueue(emq.mint("JOB"), b"")

    assert (await of_queue(conn, jobs.queue))[0].samples[queue, "pending"] == 1


def test_group_accepts_either_the_number_or_the_of_argument_but_not_both():
    assert emq.group("USR", number=7) == emq.group("USR", of=7)
    with pytest.raises(TypeError, match="of or number"):
        emq.group("USR", of=7, number=8)


def test_uncertain_takes_a_message_and_a_reason():
    error = emq.Uncertain(message="cut off; retry", reason="cut off", verdicts=[emq.ENQUEUED, None])

    assert (str(error), error.reason, error.verdicts) == ("cut off; retry", "cut off", [emq.ENQUEUED, None])


async def test_held_job_can_be_built_from_seven_fields():
    job = emq.HeldJob(*held_job("letter")[:7])

    assert job.payload == b"letter"
    with pytest.raises(AttributeError, match="held_job"):
        await job.progress(1)


def test_set_node_until_stops_minting_at_that_time():
    minter = emq.Minter(1)
    minter.set_node(2, until=now() + 3600)
    assert emq.parse(minter.mint("JOB")).node == 2

    minter.set_node(2, until=now())
    with pytest.raises(emq.NodeLapsed):
        minter.mint_many("JOB", 2)

    minter.set_node(3)
    assert emq.parse(minter.mint("JOB")).node == 3


async def test_lease_node_returns_the_node_of_the_process(conn):
    async with await emq.lease_node(conn) as lease:
        assert emq.parse(emq.mint("JOB")).node == lease.number
    assert emq.is_valid(emq.mint("JOB"))


async def test_lease_node_gives_each_minter_its_own_node_until_released(conn):
    first, second = emq.Minter(0), emq.Minter(0)

    async with await emq.lease_node(conn, minter=first), await emq.lease_node(conn, minter=second):
        assert emq.parse(first.mint("JOB")).node != emq.parse(second.mint("JOB")).node

    with pytest.raises(emq.NodeLapsed):
        first.mint("JOB")


async def test_leased_minter_switches_node_id_when_another_process_takes_its_lease(conn):
    async with await emq.lease_node(conn, 0.3, minter=emq.Minter(0)) as lease:
        taken = lease.number
        await conn.command("SET", f"{{emq}}:node:{taken}", "another process", "EX", 60)

        await until(lambda: lease.number != taken)

        assert await conn.command("GET", f"{{emq}}:node:{taken}") == b"another process"


async def test_site_history_keeps_its_legacy_attribute_names(conn, queue):
    history = Site(conn, [queue]).known

    await history.look_at_all()

    assert (len(history.looks[queue]), history.trouble) == (1, "")
    assert await history.look(queue) is not None
