"""What a running deployment serves: routes, metrics, the keys of `--json` output, and the fields of job rows."""

import asyncio
import json
import os
import re
import sys
from urllib.parse import urlsplit

import aiohttp
from prometheus_client.parser import text_string_to_metric_families

import emq
from codemojex.ops.listener import listening

from . import declared

# What a complete response contains. /metrics leaves out the database or the queue when it answers slowly.
MONITORING = {"/live": [], "/ready": [], "/metrics": ["codemojex_games_open", "emq_jobs{"]}

# Run in this order, each with --json, if the release has the command.
COMMANDS = {
    "codemojex audit": "",
    "codemojex doctor": "",
    "codemojex repair": "",
    "codemojex stats": "",
    "codemojex game list": "",
    "codemojex player pause": "{player}",
    "codemojex player paused": "",
    "codemojex player resume": "{player}",
    "emq stats": "{queue}",
    "emq peek": "{queue}",
    "emq browse": "{queue} dead",
    "emq lanes": "{queue}",
    "emq dead": "{queue}",
    "emq job": "{queue} {dead}",
    "emq requeue": "{queue} {dead}",
    "emq remove": "{queue} {dead}",
    "emq limit": "{queue} {lane} 1",
    "emq pause": "{queue}",
    "emq drain": "{queue} --yes",
    "emq resume": "{queue}",
}


async def describe(game):
    """Play a guess, dead-letter a job, and return what an operator's tools then see."""
    ada = await game.person("Ada")
    await ada.says("/new", "🍌🍎🍇🍓🍒🍍")

    queue, lane, dead = f"{game.app.settings.guess_queue}.probe", emq.group("USR", 1), emq.mint("JOB")
    lanes = emq.Lanes(game.app.queue, queue)
    await lanes.enqueue_many([(lane, dead, "fails"), (lane, emq.mint("JOB"), "waits")])
    await lanes.retry(dead, (await lanes.claim()).token, max_attempts=1, error="failed")

    offered = set(declared.describe())
    lines = [f"row field {name}" for name in await emq.Admin(game.app.queue, queue).job(dead)]
    async with aiohttp.ClientSession(cookie_jar=aiohttp.CookieJar(unsafe=True)) as http:
        lines += [line async for line in _monitoring(game, http)]
        if "command codemojex console" in offered:
            lines += [line async for line in _console(game, http)]
    for command, arguments in COMMANDS.items():
        if f"flag {command} --json" in offered:
            words = arguments.format(player=ada.id, queue=queue, lane=lane, dead=dead)
            output, _ = await (await _start(game, f"{command} {words} --json")).communicate()
            assert output, f"{command} printed nothing"
            lines += _keys(f"json {command} ", [json.loads(line) for line in output.splitlines()])
    return lines


async def _monitoring(game, http):
    bodies = {}
    server = listening(game.app.settings, ("127.0.0.1", 0), asyncio.Event())
    async with server as listener, listener.watch(game.app.watched):
        [origin] = re.findall(r"address\W+(http://127\.0\.0\.1:\d+)", "\n".join(game.log.lines))
        for path, expected in MONITORING.items():
            bodies[path] = await _get_until(http, origin + path, expected)
            yield f"route ops GET {path}"
    for line in _keys("json /ready ", json.loads(bodies["/ready"])):
        yield line
    for family in text_string_to_metric_families(bodies["/metrics"]):
        if family.name.startswith(("codemojex_", "emq_")):
            yield f"metric {family.name} {family.type}"
            for label in {label for sample in family.samples for label in sample.labels}:
                yield f"metric {family.name} label {label}"


async def _get_until(http, url, expected):
    for _ in range(300):
        async with http.get(url) as response:
            body = await response.text()
        if response.ok and all(text in body for text in expected):
            return body
        await asyncio.sleep(0.1)
    raise AssertionError(f"{url} must return 200 with {expected}, but returned {response.status}: {body}")


async def _console(game, http):
    """Follow the console's links from its first page."""
    console = await _start(game, "codemojex console --listen 127.0.0.1:0 --json")
    try:
        origin = f"http://{urlsplit(json.loads(await console.stdout.readline())['url']).netloc}"
        links, seen = ["/"], set()
        for link in links:
            route = re.sub(r"\d+", "{id}", re.sub(r"^/queue/[^/]+", "/queue/{name}", urlsplit(link).path))
            if route not in seen:
                seen.add(route)
                page = await _get_until(http, origin + link, ())  # 503 until the console has connected
                links += re.findall(r'<a [^>]*href="(/[^"]*)"', page)
                yield f"route console GET {route}"
    finally:
        console.terminate()
        await console.communicate()


async def _start(game, command):
    settings = game.app.settings
    names = ("database_url", "redis_url", "guess_queue", "notify_queue", "telegram_api_url", "codemojex_home")
    variables = {name.upper(): str(getattr(settings, name)) for name in names}
    program, *words = command.split()
    return await asyncio.create_subprocess_exec(
        os.path.join(os.path.dirname(sys.executable), program),
        *words,
        cwd=settings.codemojex_home,
        env=os.environ | variables | {"TELEGRAM_TOKEN": game.telegram.token},
        stdin=asyncio.subprocess.DEVNULL,
        stdout=asyncio.subprocess.PIPE,
    )


def _keys(prefix, value):
    if isinstance(value, list):
        for item in value:
            yield from _keys(prefix, item)
    elif isinstance(value, dict):
        for key, item in value.items():
            yield f"{prefix}.{key}"
            yield from _keys(f"{prefix}.{key}", item)
