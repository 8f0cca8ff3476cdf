"""From the wheel to a game that is won over HTTPS. `test_deploy.py` runs this in a private server."""

from __future__ import annotations

import asyncio
import os
import pwd
import sqlite3
import ssl
import subprocess
import sys
import sysconfig
from contextlib import closing
from pathlib import Path

import aiohttp
import regex

from codemojex.local.miniapp_client import MiniAppClient
from codemojex.local.telegram import LocalTelegram, Person
from tests.install import server
from tests.install.bytecode import copy_bytecode
from tests.install.machine import UV


class Operator:
    """A user who has installed the wheel where `make install` would, in a home folder that only they can enter."""

    def __init__(self, name: str, wheel: str) -> None:
        self.account = pwd.getpwnam(name)
        self.home = Path("/home", name)
        self.home.mkdir(mode=0o700, exist_ok=True)
        self.folder = self.home / "Ada's 100% bot"
        self.folder.mkdir()
        self.variables = server.VARIABLES | {"HOME": str(self.home)}
        venv = self.home / ".local/lib/codemojex"
        self.command = venv / "bin/codemojex"
        # The interpreter is reached through a link in the home folder, as with pyenv and uv.
        python = self.home / ".pyenv/bin/python3"
        python.parent.mkdir(parents=True)
        python.symlink_to(server.PYTHON)
        subprocess.run([python, "-m", "venv", "--without-pip", venv], check=True)
        subprocess.run([UV, "pip", "install", "-qn", "--offline", "--no-deps", "-p", venv, wheel], check=True)
        copy_bytecode(venv)
        subprocess.run(["chown", "-hR", f"{name}:", self.home], check=True)
        # The dependencies are the tests' own, which are already compiled.
        (venv / "dependencies").mkdir()
        subprocess.run(
            ["mount", "--bind", "-r", sysconfig.get_path("purelib"), venv / "dependencies"], check=True
        )
        next(venv.glob("lib/*/site-packages")).joinpath("dependencies.pth").write_text(
            f"{venv}/dependencies\n"
        )

    def start(self, *words: str) -> subprocess.Popen[str]:
        return subprocess.Popen(
            [self.command, *words],
            cwd=self.folder,
            env=self.variables,
            user=self.account.pw_uid,
            group=self.account.pw_gid,
            extra_groups=[],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )

    async def run(self, *words: str) -> str:
        process = self.start(*words)
        output, _ = await asyncio.to_thread(process.communicate)
        assert process.returncode == 0, output
        return output


async def deploy_and_play(operator: Operator, telegram: LocalTelegram) -> None:
    operator.variables["TELEGRAM_API_URL"] = telegram.url
    await operator.run("init", "--token", telegram.token)
    del operator.variables["TELEGRAM_API_URL"]
    player = telegram.person("Bo")
    with operator.start("up") as terminal:
        await player.send("/new")
        await player.wait_for(lambda _: True)
        terminal.terminate()
        await asyncio.to_thread(terminal.communicate)
    with (operator.folder / ".env").open("a") as file:
        file.write(f"WEBHOOK_URL=https://{server.DOMAIN}/telegram\n")

    output = await operator.run("deploy", "--domain", "https://Play.Bücher.test/", "--yes")

    assert f"served at https://{server.DOMAIN}/" in output
    assert Path("/etc/caddy/Caddyfile").read_text().startswith(server.CADDYFILE)
    check_service(operator)
    tls = ssl.create_default_context(cafile=server.CERTIFICATE_AUTHORITY)
    async with aiohttp.ClientSession(connector=aiohttp.TCPConnector(ssl=tls)) as http:
        async with http.get(f"https://{server.OTHER_DOMAIN}/") as response:
            assert await response.text() == "A blog"
        await win_the_open_game(operator, telegram, player, http)
        # The bot checks the secret, so this status shows that an update gets past Caddy.
        wrong_secret = {"X-Telegram-Bot-Api-Secret-Token": "wrong"}
        async with http.post(f"https://{server.DOMAIN}/telegram", json={}, headers=wrong_secret) as response:
            assert response.status == 403
    await operator.run("backup", "manual.backup")
    assert query(operator.folder / "manual.backup", "SELECT winner_id FROM games") == [(player.user.id,)]


def check_service(operator: Operator) -> None:
    """Check the unit, and what its process can reach."""
    unit = "/etc/systemd/system/codemojex.service"
    verified = subprocess.run(["systemd-analyze", "verify", "--man=no", unit], capture_output=True, text=True)
    assert (verified.returncode, "codemojex" in verified.stderr) == (0, False), verified.stderr
    subprocess.run(["systemd-analyze", "security", "--offline=true", "--threshold=20", unit], check=True)
    process = Path("/proc", Path("/run/systemd/system/codemojex.pid").read_text())
    assert process.stat().st_uid == (operator.account.pw_uid or pwd.getpwnam("codemojex").pw_uid)
    assert os.listdir(process / "root" / operator.folder.relative_to("/")) == [".env"]


async def win_the_open_game(
    operator: Operator, telegram: LocalTelegram, player: Person, http: aiohttp.ClientSession
) -> None:
    """Open the app from the bot's menu button, and win the game that was started before the deployment."""
    launch = telegram.mini_apps.from_menu(player)
    assert launch.url.startswith(f"https://{server.DOMAIN}/")
    client = MiniAppClient(http, f"https://{server.DOMAIN}/", launch.init_data, retry_s=0)
    database = operator.home / ".local/share/codemojex/codemojex.sqlite3"
    [(game_id, secret)] = query(database, "SELECT id, secret FROM games")
    async with client.stream(game_id) as events:
        await client.guess(game_id, regex.findall(r"\X", secret))
        async for event in events:
            if event.name == "game" and event.data["ending"]:
                break


def query(database: Path, statement: str) -> list[tuple]:
    with closing(sqlite3.connect(database)) as connection:
        return connection.execute(statement).fetchall()


async def main(user: str, wheel: str) -> None:
    server.prepare()
    async with asyncio.timeout(240), LocalTelegram() as telegram:
        await deploy_and_play(Operator(user, wheel), telegram)


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
