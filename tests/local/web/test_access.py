"""Access control and request validation in the web client's server, tested without a browser."""

from __future__ import annotations

from urllib.parse import urlsplit

import aiohttp
import pytest

FOREIGN_HEADERS = [
    {"Host": "evil.example"},
    {"Host": "127.0.0.1.evil.example"},
    {"Origin": "http://evil.example"},
    {"Origin": "null"},
    {"Origin": "https://127.0.0.1"},
    {"Sec-Fetch-Site": "cross-site"},
    {"Sec-Fetch-Site": "same-site"},
]


@pytest.fixture
async def http():
    async with aiohttp.ClientSession() as session:
        yield session


@pytest.mark.parametrize("headers", FOREIGN_HEADERS, ids=lambda headers: "-".join(headers.values()))
async def test_cross_origin_requests_are_refused(site_without_bot, http, headers):
    async with http.get(f"{site_without_bot.url}state", headers=headers) as page:
        pass
    async with http.post(f"{site_without_bot.url}do/person", json={}, headers=headers) as act:
        pass
    try:
        await http.ws_connect(f"{site_without_bot.url}events", headers=headers)
        socket = 101
    except aiohttp.WSServerHandshakeError as refused:
        socket = refused.status

    assert (page.status, act.status, socket) == (403, 403, 403)
    assert len(site_without_bot.roster.people) == 3


@pytest.mark.parametrize("path", ["/", "/state", "/x/state", "/static/js/app.js", "/%00/", "//"])
async def test_requests_without_the_token_return_404(site_without_bot, http, path):
    parts = urlsplit(site_without_bot.url)

    async with http.get(f"{parts.scheme}://{parts.netloc}{path}") as response:
        body = await response.text()

    assert response.status == 404
    assert site_without_bot.url.split("/")[3] not in body


async def test_the_page_forbids_external_resources_and_framing(site_without_bot, http):
    async with http.get(site_without_bot.url) as response:
        policy = response.headers["Content-Security-Policy"]
        page = await response.text()

    assert response.status == 200
    assert "default-src 'none'" in policy
    assert "frame-ancestors 'none'" in policy
    assert "require-trusted-types-for 'script'" in policy
    assert response.headers["Referrer-Policy"] == "no-referrer"
    assert response.headers["X-Content-Type-Options"] == "nosniff"
    assert "//" not in page.replace("<!doctype html>", "")


@pytest.mark.parametrize("path", ["../site.py", "..%2fsite.py", "%2e%2e/site.py", "css/../../site.py"])
async def test_only_the_pages_own_files_are_served(site_without_bot, http, path):
    from yarl import URL

    async with http.get(URL(f"{site_without_bot.url}static/{path}", encoded=True)) as response:
        pass

    assert response.status in (403, 404)


INVALID_ACTIONS = [
    ("say", {}, 400),
    ("say", {"person": "x", "chat": 1, "text": "hi"}, 400),
    ("say", {"person": 1, "chat": 1, "text": "hi"}, 409),
    ("say", {"person": 5_000_000_101, "chat": 5_000_000_102, "text": "hi"}, 409),
    ("say", {"person": 5_000_000_101, "chat": 5_000_000_101, "text": "  "}, 409),
    ("say", {"person": 5_000_000_101, "chat": 5_000_000_101, "text": "x" * 5_000}, 409),
    ("say", {"person": 5_000_000_101, "chat": 5_000_000_101, "text": "hi", "more": 1}, 400),
    ("press", {"person": 5_000_000_101, "chat": 5_000_000_101, "message": 9, "data": "x"}, 409),
    ("start", {"person": 5_000_000_101, "payload": "?!"}, 409),
    ("react", {"person": 5_000_000_101, "chat": 5_000_000_101, "message": 9, "emojis": ["🔥"]}, 409),
    ("group", {"title": "x", "owner": 1, "members": []}, 409),
    ("person", {"language": "xx"}, 400),
    ("dance", {}, 404),
]


@pytest.mark.parametrize(("act", "body", "status"), INVALID_ACTIONS)
async def test_an_invalid_action_is_refused_with_a_reason(site_without_bot, http, act, body, status):
    async with http.post(f"{site_without_bot.url}do/{act}", json=body) as response:
        text = await response.text()

    assert response.status == status
    assert text.strip()
    assert "Traceback" not in text


async def test_a_wrong_content_type_oversized_body_or_bad_cursor_is_refused(site_without_bot, http):
    async with http.post(f"{site_without_bot.url}do/person", data="{}") as form:
        pass
    async with http.post(f"{site_without_bot.url}do/person", json={"name": "x" * 200_000}) as large:
        pass
    async with http.get(f"{site_without_bot.url}events?after=x") as events:
        pass

    assert (form.status, large.status, events.status) == (415, 413, 400)


async def test_the_state_contains_no_secret_code_nonce_or_bot_token(site, http, game, roster):
    ada = next(iter(roster.people.values()))
    await ada.send("/new")
    await game.rest()
    (played,) = game.games

    async with http.get(f"{site.url}state") as response:
        state = await response.text()

    assert played.nonce not in state
    assert played.secret not in state
    assert game.telegram.token not in state
