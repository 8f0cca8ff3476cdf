"""WebKit, the engine of Telegram for iOS and macOS, driven through WebDriver.

Playwright can drive only its own patched build, so this uses WebKitGTK's driver: Debian's ``webkit2gtk-driver``.
"""

from __future__ import annotations

import asyncio
import base64
import contextlib
import os
import shutil
import signal
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import aiohttp
import pytest

from codemojex.local.web.listener import free_address
from tests.miniapp.page.devices import SCREENSHOTS
from tests.support.requirements import missing

_TIMEOUT_S = 90


class WebKit:
    """One WebDriver session. Elements are found by XPath, and a search waits for a match."""

    def __init__(self, http: aiohttp.ClientSession, url: str) -> None:
        self._http, self._url = http, url

    async def command(self, path: str, method: str = "POST", **body: object) -> Any:
        """Send a WebDriver command, and return its value."""
        payload = body if method == "POST" else None
        async with self._http.request(method, f"{self._url}/{path}".rstrip("/"), json=payload) as response:
            value = (await response.json())["value"]
        assert response.ok, f"{path} {body}: {value}"
        return value

    async def find(self, xpath: str) -> dict[str, str]:
        return await self.command("element", using="xpath", value=xpath)

    async def clicks(self, xpath: str) -> None:
        (element,) = (await self.find(xpath)).values()
        await self.command(f"element/{element}/click")

    async def evaluate(self, expression: str) -> Any:
        return await self.command("execute/sync", script=f"return {expression}", args=[])

    async def screenshot(self, file: Path) -> None:
        picture = await self.command("screenshot", "GET")
        file.parent.mkdir(parents=True, exist_ok=True)
        await asyncio.to_thread(file.write_bytes, base64.b64decode(picture))


@contextlib.asynccontextmanager
async def start_webkit(home: Path) -> AsyncIterator[WebKit]:
    """Start a browser on a virtual display."""
    if not all(map(shutil.which, ("WebKitWebDriver", "xvfb-run"))):
        missing("WebKit; install webkit2gtk-driver, xvfb and xauth")
    address = free_address()
    host, port = address.split(":")
    environment = {
        "PATH": os.environ["PATH"],
        "HOME": str(home),
        "TMPDIR": str(home),
        "NO_AT_BRIDGE": "1",
        # Without a GPU, compositing is expensive, but a screenshot never finishes without it.
        "WEBKIT_DISABLE_COMPOSITING_MODE": "0" if SCREENSHOTS else "1",
    }
    driver = await asyncio.create_subprocess_exec(
        *("xvfb-run", "--auto-servernum", "WebKitWebDriver", f"--host={host}", f"--port={port}"),
        env=environment,
        process_group=0,
    )
    try:
        async with aiohttp.ClientSession(timeout=aiohttp.ClientTimeout(2 * _TIMEOUT_S)) as http:
            server = WebKit(http, f"http://{address}")
            await _wait_until_listening(server, driver)
            wanted = {"alwaysMatch": {"timeouts": {"implicit": _TIMEOUT_S * 1000}}}
            session = await server.command("session", capabilities=wanted)
            yield WebKit(http, f"http://{address}/session/{session['sessionId']}")
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(driver.pid, signal.SIGTERM)
        await driver.wait()


async def _wait_until_listening(server: WebKit, driver: asyncio.subprocess.Process) -> None:
    async with asyncio.timeout(_TIMEOUT_S):
        while driver.returncode is None:
            with contextlib.suppress(aiohttp.ClientConnectorError):
                await server.command("status", "GET")
                return
            await asyncio.sleep(0.05)
    pytest.fail(f"WebKitWebDriver ended with {driver.returncode}")
