"""The web console: its pages, its actions and access control."""

from __future__ import annotations

import asyncio
import re
from urllib.parse import urlencode, urlsplit

import pytest

import emq
from emq import console
from emq.console.markup import chart, tag
from emq.console.pages import TABS
from emq.console.site import Page, Request, Section
from emq.errors import MalformedArgument
from tests.emq.control.console import HOSTILE, ask, get, press
from tests.emq.core.makers import Maker
from tests.emq.lanes.consistency import A, fill
from tests.support.console_login import without_token

PAYLOADS = {
    HOSTILE.encode(): "&lt;script&gt;alert(1)&lt;/script&gt;\\u001b[2J\\u202e&quot;&#x27;",
    b"\x00\xff\x89PNG": "6 bytes, binary",
    b"x" * 1_000_000: "1,000,000 bytes, truncated",
    b'{"to": "Ada"}': "{\n  &quot;to&quot;: &quot;Ada&quot;\n}",
    b"[" * 10_000: "10,000 bytes, invalid JSON",
}


def test_tag_escapes_everything_except_markup() -> None:
    made = tag("p", HOSTILE, [1_000, None, tag("b", "<")], title=HOSTILE, hidden=True, class_="x")
    assert made == (
        f'<p title="{PAYLOADS[HOSTILE.encode()]}" hidden class="x">{PAYLOADS[HOSTILE.encode()]}1,000<b>&lt;</b></p>'
    )


def test_chart_leaves_a_gap_for_missing_values() -> None:
    drawn = chart("Waiting", "3", [[(0.0, 1.0), (60.0, None), (120.0, 3.0)]])
    assert 'd="M0.0 79.4L0.0 79.4M600.0 40.2L600.0 40.2" class="line0"' in drawn
    assert ">5<" in drawn
    assert "Waiting" in chart("Waiting", "0", [[]])


async def test_every_page_escapes_job_data(make: Maker, lanes: emq.Lanes, queue: str) -> None:
    # Jobs in every state with awkward payloads, and a corrupt queue.
    site, jobs = console.Site(make.conn, [queue, f"{queue}.broken"]), make.conn.queue(queue)
    dead = await make.active()
    await jobs.retry(dead.id, dead.token, max_attempts=1, error=HOSTILE, traceback=HOSTILE)
    await make.active()
    minted = {emq.mint("JOB"): payload for payload in PAYLOADS}
    await jobs.enqueue_many(minted.items())
    await fill(lanes, A, 2)
    await jobs.enqueue_in(emq.mint("JOB"), HOSTILE, delay_ms=90_000)
    await jobs.repeats.every(HOSTILE, every_ms=90_000, payload=HOSTILE)
    child = emq.mint("JOB")
    await jobs.flows.enqueue(emq.Flow((emq.mint("JOB"), HOSTILE), [(child, HOSTILE)]))
    await make.conn.command("SET", f"emq:{{{queue}.broken}}:pending", "no zset")

    pages = [await get(site, "queue"), *[await get(site, f"queue/{queue}/{tab}".rstrip("/")) for tab in TABS]]
    job_pages = [await get(site, f"queue/{queue}/job", id=id) for id in (dead.id, child, *minted)]

    all_html = "".join(page.body for page in [*pages, *job_pages])
    assert {page.status for page in [*pages, *job_pages]} == {200}
    assert "Cannot count its jobs: WRONGTYPE" in pages[0].body
    assert not re.search("<script|\x1b|\u202e", all_html)
    assert all(words in all_html for words in PAYLOADS.values())
    assert [
        (await get(site, path)).status for path in ("nowhere", "queue/a b", f"queue/{queue}/nowhere")
    ] == [404] * 3
    assert (await get(site, f"queue/{queue}/job", id="x")).status == 404
    assert "No job JOB" in (await get(site, f"queue/{queue}/job", id=emq.mint("JOB"))).body


async def test_console_actions_change_the_queue(make: Maker, lanes: emq.Lanes, queue: str) -> None:
    site, admin, letters = (
        console.Site(make.conn),
        make.conn.queue(queue).admin,
        make.conn.queue(queue).dead_letters,
    )
    one, two, three, four = [(await make.dead()).id for _ in range(4)]
    waiting = await make.waiting()
    at = f"queue/{queue}"

    assert await press(site, f"{at}/dead", "requeue") == "No jobs were selected."
    assert (
        await press(site, f"{at}/dead", "requeue", id=[one, waiting])
        == "Requeued 1 job. Skipped 1: not dead."
    )
    message = await press(site, f"{at}/dead", "remove", id=[two, one])
    assert message.startswith("Removed 1 job. Skipped 1 job")
    assert await press(site, f"{at}/dead", "requeue-all") == "Requeued 2 jobs."
    assert await letters.count() == 0
    assert await make.members(make.keys.pending) == sorted([one, three, four, waiting])

    # Actions on the queue, a lane and a single job.
    assert "Paused" in await press(site, at, "pause")
    assert await admin.paused()
    assert "Resumed" in await press(site, at, "resume")
    await fill(lanes, A, 1)
    assert await press(site, f"{at}/lanes", "pause", group=A) == "Paused lane PLR:1."
    assert await lanes.parked() == [A]
    assert await press(site, f"{at}/job", "remove", {"id": one}, state="pending") == "Removed the job."
    assert "has no row" in await press(site, f"{at}/job", "remove", {"id": one}, state="pending")
    assert "Unknown action" in await press(site, f"{at}/job", "explode", {"id": one})


async def test_loopback_console_rejects_foreign_hosts_and_cross_site_posts(make: Maker, queue: str) -> None:
    async def greet(request: Request) -> Page:
        return Page("Hello", tag("p", f"hello {'/'.join(request.path)}"))

    site = console.Site(make.conn, [queue])
    site.add(Section("mine", "Mine", greet))
    async with console.serving(site) as address:
        own = urlsplit(address).netloc

        async def status(*words: str, **headers: str) -> int:
            return (await asyncio.to_thread(ask, address, *words, **headers)).status

        assert b"hello you" in await asyncio.to_thread(lambda: ask(address, "GET", "/mine/you").read())
        pause = "POST", f"/queue/{queue}", "do=pause"
        assert await status(*pause, Origin="http://evil.example") == 403
        assert await status(*pause, Origin="null") == 403
        assert await status(*pause, Sec_Fetch_Site="cross-site") == 403
        assert not await make.conn.queue(queue).admin.paused()
        assert await status(*pause, Origin=f"http://{own}", Sec_Fetch_Site="same-origin") == 303
        assert await make.conn.queue(queue).admin.paused()
        assert await status("DELETE") == 405
        assert await status("GET", "/", Content_Length="9999999") == 413
        with pytest.raises(MalformedArgument, match="cannot listen on"):
            async with console.serving(site, urlsplit(address).port or 0):
                pass


@pytest.mark.parametrize("host", ["127.0.0.1", "0.0.0.0"])  # noqa: S104
async def test_console_requires_the_token_that_its_address_carries(
    make: Maker, queue: str, host: str
) -> None:
    with pytest.raises(MalformedArgument, match="at least 16"):
        async with console.serving(console.Site(make.conn), token="short"):
            pass
    async with console.serving(console.Site(make.conn, [queue]), host=host) as printed:
        address, token = without_token(printed), urlsplit(printed).query
        assert len(token) > 30

        without = await asyncio.to_thread(ask, address)
        wrong = await asyncio.to_thread(ask, address, "POST", "/", urlencode({"token": "Ω" * 20}))
        right = await asyncio.to_thread(ask, address, "GET", f"/?{token}", Accept="text/html")

        # The token is exchanged for a cookie that does not contain it, and is removed from the URL.
        assert (without.status, wrong.status, right.status) == (401, 401, 303)
        assert queue not in without.read().decode()
        cookie = right.headers["Set-Cookie"]
        assert right.headers["Location"] == "/"
        assert token.removeprefix("token=") not in cookie
        assert "HttpOnly; SameSite=Lax" in cookie
        page = await asyncio.to_thread(ask, address, "GET", "/", Cookie=cookie.partition(";")[0])
        assert (page.status, queue in page.read().decode()) == (200, True)


async def test_console_returns_503_when_the_server_is_unavailable() -> None:
    site = console.Site(None)
    for path in ("queue", "queue/mail"):
        page = await get(site, path)
        assert (page.status, "unavailable" in page.body) == (503, True)


@pytest.mark.slow
async def test_first_page_warns_when_no_worker_is_running(make: Maker, queue: str) -> None:
    minted_a_minute_ago = emq.ids.Minter(clock=lambda: emq.ids.unix_ms() - 60_000).mint("JOB")
    await make.conn.queue(queue).enqueue(minted_a_minute_ago, b"")

    assert "1 waiting job and no worker" in (await get(console.Site(make.conn, [queue]), "queue")).body


async def test_requeuing_a_parent_names_its_dead_child(jobs: emq.Queue) -> None:
    parent, child = emq.mint_many("JOB", 2)
    await jobs.flows.enqueue(emq.Flow((parent, ""), [(child, "")]))
    (claim,) = await jobs.claim_batch(1)
    await jobs.retry(claim.id, claim.token, max_attempts=1)

    assert child in await press(console.Site(jobs.conn), f"queue/{jobs.name}/job", "requeue", {"id": parent})
