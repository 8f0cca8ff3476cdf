"""A bot that may open few files keeps playing while idle and slow clients crowd its listeners."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import re
import resource
import socket
import sys
import time
from pathlib import Path

import pytest

from codemojex.local.miniapp_client import MiniAppClient, open_http
from codemojex.local.telegram.init_data import sign
from tests.support.ports import free_ports
from tests.system.deployment import TOKEN
from tests.system.messages import HARD_GAME_STARTED

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="reads the bot's memory from /proc")

CLIENTS = 1_000
START = b"POST /api/games HTTP/1.1\r\nHost: x\r\n"
INIT_DATA = sign(TOKEN, {"id": 4_242, "first_name": "Eve"}, auth_date=time.time())
UNFINISHED = [
    b"",
    START,
    START + b"Cookie: " + b"x" * 60_000,
    START + b"X: %b\r\n" % (b"x" * 65_000) * 3,
    START + b"Authorization: tma %b\r\nContent-Length: 4000\r\n\r\n{" % INIT_DATA.encode(),
    b"GET /live HTTP/1.1\r\nHost: x\r\n\r\n",  # and then idle
]


@pytest.fixture
def many_files():
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, min(hard, 8 * CLIENTS)), hard))


def mebibytes(pid, field):
    return int(re.search(rf"{field}:\s+(\d+)", Path(f"/proc/{pid}/status").read_text())[1]) / 1_024


def crowd(clients, port):
    for data in itertools.islice(itertools.cycle(UNFINISHED), CLIENTS):
        client = clients.enter_context(socket.create_connection(("127.0.0.1", port)))
        client.setblocking(False)
        with contextlib.suppress(OSError):
            client.send(data)


async def play(deployment, name):
    player = await deployment.person(name)
    await player.send("/new hard classic")
    await player.wait_for_message(HARD_GAME_STARTED)
    await player.send("🍎🍌🍇🍓🍒🍍")
    await player.wait_for_message("🍎🍌🍇🍓🍒🍍")


@pytest.mark.usefixtures("many_files")
@pytest.mark.parametrize(
    ("database_url", "intake"), [("sqlite", "polling"), ("postgres", "webhook")], indirect=["database_url"]
)
async def test_players_are_answered_during_a_flood_of_connections(deployment, intake):
    app, ops, hook = free_ports(3)
    deployment.settings |= {"MINIAPP_URL": "https://game.example/", "MINIAPP_LISTEN": f"127.0.0.1:{app}"}
    deployment.settings |= {"OPS_LISTEN": f"127.0.0.1:{ops}"}
    ports = [app, ops]
    if intake == "webhook":
        deployment.settings |= {
            "WEBHOOK_URL": f"http://127.0.0.1:{hook}/",
            "WEBHOOK_LISTEN": f"127.0.0.1:{hook}",
        }
        ports.append(hook)
    bot = deployment.run("up", "tests.system.few_files", "up")
    await play(deployment, "First")
    before = mebibytes(bot.pid, "VmRSS")

    with contextlib.ExitStack() as clients:
        for port in ports:
            await asyncio.to_thread(crowd, clients, port)
        await asyncio.gather(*(play(deployment, f"Player {n}") for n in range(10)))
        async with open_http() as http:
            init_data = sign(TOKEN, {"id": 4_243, "first_name": "Ada"}, auth_date=time.time())
            session = await MiniAppClient(http, f"http://127.0.0.1:{app}/", init_data).call(
                "GET", "api/session"
            )
        live = await deployment.http.get(f"http://127.0.0.1:{ops}/live")
        growth = mebibytes(bot.pid, "VmHWM") - before
        print(f"the bot grew by {growth:.1f} MiB")

    assert (session["player"]["name"], live.status_code) == ("Ada", 200)
    assert growth < 50
    assert "emq.http.listener_full" in bot.output
    assert "Too many open files" not in bot.output
    assert "Traceback" not in bot.output
