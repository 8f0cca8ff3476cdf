"""Take screenshots with Chromium. ``make picture`` regenerates those in `docs/images`.

python -m tests.local.web.picture page           # the README's picture of a group
python -m tests.local.web.picture miniapp        # the README's picture of the Mini App
python -m tests.local.web.picture consoles       # the consoles, after two minutes of simulated traffic
python -m tests.local.web.picture phone FOLDER   # every main screen on a phone, with contact sheets
"""

from __future__ import annotations

import asyncio
import json
import os
import random
import re
import subprocess
import sys
import tempfile
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

from playwright.async_api import Browser, async_playwright, expect

import emq
from codemojex.store import revision
from emq import console
from emq.embedded.server import EmbeddedServer
from tests.emq.core.constellations import free_ports
from tests.local.web import phone_screens
from tests.local.web.chromium import QUIET, chromium
from tests.local.web.tab import Desk, Scheme
from tests.miniapp.page import picture as miniapp_picture

IMAGES = Path(__file__).parents[3] / "docs" / "images"
_WIDTH, _HEIGHT = 1120, 760
_SHARP = 1.5
_SECRET = "🥝🍌🍇🍋🍒🍐"
_ROUND = (
    ("Ada", "🍌🍇🍎🍓🍒🍍"),
    ("Bo", "🍋🍌🍇🍑🍒🥝"),
    ("Cy", "🥝🍌🍇🍒🍋🍐"),
)


async def take(which: list[str]) -> None:
    """Take these pictures, or all."""
    if which[:1] == ["phone"] and len(which) != 2:
        sys.exit("usage: python -m tests.local.web.picture phone FOLDER")
    found = chromium()
    if found is None:
        sys.exit("no Chromium: set CHROMIUM, or put chromium or google-chrome on PATH")
    if "miniapp" in which or not which:
        miniapp_picture.take(IMAGES / "miniapp.webp")
    async with async_playwright() as playwright:
        browser = await playwright.chromium.launch(executable_path=found, args=list(QUIET))
        if which[:1] == ["phone"]:
            async with _page(phone_screens.SECRET) as url:
                await phone_screens.take(browser, url, Path(which[1]))
        if "page" in which or not which:
            async with _page(_SECRET) as url:
                await _play(browser, url)
        if "consoles" in which or not which:
            async with consoles() as addresses:
                for name, address in addresses.items():
                    await shoot(browser, address, IMAGES / f"{name}.png")
        await browser.close()


async def _play(browser: Browser, url: str) -> None:
    """Play the round and take the picture."""
    desk = Desk(browser, url, sharp=_SHARP)
    tabs = {name: await desk.window(name, size=(_WIDTH, _HEIGHT)) for name in ("Ada", "Bo", "Cy")}
    for tab in tabs.values():
        await tab.opens("Code breakers")
    await tabs["Ada"].says("/new 15")
    await expect(tabs["Ada"].keyboard()).to_be_visible()
    for name, guess in _ROUND:
        await tabs[name].says(guess)
        await tabs[name].sees(f"– {name}")
    await tabs["Ada"].says("So close, Cy! Swap two …")
    bo = tabs["Bo"]
    await bo.says(_SECRET)
    await bo.sees("Bo cracked the code!")
    await expect(bo.page.get_by_role("button", name="Play again")).to_be_visible()
    more = await bo.log.evaluate(_MORE)
    await bo.page.set_viewport_size({"width": _WIDTH, "height": _HEIGHT + round(more)})
    await bo.log.evaluate("log => (log.scrollTop = log.scrollHeight)")
    await bo.page.evaluate("document.activeElement.blur()")
    await bo.shot(IMAGES / "page.png")


# Returns the extra window height at which the view starts at the board and includes everything below it.
_MORE = """
(log) => {
  const board = [...log.querySelectorAll("[data-id]")].find((each) => each.textContent.includes("cracked!"));
  const above = board.getBoundingClientRect().top - log.getBoundingClientRect().top + log.scrollTop;
  return log.scrollHeight - above - log.clientHeight + 6;
}
"""


@asynccontextmanager
async def _page(secret: str) -> AsyncIterator[str]:
    """Start `codemojex play --web` in a temporary home folder, and yield its URL."""
    with tempfile.TemporaryDirectory(prefix="codemojex-") as home:
        running = await _start("play", "--web", "--secret", secret, CODEMOJEX_HOME=home)
        try:
            assert running.stdout is not None
            (url,) = re.findall(r"http\S+/", (await running.stdout.readline()).decode())
            yield url
        finally:
            running.terminate()
            await running.wait()


async def shoot(
    browser: Browser, address: str, to: Path, size: tuple[int, int] = (_WIDTH, 640), scheme: Scheme = "light"
) -> None:
    """Take a screenshot of a console page once it shows live data."""
    width, height = size
    page = await browser.new_page(
        viewport={"width": width, "height": height}, color_scheme=scheme, device_scale_factor=_SHARP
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
        watching = await _start(
            "console",
            "--listen=0",
            "--json",
            REDIS_URL=f"{url}/1",
            DATABASE_URL=store_url,
            CODEMOJEX_HOME=home,
        )
        try:
            assert watching.stdout is not None
            health = json.loads(await watching.stdout.readline())["url"]
            async with emq.connect(url) as conn, console.serving(console.Site(conn, ["mail"])) as address:
                writing = asyncio.create_task(_write_letters(conn.queue("mail")))
                await asyncio.sleep(_LIVE_S)
                yield {"console": f"{address}queue/mail", "health": health}
                writing.cancel()
        finally:
            for running in (watching, players):
                running.terminate()
                await running.wait()
            await server.stop()


_LIVE_S = 125


async def _write_letters(mail: emq.Queue) -> None:
    """Enqueue emails in random bursts and process them. A few fail permanently."""
    dice = random.Random(1)

    async def send(job: emq.HeldJob) -> None:
        await asyncio.sleep(dice.expovariate(25))
        if dice.random() < 0.002:
            raise emq.Dead("no address")

    async with asyncio.TaskGroup() as tasks:
        tasks.create_task(emq.Worker(mail, send).run())
        while True:
            await mail.enqueue_many(
                [(emq.mint("JOB"), b"ada@example.org") for _ in range(dice.randrange(1, 60))]
            )
            await asyncio.sleep(dice.expovariate(2))


async def _start(*words: str, **settings: str) -> asyncio.subprocess.Process:
    order = [sys.executable, "-m", "codemojex.cli.main", *words]
    return await asyncio.create_subprocess_exec(
        *order, env={**os.environ, **settings}, stdout=subprocess.PIPE
    )


if __name__ == "__main__":
    asyncio.run(take(sys.argv[1:]))
