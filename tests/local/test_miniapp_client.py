"""The Mini App client against a scripted server: what it retries, and how it reads a stream."""

from __future__ import annotations

import contextlib

import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer

from codemojex.local.miniapp_client import ApiError, MiniAppClient, open_http

DROP = object()


def refusal(status, reason, **headers):
    return web.json_response({"error": {"reason": reason, "message": "No."}}, status=status, headers=headers)


@contextlib.asynccontextmanager
async def scripted(*responses):
    """Yield a client whose server sends ``responses`` in order, and the headers of the requests received."""
    received = []

    async def respond(request):
        received.append(request.headers)
        response = responses[len(received) - 1]
        if response is DROP:
            request.transport.abort()
            return web.Response()
        return response

    app = web.Application()
    app.router.add_route("*", "/app/api/{rest:.*}", respond)
    async with TestServer(app) as server, open_http() as http:
        yield MiniAppClient(http, str(server.make_url("/app")), "signed"), received


async def test_guess_is_resent_with_the_same_key_while_its_outcome_is_uncertain():
    receipt = web.json_response({"number": 1}, status=202)
    async with scripted(DROP, web.Response(status=502, text="Bad Gateway"), receipt) as (client, received):
        assert await client.guess(1, "🍎🍌") == {"number": 1}

    assert client.retries == 2
    assert len({each["Idempotency-Key"] for each in received}) == 1
    assert {each["Authorization"] for each in received} == {"tma signed"}


@pytest.mark.parametrize(("status", "headers"), [(422, {}), (429, {"Retry-After": "3600"})])
async def test_call_raises_a_final_error_or_one_whose_wait_exceeds_the_limit(status, headers):
    async with scripted(refusal(status, "nope", **headers)) as (client, received):
        with pytest.raises(ApiError) as raised:
            await client.call("GET", "api/session")

    assert (raised.value.status, raised.value.reason, len(received)) == (status, "nope", 1)


async def test_follow_skips_comments_and_cut_off_events_and_reconnects_until_refused():
    first = web.Response(
        text=': ping\n\nevent: game\r\ndata: {"id":\r\ndata: 1}\r\n\r\nevent: game\ndata: {"i'
    )
    second = web.Response(text="event: room\ndata: null\n\n")
    seen = []

    async def follow(client):
        async for event in client.follow(1):
            seen.append((event.name, event.data))

    async with scripted(first, second, refusal(403, "banned")) as (client, _):
        with pytest.raises(ApiError, match="banned"):
            await follow(client)

    assert seen == [("game", {"id": 1}), ("room", None)]
