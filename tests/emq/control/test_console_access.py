"""The console ignores other applications' cookies and serves only the queues it was given."""

from __future__ import annotations

from collections.abc import AsyncIterator

import pytest

from emq import console
from emq.cli.console import read_token
from emq.console.pages import TABS
from emq.console.site import Request
from tests.emq.control.console import FOREIGN_COOKIES, get, send
from tests.emq.core.makers import Maker
from tests.emq.lanes.consistency import A

TOKEN = "sixteen-characters-or-more"


@pytest.fixture
async def address(make: Maker, queue: str) -> AsyncIterator[str]:
    async with console.serving(console.Site(make.conn, [queue]), token=TOKEN) as address:
        yield address


async def log_in(address: str) -> str:
    return (await send(address, "GET", f"/?token={TOKEN}")).headers["Set-Cookie"].partition(";")[0]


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


async def test_post_that_accepts_an_event_stream_gets_a_redirect_instead(address: str, queue: str) -> None:
    headers = {"Cookie": await log_in(address), "Accept": "text/event-stream"}

    assert (await send(address, "POST", f"/queue/{queue}", "do=pause", **headers)).status == 303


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
