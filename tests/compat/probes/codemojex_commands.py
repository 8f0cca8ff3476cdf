"""The exit codes and JSON output of the `codemojex` commands."""

import asyncio
import re

from codemojex.local.telegram import LocalTelegram

from . import internals
from .buttons import NEAR_MISS, SECRET
from .terminal import closed_port


async def exercise(game, terminal):
    ada = await game.person("Ada", username="ada")
    await ada.says("/new", "/hint", NEAR_MISS, SECRET, "/new", NEAR_MISS)
    [guess] = await ada.chat.guessed()

    await _inspect(terminal, ada, guess)
    await _fail(terminal)
    # The rest changes a copy on which no bot runs, so that nothing else changes it.
    await terminal.run("codemojex backup backup.db --json")
    await terminal.run("codemojex backup backup.db --json", "the file exists")
    live, copy = terminal.variables, terminal.folder / "copy.db"
    terminal.variables = live | {
        "DATABASE_URL": f"sqlite:///{copy}",
        "GUESS_QUEUE": f"{live['GUESS_QUEUE']}.copy",
        "NOTIFY_QUEUE": f"{live['NOTIFY_QUEUE']}.copy",
    }
    await _restore(terminal)
    await _administer(terminal, ada)
    await _repair(terminal, copy, ada)
    terminal.variables = live
    await _webhook(terminal)
    await _alerts(terminal, ada)
    await terminal.run("codemojex swarm --seconds 1 --rate 10 --players 2 --groups 0 --daily 0 --json")


async def _inspect(terminal, ada, guess):
    run = terminal.run
    await run("codemojex --version")
    await run("codemojex audit --json")
    await run("codemojex doctor --json")
    await run("codemojex repair --json")
    await run("codemojex stats --json")
    await run("codemojex settings --json")
    await run("codemojex db check --json")
    await run("codemojex game list --json")
    await run(f"codemojex trace {guess.id} --json")
    await run("codemojex player find Ada --json")
    await run("codemojex player trace Ada --json")
    await run(f"codemojex player export {ada.id} --json")
    await run(f"codemojex queue stats {terminal.variables['GUESS_QUEUE']} --json")


async def _fail(terminal):
    run = terminal.run
    await run("codemojex", "no command")
    await run("codemojex unknown", "unknown command")
    await run("codemojex audit --unknown", "unknown flag")
    await run("codemojex trace", "missing argument")
    await run("codemojex game close one", "invalid argument")
    await run("codemojex stats", "invalid setting", WORKER_BATCH="0")
    await run("codemojex --env-file missing.env stats", "missing settings file")
    await run("codemojex bot", "no token", TELEGRAM_TOKEN="")
    await run("codemojex trace JOB0KHTOWnGLuA", "not found")
    await run("codemojex game close 999", "not found")
    await run("codemojex player find Nobody", "not found")
    await run("codemojex player trace Nobody", "not found")
    await run("codemojex player export 999", "not found")
    await run("codemojex restore missing.db", "not found")
    await run("codemojex broadcast", "not found")
    await run("codemojex webhook set", "no URL")
    await run("codemojex doctor --json", "wrong token", TELEGRAM_TOKEN="1:wrong")
    with closed_port() as port:
        await run("codemojex doctor --json", "no queue server", REDIS_URL=f"redis://127.0.0.1:{port}")


async def _restore(terminal):
    run = terminal.run
    await run("codemojex db check --json", "no database")
    await run("codemojex audit", "no database")
    await run("codemojex doctor --json", "no database")
    await run("codemojex restore backup.db --json")
    await run("codemojex db upgrade --json")
    await run("codemojex restore backup.db --json", "the database has data")
    await run("codemojex restore backup.db --replace --json", "--replace")
    await run("codemojex db copy sqlite:///other.db --json")
    await run("codemojex db copy sqlite:///other.db --json", "the target has data")
    await run("codemojex db downgrade --json", DATABASE_URL="sqlite:///other.db")
    await run("codemojex init --json")
    await run("codemojex init --json", "wrong token", TELEGRAM_TOKEN="1:wrong")
    settings_file = terminal.folder / ".env"
    settings_file.write_text(f"TELEGRAM_TOKEN=7:token\nCODEMOJEX_HOME={terminal.folder / 'service'}\n")
    variables, terminal.variables = terminal.variables, {}  # a service has only its settings file
    await run("codemojex deploy --root staged --json")
    terminal.variables = variables
    settings_file.unlink()


async def _administer(terminal, ada):
    run = terminal.run
    await run(f"codemojex player pause {ada.id} --json")
    await run("codemojex player paused --json")
    await run(f"codemojex player resume {ada.id} --json")
    await run("codemojex maintenance on --json")
    await run("codemojex maintenance off --json", "off")
    await run("codemojex broadcast Hello --dry-run --json", "--dry-run")
    await run("codemojex broadcast Hello --yes --json")
    await run("codemojex broadcast Hello --yes --json", "another is running")
    await run("codemojex broadcast --stop --json", "--stop")
    await run("codemojex broadcast --json", "progress")


async def _repair(terminal, database, ada):
    run = terminal.run
    internals.damage(database, "a wrong score")
    await run("codemojex audit --all --json", "a violation")
    await run("codemojex audit --all", "a violation, as text")
    internals.damage(database, "pending messages")
    await run("codemojex notices list --json")
    await run(f"codemojex notices drop {ada.id} --json")
    await run("codemojex notices list --dropped --json", "--dropped")
    await run(f"codemojex notices retry {ada.id} --json")
    internals.damage(database, "a failed update")
    await run("codemojex updates list --json")
    await run("codemojex updates replay --json")
    await run(f"codemojex game close {ada.chat.played.id} --json")
    internals.damage(database, "an unqueued guess")
    await run("codemojex repair --json", "something to repair")
    await run(f"codemojex player ban {ada.id} --json")
    await run("codemojex player bans --json")
    await run(f"codemojex player unban {ada.id} --json")
    await run(f"codemojex player forget {ada.id}", "not confirmed")
    await run(f"codemojex player forget {ada.id} --yes --json")


async def _alerts(terminal, ada):
    """Open the link that the command prints. A version without the command exits at once."""
    settings_file = terminal.folder / ".env"
    settings_file.write_text("")
    command = asyncio.create_task(terminal.run("codemojex alerts --json"))
    while not (await asyncio.wait([command], timeout=0.05))[0]:
        if link := re.search(r"\?start=(\w+)\n", terminal.errors):
            await ada.starts(link[1])
            break
    await command
    settings_file.unlink()


async def _webhook(terminal):
    """Use a second Telegram, which has no updates to post and no polling bot to disturb."""
    async with LocalTelegram() as telegram:
        with closed_port() as port:
            variables = {
                "TELEGRAM_API_URL": telegram.url,
                "TELEGRAM_TOKEN": telegram.token,
                "WEBHOOK_URL": f"http://127.0.0.1:{port}/telegram",
                "WEBHOOK_SECRET": "secret",
            }
            for verb in ("set", "info", "delete"):
                await terminal.run(f"codemojex webhook {verb} --json", **variables)
