"""Take screenshots with Chromium. ``make picture`` regenerates those in `docs/images`.

python -m tests.local.web.picture page           # the manual's picture of a group
python -m tests.local.web.picture miniapp        # the README's picture of the Mini App
python -m tests.local.web.picture consoles       # the consoles, after two minutes of simulated traffic
python -m tests.local.web.picture history        # a reader's search of the history, in a mounted console
python -m tests.local.web.picture phone FOLDER   # every main screen on a phone, with contact sheets
"""

from __future__ import annotations

import asyncio
import json
import os
import re
import subprocess
import sys
import tempfile
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from datetime import UTC, datetime
from pathlib import Path

from playwright.async_api import Browser, async_playwright, expect

import emq
from codemojex.local.web import People
from codemojex.store import revision
from codemojex.testing.game import Game
from codemojex.testing.setup import Servers, Setup, running_game
from emq import console
from emq.embedded.server import EmbeddedServer
from emq.testing import queue_server
from tests.emq.control import mounts
from tests.flows.contests import JOIN, play
from tests.local.web import incident, phone_screens
from tests.local.web.conftest import served
from tests.local.web.tab import Scheme, Windows
from tests.miniapp.page import picture as miniapp_picture
from tests.support.chromium import CHROMIUM_FLAGS, find_chromium
from tests.support.ports import free_ports

IMAGES = Path(__file__).parents[3] / "docs" / "images"
_WIDTH, _HEIGHT = 1120, 760
_SCALE = 1.5
_MONDAY = datetime(2026, 11, 30, 9, tzinfo=UTC)
_DAYS = ((6, 5, 7), (4, 6, 6), (7, 5, 6), (5, 5, 8), (6, 7, 4))  # the guesses of Ada, Bo and Cy


async def take(which: list[str], redis_url: str) -> None:
    """Take these pictures, or all."""
    names = {"miniapp", "page", "consoles", "history"}
    is_valid = len(which) == 2 if which[:1] == ["phone"] else set(which) <= names
    if not is_valid:
        sys.exit(
            "usage: python -m tests.local.web.picture [miniapp] [page] [consoles] [history] | phone FOLDER"
        )
    executable = find_chromium()
    if executable is None:
        sys.exit("no Chromium: set CHROMIUM, or put chromium or google-chrome on PATH")
    if "miniapp" in which or not which:
        miniapp_picture.take(IMAGES / "miniapp.webp")
    async with async_playwright() as playwright:
        browser = await playwright.chromium.launch(executable_path=executable, args=list(CHROMIUM_FLAGS))
        if which[:1] == ["phone"]:
            async with _web_client(phone_screens.SECRET) as url:
                await phone_screens.take(browser, url, Path(which[1]))
        if "page" in which or not which:
            await _take_group(browser, redis_url)
        if "consoles" in which or not which:
            async with consoles() as addresses:
                for name, address in addresses.items():
                    await screenshot_console(browser, address, IMAGES / f"{name}.png")
        if "history" in which or not which:
            await _take_history(browser)
        await browser.close()


async def _take_history(browser: Browser) -> None:
    (port,) = free_ports(1)
    async with AsyncExitStack() as stack:
        home, url = (
            Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="emq-"))),
            f"redis://127.0.0.1:{port}",
        )
        stack.push_async_callback((await EmbeddedServer.start(home / "queue", port=port)).stop)
        await mounts.send_receipts(url, "mail")
        origin = stack.enter_context(mounts.serve("flask", home, url, "--preload"))
        page = await browser.new_page(viewport={"width": _WIDTH, "height": 560}, device_scale_factor=_SCALE)
        await page.goto(f"{origin}/login/reader")
        await page.goto(f"{origin}/staff/jobs/queue/mail/completed?text=ada@")
        await page.screenshot(path=IMAGES / "completed.png")
        await page.close()


async def _play_contest(game: Game) -> None:
    """Play a group's contest from Monday to Friday."""
    group = await game.group("Code breakers", "Bo", "Cy", admins=["Ada"])
    await group.ada.says("/settings daily 09:00")
    for day, counts in enumerate(_DAYS):
        if day:
            await game.pass_time(days=1)
        for member, count in zip(group.participants.values(), counts, strict=True):
            await member.presses(JOIN)
            await play(member, count)
    await game.pass_time(minutes=40)
    await group.cy.says("Four! Watch out, Bo 😎")


async def _take_group(browser: Browser, redis_url: str) -> None:
    """Take the picture of a contest, which needs a clock that can skip days."""
    with tempfile.TemporaryDirectory(prefix="codemojex-") as home:
        servers = Servers(redis_url, "guesses", f"sqlite:///{home}/game.sqlite3", Path(home))
        revision.upgrade(servers.database_url)
        async with running_game(Setup(secret=None, dice=1, at=_MONDAY), servers) as game:
            await _play_contest(game)
            async with served(People(game.telegram)) as site:
                bo = await Windows(browser, site.url, scale=_SCALE).window("Bo", size=(_WIDTH, _HEIGHT))
                await bo.opens("Code breakers")
                await bo.sees("Watch out")
                height = _HEIGHT + round(await bo.log.evaluate(_EXTRA_HEIGHT_JS))
                await bo.page.set_viewport_size({"width": _WIDTH, "height": height})
                await bo.log.evaluate("log => (log.scrollTop = log.scrollHeight)")
                await bo.page.evaluate("document.activeElement.blur()")
                await bo.shot(IMAGES / "page.png")


# Returns the extra window height at which the view starts at yesterday's post and includes everything below it.
_EXTRA_HEIGHT_JS = """
(log) => {
  const post = [...log.querySelectorAll("[data-id]")].findLast((each) => each.textContent.includes("has ended"));
  const above = post.getBoundingClientRect().top - log.getBoundingClientRect().top + log.scrollTop;
  return log.scrollHeight - above - log.clientHeight + 6;
}
"""


@asynccontextmanager
async def _web_client(secret: str) -> AsyncIterator[str]:
    """Start `codemojex play --web` in a temporary home folder, and yield its URL."""
    with tempfile.TemporaryDirectory(prefix="codemojex-") as home:
        process = await _start("play", "--web", "--secret", secret, CODEMOJEX_HOME=home)
        try:
            assert process.stdout is not None
            (url,) = re.findall(r"http\S+/", (await process.stdout.readline()).decode())
            yield url
        finally:
            process.terminate()
            await process.wait()


async def screenshot_console(
    browser: Browser, address: str, to: Path, size: tuple[int, int] = (1200, 680), scheme: Scheme = "light"
) -> None:
    """Take a screenshot of a console page once it shows live data."""
    width, height = size
    page = await browser.new_page(
        viewport={"width": width, "height": height}, color_scheme=scheme, device_scale_factor=_SCALE
    )
    await page.goto(address)
    await expect(page.locator("#pulse[data-state=live]")).to_be_visible()
    await page.screenshot(path=to)
    await page.close()


@asynccontextmanager
async def consoles() -> AsyncIterator[dict[str, str]]:
    """Run two minutes of simulated traffic, then yield the console URLs by screenshot name."""
    (port,) = free_ports(1)
    with tempfile.TemporaryDirectory(prefix="codemojex-") as home:
        server = await EmbeddedServer.start(Path(home) / "queue", port=port)
        url, store_url = f"redis://127.0.0.1:{port}", f"sqlite:///{home}/game.sqlite3"
        revision.upgrade(store_url)
        players = await _start(
            "swarm", "--rate=7", "--seconds=600", f"--redis={url}/1", f"--database={store_url}"
        )
        console_process = await _start(
            "console",
            "--listen=0",
            "--json",
            REDIS_URL=f"{url}/1",
            DATABASE_URL=store_url,
            CODEMOJEX_HOME=home,
        )
        try:
            assert console_process.stdout is not None
            health = json.loads(await console_process.stdout.readline())["url"]
            async with emq.connect(url) as conn, console.serving(console.Site(conn)) as address:
                writing = asyncio.create_task(incident.stage(conn))
                await asyncio.sleep(_WARM_UP_S)
                yield {
                    "console": address,
                    "tasks": address.replace("?", "tasks?"),
                    "dead-letters": address.replace("?", "queue/default/dead?"),
                    "health": health,
                }
                writing.cancel()
        finally:
            for process in (console_process, players):
                process.terminate()
                await process.wait()
            await server.stop()


_WARM_UP_S = 125


async def _start(*arguments: str, **settings: str) -> asyncio.subprocess.Process:
    command = [sys.executable, "-m", "codemojex.cli.main", *arguments]
    return await asyncio.create_subprocess_exec(
        *command, env={**os.environ, **settings}, stdout=subprocess.PIPE
    )


if __name__ == "__main__":
    with queue_server() as server_url:
        asyncio.run(take(sys.argv[1:], server_url))
