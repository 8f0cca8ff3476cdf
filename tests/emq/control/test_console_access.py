"""The console always needs a token, ignores other applications' cookies, and serves only the queues it was given."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from functools import partial
from urllib.parse import urlsplit
from urllib.request import ProxyHandler, build_opener

import pytest

from emq import console
from emq.cli.console import read_token
from emq.console.pages import TABS
from emq.console.site import Request
from tests.emq.control.console import FOREIGN_COOKIES, ask, get, scrape, send
from tests.emq.core.makers import Maker
from tests.emq.lanes.consistency import A
from tests.support.console_login import login_cookie, without_token

TOKEN = "sixteen-characters-or-more"


@pytest.fixture
async def address(make: Maker, queue: str) -> AsyncIterator[str]:
    async with console.serving(console.Site(make.conn, [queue]), token=TOKEN) as address:
        yield address


async def log_in(address: str) -> str:
    return await asyncio.to_thread(login_cookie, f"{address}?token={TOKEN}")


@pytest.mark.parametrize("host", ["127.0.0.1:9280", "console.example"], ids=["another user", "a proxy"])
async def test_on_loopback_nothing_is_shown_or_changed_without_the_token(
    make: Maker, queue: str, host
) -> None:
    async with console.serving(console.Site(make.conn, [queue])) as printed:
        request = partial(send, without_token(printed), Host=host)

        for path in ("/", "/?token=", f"/?token={TOKEN}", f"/queue/{queue}/dead", "/tasks", "/workers"):
            for accept in ("text/html", "*/*"):
                assert (await request("GET", path, Accept=accept)).status == 401
        for form in ("do=pause", "do=pause&token="):
            assert (await request("POST", f"/queue/{queue}", form)).status == 401
        login = await request("GET", f"/?{urlsplit(printed).query}", Accept="text/html")
        assert (await request(Cookie=login.headers["Set-Cookie"].partition(";")[0])).status == 200

    assert not await make.conn.queue(queue).admin.paused()


async def test_a_program_without_cookies_can_fetch_the_printed_address(make: Maker, queue: str) -> None:
    async with console.serving(console.Site(make.conn, [queue])) as printed:
        with await asyncio.to_thread(build_opener(ProxyHandler({})).open, printed) as response:
            page = (await asyncio.to_thread(response.read)).decode()

    assert (queue in page, printed.partition("=")[2] in page) == (True, False)


@pytest.mark.parametrize(
    ("asked", "target"),
    [("/queue/mail/dead?lane=a+b", "/queue/mail/dead?lane=a+b"), ("/%2Fother.test/%5C", "/other.test/%5C")],
    ids=["deep link", "no other host"],
)
async def test_a_login_leads_to_the_page_that_was_asked_for(address: str, asked: str, target: str) -> None:
    form = await asyncio.to_thread(lambda: ask(address, "GET", asked).read().decode())

    assert f'action="{target}"' in form
    assert (await send(address, "POST", target, f"token={TOKEN}")).headers["Location"] == target


async def test_a_configured_token_is_not_in_the_printed_address(address: str) -> None:
    assert address == without_token(address)


@pytest.mark.parametrize(
    ("listen", "host", "status"),
    [("127.0.0.1", "localhost:9", 200), ("127.0.0.1", "console.example", 401), ("0.0.0.0", "localhost", 401)],  # noqa: S104
)
async def test_metrics_are_open_only_on_loopback(make: Maker, queue: str, listen, host, status) -> None:
    async with console.serving(console.Site(make.conn, [queue]), host=listen) as printed:
        local = f"http://127.0.0.1:{urlsplit(printed).port}/"

        assert (await scrape(local, Host=host))[0] == status


@pytest.mark.slow
@pytest.mark.parametrize("foreign", FOREIGN_COOKIES.values(), ids=FOREIGN_COOKIES)
async def test_foreign_cookies_do_not_affect_login(address: str, foreign: str) -> None:
    own = await log_in(address)

    assert (await send(address, Cookie=f"{foreign}; {own}")).status == 200
    assert (await send(address, Cookie=f"{own}; {foreign}")).status == 200
    assert (await send(address, Cookie=foreign)).status == 401


async def test_stale_cookie_with_the_same_name_is_ignored(address: str) -> None:
    own = await log_in(address)

    assert (await send(address, Cookie=f"{own}0; {own}; {own}1")).status == 200
    assert (await send(address, Cookie=f"{own}0; x{own}")).status == 401


async def test_malformed_origin_is_a_bad_request(address: str) -> None:
    assert (await send(address, Origin="http://[")).status == 400


async def test_every_route_refuses_a_queue_that_the_console_does_not_serve(make: Maker, queue: str) -> None:
    site, hidden = console.Site(make.conn, [f"{queue}.other"]), make.conn.queue(queue)
    id = (await make.dead()).id
    await hidden.repeats.every("report", every_ms=60_000, payload="")

    for tab in (*TABS, "job", "task"):
        path = f"queue/{queue}/{tab}".rstrip("/")
        assert (await get(site, path, id=id)).status == 404
        for action in ("resume", "pause", "cancel", "requeue", "requeue-all", "remove"):
            form = {"do": [action], "id": [id], "group": [A], "name": ["report"]}
            assert (await site.answer(Request(tuple(path.split("/")), {"id": id}, form))).status == 404

    assert not await hidden.admin.paused()
    assert await hidden.lanes.parked() == []
    assert await hidden.admin.state(id) == "dead"
    assert len(await hidden.repeats.browse()) == 1


@pytest.mark.parametrize(
    ("value", "is_token"),
    [("# at least 16 characters", False), (" #ask for this token", False), ("#generated-password", True)],
)
def test_a_comment_from_an_env_file_is_not_the_token(monkeypatch, value, is_token):
    monkeypatch.setenv("EMQ_CONSOLE_TOKEN", value)

    assert read_token() == (value if is_token else "")
