"""A guess counts once, and its result appears, whatever happens to its request."""

from __future__ import annotations

import asyncio

import pytest
from playwright.async_api import Route, expect

from tests.local.web.tab import TIMEOUT_MS
from tests.miniapp.page.app import SECRET
from tests.support.wording import message_text

pytestmark = pytest.mark.game(secret=SECRET)
GUESS_ROUTE = "**/api/games/*/guesses"


async def test_each_guess_counts_once_after_drops_double_taps_and_reloads(game, phones, network):
    phone = await phones.of("Ada")
    phone.expected.append("net::ERR_")
    app = await phone.launches()
    ada = await game.person("Ada")
    submitted: list[str] = []
    keys: list[str] = []

    def record_key(request):
        if request.url.endswith("/guesses"):
            keys.append(request.headers["idempotency-key"])

    phone.page.on("request", record_key)

    async def counts_once(guess: str, *, requests: int) -> None:
        submitted.append(guess)
        await expect(app.results).to_contain_text(submitted)
        await expect(app.rows).to_have_count(len(submitted))
        await game.rest()
        assert [each.symbols for each in await ada.chat.guessed()] == submitted
        assert len(keys) >= requests
        assert len(set(keys)) == 1
        keys.clear()

    async def submit_into(fault, guess: str) -> None:
        await phone.page.route(GUESS_ROUTE, fault, times=1)
        await app.composes(guess)
        await app.submit.tap()

    async def drop_before_commit(route: Route) -> None:
        await route.abort("connectionreset")
        network.cut()

    await submit_into(drop_before_commit, "🍎🍌🍒🍍")
    await counts_once("🍎🍌🍒🍍", requests=2)

    async def drop_after_commit(route: Route) -> None:
        network.cut()
        # Playwright may try a kept connection before it notices the cut. It retries only after a reset.
        assert (await route.fetch(max_retries=3)).status == 202
        await route.abort("connectionreset")

    async with phone.page.expect_response(GUESS_ROUTE) as resent:
        await submit_into(drop_after_commit, "🍌🍇🍒🍓")
    assert (await (await resent.value).json())["duplicate"]
    await counts_once("🍌🍇🍒🍓", requests=2)

    await app.composes("🍌🍇🍎🍓")
    await app.submit.tap()
    await app.submit.tap(force=True)
    await counts_once("🍌🍇🍎🍓", requests=1)

    async def reload_in_flight(guess: str, *, committed: bool) -> None:
        held: asyncio.Queue[Route] = asyncio.Queue()
        await submit_into(lambda route: held.put_nowait(route), guess)
        route = await asyncio.wait_for(held.get(), TIMEOUT_MS / 1000)
        if committed:
            await route.fetch()
        async with phone.page.expect_response(GUESS_ROUTE) as resent:
            await app.frame.evaluate("setTimeout(() => location.reload())")
        assert (await (await resent.value).json())["duplicate"] == committed
        await route.abort()  # ends the task in which Playwright waits for a decision
        await counts_once(guess, requests=2)

    await reload_in_flight("🍍🍒🍓🍇", committed=False)
    await reload_in_flight("🍒🍍🍓🍇", committed=True)

    # The response to the winning guess is lost, so the page sends it again to a game that has ended.
    async with phone.page.expect_response(GUESS_ROUTE) as resent:
        await submit_into(drop_after_commit, SECRET)
    assert (await resent.value).status == 202
    await expect(app.title).to_have_text(message_text("app-ended-won", n=6))
    await game.rest()
    assert [each.symbols for each in await ada.chat.guessed()] == [*submitted, SECRET]
