"""Sends reuse idle connections, and a connection that has died meanwhile neither loses nor repeats a message."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable

import pytest
from aiohttp.client_proto import ResponseHandler
from aiohttp.web import RequestHandler

from codemojex.outbound.notifier import RESEND_DELAY_S
from tests.outbound.harness import Harness
from tests.support.waiting import until

pytestmark = pytest.mark.slow


@pytest.fixture
def pass_time(monkeypatch: pytest.MonkeyPatch) -> Callable[[float], None]:
    """Return a function that ages the idle connections by some seconds."""
    offsets: list[float] = []
    monkeypatch.setattr("aiohttp.connector.monotonic", lambda: time.monotonic() + sum(offsets))
    return offsets.append


def idle_connections(harness: Harness) -> list[ResponseHandler]:
    pools = harness.bot.request._session.connector._conns.values()
    return [connection for pool in pools for connection, _ in pool]


async def open_connections(harness: Harness, count: int) -> None:
    while len(idle_connections(harness)) < count:
        await asyncio.gather(*(harness.bot.get_me() for _ in range(count)))


def break_connections(harness: Harness) -> None:
    """Like a NAT gateway that has forgotten the connections, reset each when its next request arrives."""
    for handler in harness.tg._runner.server.connections:
        handler.transport.set_protocol(_ResetOnRequest(handler))


async def send(harness: Harness, chat_id: int) -> None:
    ref = await harness.write_text(chat_id, "hello")
    async with harness.running():
        await harness.wait_settled(ref)


async def test_messages_twenty_seconds_apart_share_a_connection(harness: Harness, pass_time) -> None:
    ada = await harness.person()
    await send(harness, ada.id)
    kept = idle_connections(harness)

    pass_time(20)
    await send(harness, ada.id)

    assert kept
    assert set(idle_connections(harness)) == set(kept)


async def test_a_connection_that_the_server_has_closed_costs_no_attempt(harness: Harness) -> None:
    ada = await harness.person()
    await open_connections(harness, 1)
    for handler in harness.tg._runner.server.connections:
        handler.transport.close()
    await until(lambda: not any(connection.is_connected() for connection in idle_connections(harness)))

    ref = await harness.write_text(ada.id, "hello")
    async with harness.running():
        await harness.wait_settled(ref)

    assert (harness.sent_to(ada.id), (await harness.row(ref)).sends) == (["hello"], 1)


async def test_a_message_arrives_once_if_every_idle_connection_has_died_unnoticed(harness: Harness) -> None:
    ada = await harness.person()
    await open_connections(harness, 4)
    break_connections(harness)

    ref = await harness.write_text(ada.id, "hello")
    async with harness.running() as notifier:
        await until(lambda: notifier.counts.unknown == 1)
        harness.clock.advance(RESEND_DELAY_S)
        await harness.wait_settled(ref)

    assert harness.sent_to(ada.id) == ["hello"]


async def test_a_reminder_does_not_risk_its_only_attempt_on_an_old_connection(
    harness: Harness, pass_time
) -> None:
    ada = await harness.person()
    await open_connections(harness, 1)
    pass_time(20)
    break_connections(harness)

    ref = await harness.write(ada.id, "reminder", {"now": 0, "ends_at": 3_600, "streak": 3, "last": False})
    async with harness.running() as notifier:
        await until(lambda: notifier.counts.unknown or harness.sent_to(ada.id))
        assert not notifier.counts.unknown
        await harness.wait_settled(ref)

    assert len(harness.sent_to(ada.id)) == 1


class _ResetOnRequest(asyncio.Protocol):
    def __init__(self, handler: RequestHandler) -> None:
        self._handler = handler

    def data_received(self, data: bytes) -> None:
        self._handler.transport.abort()

    def connection_lost(self, exc: Exception | None) -> None:
        self._handler.connection_lost(exc)
