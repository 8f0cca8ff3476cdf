"""`App.buffer` through lost replies, refusals and outages: no call is lost, and none overtakes another."""

from __future__ import annotations

import asyncio
import contextlib
import random
from datetime import timedelta

import pytest

import emq
from emq.app.buffer import burst, pending
from emq.app.call import as_batch
from emq.queue.ordering import ordered_parts
from emq.queue.outgoing import RESEND_WITHIN_S, Batch, send_batch
from tests.emq.core.makers import load_scripts
from tests.emq.tasks.buffers import Shop
from tests.support.log_events import records
from tests.support.proxy import FaultProxy
from tests.support.servers import Kind
from tests.support.waiting import WITHIN_S, eventually, until

FULL = emq.Refused("OOM", "the server is full")
BROKEN_LANE = emq.group("BAD", 1)


@pytest.fixture(autouse=True)
def short_pauses(monkeypatch):
    monkeypatch.setattr("emq.backoff.OUTAGE_FIRST_DELAY_MS", 1)
    monkeypatch.setattr("emq.backoff.OUTAGE_MAX_DELAY_MS", 2)


@pytest.fixture
def shop(valkey_url, queue):
    with Shop(valkey_url, queue) as shop:
        yield shop


@pytest.fixture
def script(monkeypatch):
    """A list of functions, each of which replaces `send_batch` for one request. Later requests are sent as usual."""
    senders = []
    monkeypatch.setattr(burst, "send_batch", lambda *args: (senders.pop(0) if senders else send_batch)(*args))
    return senders


def broken_key(shop):
    """Return the key of `BROKEN_LANE`. While it holds a string, the server refuses that lane's calls permanently."""
    return f"{emq.Keyspace(shop.queue).base}g:{BROKEN_LANE}:pending"


def add_as_one_burst(shop, calls, **options):
    """Add the calls from the producer's thread, which cannot send any of them meanwhile."""

    async def add_all(_):
        for call in calls:
            buffer.add(call)

    with shop.app.buffer(**options) as buffer:
        shop.record.queue.call(add_all)


async def lose_the_reply(conn, batch):
    await send_batch(conn, batch)
    raise emq.Uncertain("the reply was lost")


async def refuse_the_first_call(conn, batch):
    verdicts, holders = await send_batch(conn, Batch._make(column[1:] for column in batch))
    return [FULL, *verdicts], ["", *holders]


async def refuse_the_first_call_and_lose_the_reply(conn, batch):
    await lose_the_reply(conn, Batch._make(column[1:] for column in batch))


async def refuse_all(_, batch):
    return [FULL] * len(batch.ids), batch.ids


def test_a_timeout_stops_the_buffer_and_enqueue_many_finishes_the_work(shop, script, caplog):
    *calls, later = shop.calls(4)
    script += [refuse_all] * 10_000
    with contextlib.ExitStack() as block:
        buffer = block.enter_context(shop.app.buffer(timeout=timedelta(milliseconds=30)))
        shop.record.queue.call(lambda _: asyncio.sleep(0, [buffer.add(call) for call in calls]))
        with pytest.raises(emq.NotLanded) as at_flush:
            buffer.flush()
        script.clear()
        with pytest.raises(emq.NotLanded) as at_add:
            buffer.add(later)
        with pytest.raises(emq.NotLanded) as at_exit:
            block.close()

    assert at_flush.value.calls == at_exit.value.calls == calls
    assert at_add.value.calls == [*calls, later]
    assert not shop.stored([*calls, later])
    assert [record.levelname for record in eventually(lambda: records(caplog, "emq.buffer.not_landed"))] == [
        "ERROR"
    ]
    shop.app.enqueue_many(at_add.value.calls)
    assert len(shop.stored([*calls, later])) == 4


@pytest.mark.parametrize("error", [None, ValueError("a bad row")])
def test_a_permanent_refusal_names_its_call_and_is_not_hidden_by_the_block_s_error(shop, error):
    good, bad = shop.record.prepare(1), shop.record.using(lane=BROKEN_LANE).prepare(2)
    shop.record.queue.call(lambda queue: queue.conn.command("SET", broken_key(shop), "not a sorted set"))
    with pytest.raises(emq.NotLanded) as caught, shop.app.buffer(timeout=None) as buffer:  # noqa: PT012
        shop.record.queue.call(lambda _: asyncio.sleep(0, [buffer.add(bad), buffer.add(good)]))
        if error:
            raise error

    assert (caught.value.calls, caught.value.uncertain, caught.value.__context__) == ([bad], set(), error)
    assert ([*caught.value.refused], shop.stored([good, bad])) == ([bad.id], {good.id})


def test_the_error_of_an_add_leaves_the_block_with_that_add_s_call(shop, script):
    async def forbid(_, batch):
        return [emq.Refused("NOPERM")], batch.ids

    first, second = shop.calls(2)
    script.append(forbid)
    with pytest.raises(emq.NotLanded) as caught, shop.app.buffer() as buffer:  # noqa: PT012
        with contextlib.suppress(emq.NotLanded):
            buffer.add(first)
            buffer.flush()
        buffer.add(second)

    assert caught.value.calls == [first, second]


@pytest.mark.slow
@pytest.mark.parametrize("own_real_server", [Kind.VALKEY], indirect=True)
def test_a_call_above_the_server_s_limit_is_refused_alone(own_real_server):
    own_real_server.command("CONFIG", "SET", "proto-max-bulk-len", "1mb")
    with Shop(own_real_server.url, "default") as shop:
        calls = [shop.record.prepare(1), shop.record.prepare(2, "x" * 1_200_000), shop.record.prepare(3)]
        with pytest.raises(emq.NotLanded) as caught:
            add_as_one_burst(shop, calls, timeout=None)

        assert (caught.value.calls, caught.value.refused[calls[1].id].code) == ([calls[1]], "size")
        assert shop.stored(calls) == {calls[0].id, calls[2].id}


def test_a_wrong_password_stops_the_buffer_at_once(valkey_url, queue):
    with Shop(valkey_url.replace("://", "://nobody:wrong@"), queue) as shop:
        (call,) = shop.calls(1)
        with pytest.raises(emq.NotLanded) as caught, shop.app.buffer(timeout=WITHIN_S) as buffer:
            buffer.add(call)

    assert caught.value.refused[call.id].code == "WRONGPASS"
    assert isinstance(caught.value.__cause__, emq.ServerRefused)


@pytest.mark.parametrize(
    ("task", "elapsed_s", "first_send", "is_resent"),
    [
        ("charge", RESEND_WITHIN_S / 2 - 0.1, lose_the_reply, True),
        ("charge", RESEND_WITHIN_S / 2, lose_the_reply, False),
        ("flow", RESEND_WITHIN_S, lose_the_reply, False),
        ("flow", RESEND_WITHIN_S, refuse_all, False),
        ("charge", RESEND_WITHIN_S, refuse_all, True),
        ("record", RESEND_WITHIN_S, lose_the_reply, True),
    ],
)
def test_a_single_attempt_that_may_have_landed_is_not_resent_late(
    shop, script, monkeypatch, task, elapsed_s, first_send, is_resent
):
    script += [first_send] * 2
    monkeypatch.setattr(burst, "now", lambda: (2 - len(script)) * elapsed_s)
    call = (
        shop.record.prepare(1).after(shop.charge.prepare(2))
        if task == "flow"
        else getattr(shop, task).prepare(1)
    )

    if is_resent:
        add_as_one_burst(shop, [call], timeout=None)
        assert shop.stored([call])
    else:
        with pytest.raises(emq.NotLanded) as caught:
            add_as_one_burst(shop, [call], timeout=None)
        assert (caught.value.calls, caught.value.uncertain) == ([call], {call.id})


@pytest.mark.parametrize("fault", [refuse_the_first_call, refuse_the_first_call_and_lose_the_reply])
def test_a_resend_never_replaces_a_debounced_call_with_an_older_one(shop, script, fault):
    debounced = shop.record.using(key="page", debounce=60)
    old, new, other = (
        debounced.prepare(1),
        debounced.prepare(2),
        shop.record.using(key="x", debounce=60).prepare(3),
    )
    script += [fault, lose_the_reply]

    add_as_one_burst(shop, [old, new, other])

    assert (shop.number_of(new.id), shop.number_of(other.id)) == (2, 3)


def test_the_last_debounced_call_wins_although_the_durations_differ(shop):
    calls = [
        shop.record.using(key="page", debounce=seconds).prepare(n) for n, seconds in enumerate([60, 90, 60])
    ]

    add_as_one_burst(shop, calls)

    assert shop.number_of(calls[0].id) == 2


def test_no_call_of_a_lane_lands_before_a_refused_earlier_one(shop, script):
    calls = [shop.record.using(lane="ada").prepare(number) for number in range(250)]
    requests = []

    def noting(send):
        return lambda conn, batch: requests.append(batch.ids) or send(conn, batch)

    script += map(noting, [send_batch, refuse_all, lose_the_reply, send_batch, send_batch])

    add_as_one_burst(shop, calls)

    ids = [call.id for call in calls]
    assert requests == [ids[:100], ids[100:200], ids[100:200], ids[100:200], ids[200:]]


def test_a_permanent_refusal_holds_back_later_calls_while_a_transient_one_is_resent(shop, script):
    refused, resent = (shop.record.using(lane=lane).prepare(0) for lane in ("ada", "bo"))
    later = shop.record.using(lane="ada", key="later").prepare(0)  # its key needs a request of its own

    async def refuse_both(_, batch):
        return [emq.Refused("NOPERM"), FULL], batch.ids

    script.append(refuse_both)
    with pytest.raises(emq.NotLanded) as raised:
        add_as_one_burst(shop, [refused, resent, later])

    assert (raised.value.calls, shop.record.queue.counts().waiting) == ([refused, later], 1)


@pytest.mark.parametrize(
    ("options", "text", "sizes"),
    [
        ([{}] * 300, "", [300]),
        ([{"lane": "a"}] * 201, "", [100, 100, 1]),
        ([{"lane": "a"}] * 3, "é" * 15_000, [2, 1]),
        ([{"lane": "a"}] * 2, "x" * 70_000, [1, 1]),
        ([{"lane": number} for number in range(300)], "", [300]),
        ([{"lane": "a"}, {"lane": "a", "queue": "other"}] * 100, "", [200]),
        ([{"lane": "a", "key": str(number)} for number in range(300)], "", [300]),
        ([{"lane": "a", "key": "k"}, {"lane": "b"}, {"lane": "a"}], "", [2, 1]),
        ([{"lane": "a", "delay": 60}, {"lane": "a"}] * 100, "", [200]),
        ([{"priority": 1}, {"priority": 1, "key": "k"}] * 150, "", [300]),
        ([{"key": "k", "debounce": 1}] * 300, "", [300]),
        ([{"key": "k"}, {"key": "k", "ttl": 1}], "", [1, 1]),
    ],
    ids=lambda value: str(value)[:24],
)
def test_a_batch_is_split_only_where_a_call_could_overtake_another(options, text, sizes):
    with Shop("redis://127.0.0.1:1", "default") as shop:
        batch = as_batch([shop.record.using(**each).prepare(0, text) for each in options])

    assert [len(batch.ids[part]) for part in ordered_parts(batch)] == sizes


class Weather:
    """Arms a random fault of the proxy or the server before each request that a buffer sends."""

    def __init__(self, seed, server, proxy):
        self.is_hopeless, self._falls_silent = False, seed % 2 == 0
        self._random, self._server, self._proxy = random.Random(seed), server, proxy
        self._loop = asyncio.get_running_loop()

    async def send_batch(self, conn, batch):
        faults = ["lost reply", "cut", "outage", "full"]
        fault = self._random.choice(faults if self.is_hopeless else [*faults, *[None] * 6])
        if self.is_hopeless and self._falls_silent:
            await send_batch(conn, batch)
            await asyncio.Event().wait()
        elif fault == "lost reply":
            self._proxy.cut_after_commands(1, deliver=self._random.random() < 0.3)
        elif fault == "cut":
            self._proxy.cut_after_bytes(self._random.randint(1, 600))
        elif fault == "outage":
            self._proxy.refuse()
            self._loop.call_soon_threadsafe(self._proxy.cut)
        elif fault == "full":
            self._server.command("CONFIG", "SET", "maxmemory", 1)
        try:
            if (
                fault == "outage"
            ):  # the buffer's timeout can cancel this wait, and the outage must end then too
                await until(lambda: not self._proxy.open_connections)
            return await send_batch(conn, batch)
        finally:
            self._proxy.heal()
            self._server.command("CONFIG", "SET", "maxmemory", 0)


def random_call(shop, rng, number):
    options = rng.choice([{}, {}, {"lane": "a"}, {"lane": "b"}, {"delay": 600}, {"key": str(number)}])
    call = shop.record.using(**options).prepare(number)
    return call.after(shop.charge.prepare(number)) if not options and rng.random() < 0.2 else call


@pytest.mark.slow
@pytest.mark.parametrize("own_real_server", [Kind.VALKEY], indirect=True)
@pytest.mark.parametrize(
    "seeds", [range(15), pytest.param(range(15, 150), marks=pytest.mark.thorough)], ids=str
)
async def test_each_call_is_on_the_server_or_in_the_error_or_counted_in_the_log(
    own_real_server, monkeypatch, caplog, seeds
):
    for name, value in {"MAX_CALLS": 12, "BURST_CALLS": 6, "INTERRUPTED_WAIT_S": 0.002}.items():
        monkeypatch.setattr(pending, name, value)
    await load_scripts(own_real_server.url)
    outcomes = set()
    for seed in seeds:
        caplog.clear()
        async with FaultProxy(own_real_server.url) as proxy:
            weather = Weather(seed, own_real_server, proxy)
            monkeypatch.setattr(burst, "send_batch", weather.send_batch)
            shop = Shop(proxy.url, f"seed{seed}", own_real_server.url)
            try:
                outcomes.add(await check_one_block(shop, weather, own_real_server, seed, caplog))
            finally:
                await asyncio.to_thread(shop.close)

    assert outcomes == {"landed", "raised", "logged"}


async def check_one_block(shop, weather, server, seed, caplog):
    """Add random calls under random faults until the seed's ending, and check what became of each call."""
    rng, added, error, is_interrupted = random.Random(seed), [], None, False
    ending = ["none", "timeout", "refusal", "cancellation", "ctrl-c"][seed % 5]
    turning_point = rng.randrange(30)
    server.command("SET", broken_key(shop), "not a sorted set")
    try:
        async with shop.app.buffer(timeout=0.05 if ending == "timeout" else None) as buffer:
            for number in range(40):
                if number == turning_point and ending == "refusal":
                    added.append(shop.record.using(lane=BROKEN_LANE).prepare(number))
                    await buffer.add(added[-1])
                elif number == turning_point and ending != "none":
                    weather.is_hopeless = True
                    if ending == "ctrl-c":
                        raise KeyboardInterrupt
                    if ending == "cancellation":
                        asyncio.get_running_loop().call_soon(asyncio.current_task().cancel)
                added.append(random_call(shop, rng, number))
                await buffer.add(added[-1])
                if rng.random() < 0.1:
                    await buffer.flush()
                    assert len(shop.stored(added)) == len(added), seed
            await buffer.flush()
            await asyncio.sleep(0)
    except emq.NotLanded as caught:
        error = caught
    except (KeyboardInterrupt, asyncio.CancelledError):
        asyncio.current_task().uncancel()
        is_interrupted = True

    stored = shop.stored(added)
    missing = [call for call in added if call.id not in stored]
    if error is not None:
        assert ending in ("timeout", "refusal"), seed
        assert error.calls == [call for call in added if call in error.calls], seed
        assert {*missing} <= {*error.calls}, seed
        assert shop.stored(error.calls) <= error.uncertain, seed
        assert error.refused.keys() | error.uncertain <= {call.id for call in error.calls}, seed
        server.command("DEL", broken_key(shop))
        await shop.app.aenqueue_many(error.calls)
        assert len(shop.stored(added)) == len(added), seed
        return "raised"
    if not missing:
        return "landed"
    assert is_interrupted, seed
    (record,) = await until(lambda: records(caplog, "emq.buffer.not_landed"))
    with pytest.raises(emq.NotLanded) as later:
        await buffer.flush()
    assert {*missing} <= {*later.value.calls}, seed
    assert shop.stored(later.value.calls) <= later.value.uncertain, seed
    assert record.args[0] == len(later.value.calls), seed
    return "logged"
