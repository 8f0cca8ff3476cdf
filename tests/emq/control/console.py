"""Request and read the pages of emq's console, and give it failed calls to show."""

from __future__ import annotations

import asyncio
import html
import json
import re
from http.client import HTTPConnection, HTTPResponse
from urllib.parse import urlsplit

import emq
from emq import console
from emq.console.markup import Html
from emq.console.routing import Failed
from emq.console.site import Page, Request
from tests.support.console_login import login_cookie, without_token

HOSTILE = "<script>alert(1)</script>\x1b[2J\u202e\"'"
FOREIGN_COOKIES = {
    "json": 'prefs={"theme":"dark"}',
    "spaces": "seen=Mon, 1 Jan",
    "nameless": "flag",
    "open-quote": 'q="open',
    "reserved-name": "path=/; $Version=1; cart[0]=1",
    "not-ascii": "name=Zoë",
    "large": "; ".join(f"session{n}={'x' * 4_000}" for n in range(12)),
}


async def get(site: console.Site, path: str, **query: str) -> Page:
    return await site.answer(Request(tuple(path.split("/")), query))


async def press(
    site: console.Site, path: str, do: str, query: dict[str, str] | None = None, **form: str | list[str]
) -> str:
    """Submit an action and return the message that the console shows, as a `Failed` if it is shown as a failure."""
    filled = {name: [value] if isinstance(value, str) else value for name, value in form.items()}
    path_, query = tuple(path.split("/")), query or {}
    message = await site.answer(Request(path_, query, {"do": [do], **filled}))
    assert isinstance(message, str)
    shown = site.document(Request(path_), Page("", Html()), message)
    ((role, markup),) = re.findall(r'class="said[^"]*" role="(\w+)">(.*?)</p>', shown)
    return Failed(markup) if role == "alert" else markup


def ask(address: str, method: str = "GET", path: str = "/", body: str = "", **headers: str) -> HTTPResponse:
    """Send a request. If ``address`` carries a token, log in first."""
    where = urlsplit(address)
    if where.query:
        headers["Cookie"] = login_cookie(address)
    line = HTTPConnection(where.hostname or "", where.port)
    named = {name.replace("_", "-"): value for name, value in headers.items()}
    line.request(method, path, body or None, named)
    return line.getresponse()


def call(task, **arguments):
    return json.dumps({"task": task, "arguments": arguments}, separators=(",", ":"))


async def fail(jobs, *payloads, error="SMTPError: refused", max_attempts=1):
    """Enqueue jobs, fail their first attempt, and return their ids."""
    ids = emq.mint_many("JOB", len(payloads))
    await jobs.enqueue_many(zip(ids, payloads, strict=True))
    for claim in await jobs.claim_batch(len(ids)):
        await jobs.retry(claim.id, claim.token, max_attempts=max_attempts, error=error, delay_ms=600_000)
    return ids


async def retry_in(jobs, *lanes, max_attempts=9):
    """Fail one job in each of these lanes, and return the ids. No other job may be claimable."""
    ids = emq.mint_many("JOB", len(lanes))
    await jobs.lanes.enqueue_many([(lane, id, call("deliver")) for lane, id in zip(lanes, ids, strict=True)])
    for claim in await jobs.lanes.claim_batch(len(ids)):
        await jobs.retry(
            claim.id, claim.token, max_attempts=max_attempts, error="HTTPError: 503", delay_ms=600_000
        )
    return ids


async def stage_retries(jobs):
    """Give 200 lanes a delayed job each. Return the ids of acme's three retries, and of bolt's one."""
    for lane in (*(f"customer-{number}" for number in range(199)), "acme"):
        await jobs.lanes.enqueue_in(lane, emq.mint("JOB"), call("remind"), delay_ms=86_400_000)
    return await retry_in(jobs, "acme", "acme", "acme"), await retry_in(jobs, "bolt")


def forms(page):
    """Return the label of each form's first button, and the form's hidden fields."""
    return [
        (
            re.search(r"<button[^>]*>([^<]*)", form)[1].removesuffix(" …"),
            {name: html.unescape(value) for name, value in hidden},
        )
        for form in re.findall(r"<form.*?</form>", page.body, re.DOTALL)
        if (hidden := re.findall(r'type="hidden" name="(\w+)" value="([^"]*)"', form))
    ]


def words(page):
    return " ".join(html.unescape(re.sub("<[^>]*>", " ", page.body)).split())


async def scrape(address, **headers):
    def fetch():
        with ask(without_token(address), "GET", "/metrics", Connection="close", **headers) as response:
            return response.status, response.read().decode()

    return await asyncio.to_thread(fetch)


async def send(address: str, *request: str, **headers: str) -> HTTPResponse:
    with await asyncio.to_thread(ask, address, *request, Connection="close", **headers) as response:
        return response
