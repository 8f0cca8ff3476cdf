"""A relay's error may quote the request's path, which contains the token."""

from __future__ import annotations

import asyncio
import json
from functools import partial
from urllib.parse import quote

import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer

from codemojex.local.telegram import LocalTelegram
from codemojex.net.bot_api import AiohttpRequest
from tests.support.commands import run_codemojex

TOKEN = "7000000001:hush-Token_OfNoBotInTheWorld0000000"
PATH = f"/hush.prefix/bot{TOKEN}/getMe"


def relay(body: str, status: int = 400) -> TestServer:
    """Return a server that answers every request with ``body``."""

    async def answer(_: web.Request) -> web.Response:
        return web.Response(text=body, status=status)

    app = web.Application()
    app.router.add_route("*", "/{path:.*}", answer)
    return TestServer(app)


def error_body(description: str) -> str:
    return json.dumps({"ok": False, "error_code": 400, "description": description})


async def fetch(body: str, status: int = 400) -> bytes:
    async with relay(body, status) as server, AiohttpRequest() as request:
        return (await request.do_request(str(server.make_url(PATH)), "POST"))[1]


@pytest.mark.parametrize(
    "body",
    [
        error_body(f"No route for {PATH}"),
        error_body(f"No route for {PATH}").replace("/", "\\/"),
        error_body(f"No route for {quote(PATH, safe='')}"),
        error_body(f"No route for {quote(quote(PATH)).lower()}"),
        error_body(f"No route for {PATH[:40]}..."),
        error_body(f"No route for the token {TOKEN}"),
    ],
    ids=["plain", "escaped", "encoded", "encoded twice", "truncated", "token alone"],
)
async def test_an_error_loses_the_token_and_the_path_before_it(body):
    payload = await fetch(body)

    description = AiohttpRequest.parse_json_payload(payload)["description"]
    assert (b"hush" in payload, "hush" in description) == (False, False)
    assert description.startswith("No route for ")


async def test_other_errors_and_all_results_are_unchanged():
    error = error_body("Bad Request: chat 17000000001:x not found")
    result = json.dumps({"ok": True, "result": PATH})

    assert (await fetch(error), await fetch(result, 200)) == (error.encode(), result.encode())


@pytest.mark.slow
@pytest.mark.parametrize("command", ["init", "webhook info", "doctor --preflight"])
async def test_a_command_shows_the_error_without_the_token(command, short_folder):
    async with relay(error_body(f"No route for {PATH}")) as server:
        settings = {"TELEGRAM_TOKEN": TOKEN, "TELEGRAM_API_URL": str(server.make_url("/hush.prefix"))}
        done = await asyncio.to_thread(
            partial(run_codemojex, *command.split(), home=short_folder, **settings)
        )

    output = done.stdout + done.stderr
    assert (done.returncode, "No route" in output, "hush" in output) == (1, True, False)


@pytest.mark.slow
async def test_a_token_in_the_webhooks_address_is_not_printed(short_folder):
    async with LocalTelegram(TOKEN) as telegram:
        settings = {"TELEGRAM_TOKEN": TOKEN, "TELEGRAM_API_URL": telegram.url, "WEBHOOK_SECRET": "secret"}
        run = partial(run_codemojex, home=short_folder, WEBHOOK_URL=f"https://127.0.0.1/{TOKEN}", **settings)
        for command in ("set", "set --json", "info", "info --json"):
            done = await asyncio.to_thread(run, "webhook", *command.split())
            assert ("https://127.0.0.1/***" in done.stdout, "hush" in done.stdout) == (True, False), done
