"""What a running deployment serves: monitoring routes, metrics with their label values, and the consoles' pages."""

import asyncio
import json
import re
from urllib.parse import urlsplit

import aiohttp
from prometheus_client.parser import text_string_to_metric_families

from . import internals
from .buttons import NEAR_MISS
from .shapes import shape

# What a complete response contains. /metrics leaves out the database or the queue when it answers slowly.
MONITORING = {"/live": [], "/ready": [], "/metrics": ["codemojex_games_open", "emq_jobs{"]}
# The console links to a task only after the worker's next heartbeat has reported its run.
CONSOLE = {"/tasks": ["/task?"]}
# The values of these labels are data.
FREE_LABELS = {"queue", "version"}


async def describe(game, terminal):
    """Play a guess, and return what an operator's tools then see."""
    bo = await game.person("Bo")
    await bo.says("/new", NEAR_MISS)
    lines = await monitoring(game)
    async with (
        aiohttp.ClientSession(cookie_jar=aiohttp.CookieJar(unsafe=True)) as http,
        terminal.running("codemojex console --listen 127.0.0.1:0 --json"),
    ):
        lines += [line async for line in _console(http, terminal.objects[0]["url"])]
    return lines


async def monitoring(game, *metrics):
    """Describe `/live`, `/ready` and `/metrics`, once the last contains each text in ``metrics``."""
    lines, bodies = [], {}
    async with internals.monitoring(game, asyncio.Event()), aiohttp.ClientSession() as http:
        origin = re.findall(r"address\W+(http://127\.0\.0\.1:\d+)", "\n".join(game.log.lines))[-1]
        for path, expected in MONITORING.items():
            bodies[path] = await _get_until(http, origin + path, expected and [*expected, *metrics])
            lines.append(f"route ops GET {path}")
    lines += shape("json /ready ", json.loads(bodies["/ready"]))
    for family in text_string_to_metric_families(bodies["/metrics"]):
        if family.name.startswith(("codemojex_", "emq_")):
            lines.append(f"metric {family.name} {family.type}")
            for label, value in {pair for sample in family.samples for pair in sample.labels.items()}:
                lines.append(f"metric {family.name} label {label}")
                if label not in FREE_LABELS:
                    lines.append(f"metric {family.name} label {label} = {value}")
    return lines


async def _get_until(http, url, expected):
    for _ in range(300):
        async with http.get(url) as response:
            body = await response.text()
        if response.ok and all(text in body for text in expected):
            return body
        await asyncio.sleep(0.1)
    raise AssertionError(f"{url} must return 200 with {expected}, but returned {response.status}: {body}")


async def _console(http, url):
    """Follow the console's links from its first page."""
    origin = f"http://{urlsplit(url).netloc}"
    links, seen = ["/"], set()
    for link in links:
        route = re.sub(r"\d+", "{id}", re.sub(r"^/queue/[^/]+", "/queue/{name}", urlsplit(link).path))
        if route not in seen:
            seen.add(route)
            # The console answers 503 until it has connected.
            page = await _get_until(http, origin + link, CONSOLE.get(route, ()))
            links += re.findall(r'<a [^>]*href="(/[^"]*)"', page)
            yield f"route console GET {route}"
