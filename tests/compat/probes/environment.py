"""The environment variables that the programs read, and their effects."""

import asyncio
import json
import os
import re
import sys
from unittest import mock

import aiohttp

from . import internals
from .terminal import free_port

# A valid value other than the default, for each setting. `codemojex settings` only reports them.
SETTINGS = {
    "TELEGRAM_TOKEN": "1:token",
    "TELEGRAM_API_URL": "https://api.invalid",
    "TELEGRAM_PROXY": "socks5://proxy.invalid",
    "TELEGRAM_MAX_RATE": "7",
    "DATABASE_URL": "sqlite:////data/game.db",
    "REDIS_URL": "redis://queue.invalid/1",
    "CODEMOJEX_HOME": "/data",
    "GUESS_QUEUE": "guesses",
    "NOTIFY_QUEUE": "notices",
    "WEBHOOK_URL": "https://bot.invalid",
    "WEBHOOK_LISTEN": ":7001",
    "WEBHOOK_SECRET": "secret",
    "MINIAPP_URL": "https://app.invalid/",
    "MINIAPP_LISTEN": ":7002",
    "OPS_LISTEN": ":7003",
    "DAILY_TZ": "Europe/Berlin",
    "WORKER_LEASE_MS": "7000",
    "CONSOLE_TOKEN": "sixteen-characters",
    "BACKUP_DIR": "/backups",
    "BACKUPS_KEPT": "3",
    "OPERATOR_CHAT_ID": "-1007",
    "LOG_LEVEL": "warn",
    "LOG_FORMAT": "JSON",
    **dict.fromkeys(("GUESS_SHARDS", "WORKER_BATCH", "GUESSES_ALONE", "GUESSES_GROUP", "GUESSES_BURST"), "7"),
    **dict.fromkeys(("GUESSES_PER_SECOND", "ACTS_PER_SECOND", "SWEEP_SECONDS", "SWEEP_AFTER_SECONDS"), "7.5"),
    **dict.fromkeys(("NOTICES_KEPT_DAYS", "GAMES_KEPT_DAYS", "POISON_KEPT_DAYS"), "7"),
}
# The settings that can also be given as NAME_FILE.
SECRETS = (
    *("TELEGRAM_TOKEN", "TELEGRAM_API_URL", "TELEGRAM_PROXY", "DATABASE_URL", "REDIS_URL"),
    *("WEBHOOK_URL", "WEBHOOK_SECRET", "CONSOLE_TOKEN"),
)
# Variables that change the default of a setting: the situation, the variables and the setting.
FALLBACKS = (
    ("PORT", {"PORT": "7000"}, "WEBHOOK_LISTEN"),
    ("PORT with MINIAPP_URL", {"PORT": "7000", "MINIAPP_URL": "https://app.invalid/"}, "MINIAPP_LISTEN"),
    ("XDG_DATA_HOME", {"XDG_DATA_HOME": "/data"}, "CODEMOJEX_HOME"),
)
PROXIES = {
    "HTTPS_PROXY": {"HTTPS_PROXY": "proxy.invalid:1"},
    "HTTP_PROXY": {"HTTP_PROXY": "proxy.invalid:2", "TELEGRAM_API_URL": "http://api.invalid"},
    "ALL_PROXY": {"ALL_PROXY": "socks5://proxy.invalid:3"},
    "NO_PROXY": {"HTTPS_PROXY": "proxy.invalid:1", "NO_PROXY": "api.telegram.org"},
}
_READ = re.compile(r"""(?:environ\.get\(|environ\[|getenv\(|envvar=)["']([A-Z_]+)["']""")


def named_in_source():
    """Return the variables that the source reads by a literal name. A test requires a probe for each."""
    files = [file for package in ("codemojex", "emq") for file in (internals.ROOT / package).rglob("*.py")]
    return {name for file in files for name in _READ.findall(file.read_text("utf-8"))}


async def describe(terminal):
    lines = list(_proxies())
    for probe in (_settings, _node, _folders, _console_token, _locale):
        lines += [line async for line in probe(terminal)]
    return lines


def _proxies():
    for name, variables in PROXIES.items():
        with mock.patch.dict(os.environ, variables, clear=True):
            proxy = internals.bot_api_proxy()
        yield f"variable {name} sets the Bot API's proxy: {proxy}"


async def _settings(terminal):
    async def effective(variables):
        # An empty value selects the default.
        code = await terminal.run(
            "codemojex settings --json", None, **dict.fromkeys(terminal.variables, "") | variables
        )
        assert code == 0, terminal.errors
        [shown] = terminal.objects
        values = {name: json.dumps(each["value"]) for name, each in shown["settings"].items()}
        return {name: value.replace(str(terminal.folder), "~") for name, value in values.items()}

    for name, value in (await effective({})).items():
        yield f"variable {name} defaults to {value}"
    chosen = await effective(SETTINGS)
    for name in SETTINGS.keys() & chosen.keys():
        yield f"variable {name} set to {SETTINGS[name]} gives {chosen[name]}"
    for name in SECRETS:
        (terminal.folder / name).write_text(f"{SETTINGS[name]}\n")
    from_files = await effective({f"{name}_FILE": str(terminal.folder / name) for name in SECRETS})
    for name in SECRETS:
        yield f"variable {name}_FILE gives {from_files[name]}"
    for situation, variables, name in FALLBACKS:
        yield f"variable {situation} sets {name}: {(await effective(variables))[name]}"


async def _node(terminal):
    program = "import emq; print(emq.parse(emq.mint('JOB')).node)"
    python = await asyncio.create_subprocess_exec(
        *(sys.executable, "-c", program),
        cwd=internals.ROOT,
        env=os.environ | {"EMQ_NODE": "777"},
        stdout=asyncio.subprocess.PIPE,
    )
    output, _ = await python.communicate()
    yield f"variable EMQ_NODE set to 777 gives ids of node {output.decode().strip()}"
    queue = f"{terminal.variables['GUESS_QUEUE']}.node"
    line = f"emq work asyncio:sleep {queue} --until-empty --processes 2"
    code = await terminal.run(line, None, EMQ_NODE="7")
    yield f"variable EMQ_NODE makes `emq work --processes 2` exit with {code}"


async def _folders(terminal):
    cache, runtime = terminal.folder / "cache", terminal.folder / "run"
    await terminal.run("emq native path", None, XDG_CACHE_HOME=str(cache), CC="true")
    yield f"variable XDG_CACHE_HOME holds the native module: {terminal.output.startswith(str(cache))}"

    line = f"emq server --port {free_port()} --dir {'long' * 40}"
    await terminal.run(line, "no server program", EMQ_SERVER=str(terminal.folder / "missing-server"))
    yield f"variable EMQ_SERVER selects the queue server: {'missing-server' in terminal.errors}"

    runtime.mkdir()
    async with terminal.running(line, None, XDG_RUNTIME_DIR=str(runtime)):
        used = any(runtime.rglob("*.sock"))
    yield f"variable XDG_RUNTIME_DIR holds the socket of a folder with a long path: {used}"


async def _console_token(terminal):
    token, line = "sixteen-characters", "emq console --listen 127.0.0.1:0 --json"
    async with (
        terminal.running(line, None, EMQ_CONSOLE_TOKEN=token),
        aiohttp.ClientSession() as http,
        http.get(terminal.objects[0]["url"].partition("?")[0]) as response,
    ):
        status = response.status
    yield f"variable EMQ_CONSOLE_TOKEN makes a request without it get {status}"


async def _locale(terminal):
    for name in ("LC_ALL", "LC_MESSAGES", "LANG"):
        variables = dict.fromkeys(terminal.variables, "") | {name: "ru_RU.UTF-8"}
        await terminal.run("codemojex play --ephemeral", stdin="/help\n", **variables)
        is_russian = bool(re.search("[\u0430-\u044f]", terminal.output))
        yield f"variable {name} selects the language of `codemojex play`: {is_russian}"
