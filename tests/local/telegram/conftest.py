"""Fixtures: a local Telegram for each test, two people, a group and a python-telegram-bot client."""

from __future__ import annotations

import ssl
from collections.abc import AsyncIterator, Awaitable, Callable
from typing import Any

import httpx
import pytest
import telegram
from telegram.request import HTTPXRequest

from codemojex.local.telegram import Group, LocalTelegram, Person
from tests.local.telegram.endpoint import endpoint

Call = Callable[..., Awaitable[tuple[int, dict[str, Any]]]]

# The server uses plain HTTP on loopback, so no client needs to load certificates or look for a proxy.
_PLAIN_HTTP = {"verify": ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), "trust_env": False}


@pytest.fixture
async def tg() -> AsyncIterator[LocalTelegram]:
    async with LocalTelegram(control=True) as local:
        yield local


def client(tg: LocalTelegram, token: str | None = None) -> telegram.Bot:
    """Return a python-telegram-bot client that is not yet initialized."""
    return telegram.Bot(
        token or tg.token,
        base_url=f"{tg.url}/bot",
        request=HTTPXRequest(connect_timeout=60, read_timeout=60, pool_timeout=60, httpx_kwargs=_PLAIN_HTTP),
        get_updates_request=HTTPXRequest(
            connect_timeout=60, read_timeout=60, connection_pool_size=8, httpx_kwargs=_PLAIN_HTTP
        ),
    )


@pytest.fixture
def ada(tg: LocalTelegram) -> Person:
    return tg.person("Ada", language_code="en", username="ada_l")


@pytest.fixture
def bo(tg: LocalTelegram) -> Person:
    return tg.person("Bo")


@pytest.fixture
def fruit(tg: LocalTelegram, ada: Person, bo: Person) -> Group:
    """A group with the bot in it. Ada is the owner and Bo is a member."""
    return tg.group("Fruit", members=[bo], admins=[ada], known=True)


@pytest.fixture
async def bot(tg: LocalTelegram) -> AsyncIterator[telegram.Bot]:
    async with client(tg) as connected:
        yield connected


@pytest.fixture
async def call(tg: LocalTelegram) -> AsyncIterator[Call]:
    """A function that calls any method with unvalidated form fields, and returns the status and body."""
    async with httpx.AsyncClient(timeout=60, **_PLAIN_HTTP) as client:

        async def call_method(method: str, **params: Any) -> tuple[int, dict[str, Any]]:
            response = await client.post(f"{tg.url}/bot{tg.token}/{method}", data=params)
            return response.status_code, response.json()

        yield call_method
