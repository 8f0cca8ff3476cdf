"""What an operator does with the image, in order."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import json
import os
import re
import shutil
import signal
import sqlite3
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

import httpx
import pytest

from codemojex.local.telegram import LocalTelegram
from tests.container.container import Container
from tests.container.images import ROOT, Images
from tests.support.postgres import temporary_server
from tests.support.waiting import until

USER = 10001


class Scenario:
    """One bot with its operator and one player.

    Args:
        folder: holds the volumes.
        compose: the command that runs Docker Compose.
    """

    def __init__(self, images: Images, folder: Path, compose: list[str], telegram: LocalTelegram) -> None:
        self._images, self._folder, self._compose, self._telegram = images, folder, compose, telegram
        self._operator, self._player = telegram.person("Operator", known=True), telegram.person("Bo")
        self._token = {"TELEGRAM_TOKEN": telegram.token, "TELEGRAM_API_URL": telegram.url}
        self._guesses = map("".join, itertools.permutations("🍎🍌🍇🍓🍒🍍"))
        self._volume = folder
        self.steps = [
            self.start_with_only_a_token,
            self.restart_and_survive_a_kill,
            self.turn_on_alerts,
            self.restore_the_daily_backup,
            self.lose_the_database,
            self.lose_the_data_volume_but_not_the_backups,
            self.copy_the_example_settings,
            self.use_the_compose_files,
            self.upgrade_from_the_previous_release,
            self.mount_a_volume_of_root,
            self.run_on_a_hosting_platform,
        ]

    async def start_with_only_a_token(self) -> None:
        self._use_empty_volume()
        with self._container() as container:
            async with container.running():
                await self._begin_game()
                await self._wait_for_backup()
                assert re.search(r"ok +backups?:", await container.run("doctor", status=None))

    async def restart_and_survive_a_kill(self) -> None:
        with self._container() as container:
            for stop_signal in (signal.SIGKILL, signal.SIGTERM):
                async with container.running(stop_signal):
                    await self._guess()
        assert self._guesses_by_game() == [3]

    async def turn_on_alerts(self) -> None:
        with self._container() as container:
            async with container.running():
                alerts = await container.start("alerts")
                await asyncio.wait_for(alerts.stdout.readuntil(b"?start="), 60)
                await self._operator.start((await alerts.stdout.readline()).decode().strip())
                output = (await asyncio.wait_for(alerts.stdout.read(), 60)).decode()
                assert await alerts.wait() == 0
        chat_id = re.search(r"Add this line to the bot's settings: OPERATOR_CHAT_ID=(\d+)", output)[1]
        with self._container(OPERATOR_CHAT_ID=chat_id, DAILY_TZ="Europe/Berlinn") as container:
            await container.run(status=1)
        await self._operator.wait_for("DAILY_TZ")

    async def restore_the_daily_backup(self) -> None:
        (backup,) = self._volume.glob("backups/*.backup")
        with self._container() as container:
            await container.run("restore", "--replace", f"backups/{backup.name}")
            async with container.running():
                await self._guess()
        assert self._guesses_by_game() == [2]

    async def lose_the_database(self) -> None:
        (backup,) = self._volume.glob("backups/*.backup")
        for file in self._volume.glob("codemojex.sqlite3*"):
            file.unlink()
        with self._container() as container:
            assert f"restore /data/backups/{backup.name}" in await container.run(status=1)
            await container.run("db", "upgrade", "--new-game")
            async with container.running():
                await self._begin_game()
        assert (self._guesses_by_game(), backup.exists()) == ([1], True)

    async def lose_the_data_volume_but_not_the_backups(self) -> None:
        """The home folder stands for a volume that is not mounted, or a hosted database for one that was reset."""
        with temporary_server() as url, temporary_server() as empty_url:
            for before, after in (
                ({"CODEMOJEX_HOME": "/data/mounted"}, {"CODEMOJEX_HOME": "/data/unmounted"}),
                ({"DATABASE_URL": str(url)}, {"DATABASE_URL": str(empty_url)}),
            ):
                self._use_empty_volume()
                with self._container(BACKUP_DIR="/data/backups", **before) as container:
                    async with container.running():
                        await self._begin_game()
                        await self._wait_for_backup()
                with self._container(BACKUP_DIR="/data/backups", **after) as container:
                    advice = re.search("`codemojex (restore /.*?)`", await container.run(status=1))[1]
                    await container.run(*advice.split())
                    async with container.running():
                        await self._guess()

    async def copy_the_example_settings(self) -> None:
        """Pass each line as a variable, as `docker run --env-file` and a platform's dashboard do."""
        self._use_empty_volume()
        variables = dict(re.findall(r"^(\w+)=(.*)", (ROOT / ".env.example").read_text("utf-8"), re.MULTILINE))
        await self._check_new_bot(variables)

    async def use_the_compose_files(self) -> None:
        """Validate both files, and run the single service with the variables that Compose gives it."""
        split_settings = "TELEGRAM_TOKEN=1:a\nPOSTGRES_PASSWORD=a\n"
        for name in ("compose.yaml", "deploy/compose.yaml"):
            with pytest.raises(subprocess.CalledProcessError):  # the project has no name
                self._read_compose(name, split_settings)
        split = self._read_compose("deploy/compose.yaml", f"{split_settings}COMPOSE_PROJECT_NAME=split\n")
        # The worst case for the image: the example's commented defaults are set too.
        settings = re.sub(r"(?m)^#(?=\w+=)", "", (ROOT / ".env.example").read_text("utf-8"))
        settings += f"TELEGRAM_TOKEN={self._telegram.token}\nCOMPOSE_PROJECT_NAME=single\n"
        single = self._read_compose("compose.yaml", settings)
        assert (single["name"], split["name"], split["services"]["bot"]["image"]) == (
            "single",
            "split",
            "split",
        )
        (service,) = single["services"].values()
        self._use_empty_volume()
        await self._check_new_bot(service["environment"])

    async def upgrade_from_the_previous_release(self) -> None:
        self._use_empty_volume()
        with self._container("previous") as old, self._container("deploy") as new:
            async with old.running():
                await self._begin_game()
                await new.run("backup", "before-upgrade.backup")
                await new.run("db", "upgrade")
            async with new.running():
                await self._guess()
                await self._wait_for_backup()
            async with old.running():
                await self._guess()
        assert self._guesses_by_game() == [3]

    async def mount_a_volume_of_root(self) -> None:
        self._use_empty_volume(owner=0)
        self._volume.chmod(0o755)
        with self._container() as container:
            output = await container.run(status=1)
        assert re.search(rf"^codemojex: .*user {USER}\b", output, re.MULTILINE), output

    async def run_on_a_hosting_platform(self) -> None:
        with temporary_server() as url:
            platform = {"PORT": "7000", "DATABASE_URL": str(url), "MINIAPP_URL": "https://play.example/"}
            for play in (self._begin_game, self._guess):
                self._use_empty_volume()  # each deployment gets a new disk
                with self._container(**platform) as container:
                    async with container.running(), httpx.AsyncClient(trust_env=False) as http:
                        await play()
                        # Unlike 127.0.0.1, this address reaches only a listener on all interfaces.
                        assert (await http.get("http://127.0.0.2:7000/")).status_code == 200
                        await self._wait_for_backup()

    def _use_empty_volume(self, owner: int = USER) -> None:
        """Make a volume. Docker gives a new one the owner that /data has in the image."""
        self._volume = Path(tempfile.mkdtemp(dir=self._folder))
        os.chown(self._volume, owner, owner)

    @contextlib.contextmanager
    def _container(self, image: str = "current", **variables: str) -> Iterator[Container]:
        container = Container(self._images, image, self._volume, variables | self._token)
        try:
            yield container
        finally:
            container.remove()

    def _read_compose(self, name: str, settings: str) -> dict:
        """Return a Compose file as Compose resolves it, with these settings in the `.env` beside it."""
        folder = Path(tempfile.mkdtemp(dir=self._folder))
        shutil.copy(ROOT / name, folder)
        (folder / ".env").write_text(settings, "utf-8")
        command = [*self._compose, "--profile=*", "config", "--format=json"]
        return json.loads(subprocess.check_output(command, cwd=folder))

    async def _check_new_bot(self, variables: dict[str, str]) -> None:
        with self._container(**variables) as container:
            async with container.running():
                await self._begin_game()
                await self._wait_for_backup()
        assert self._guesses_by_game() == [1]

    async def _begin_game(self) -> None:
        await self._player.send("/new expert")  # 13 million codes, so no guess wins
        await self._guess()

    async def _guess(self) -> None:
        await self._player.send(guess := next(self._guesses))
        await self._player.wait_for(guess, timeout_s=90)

    async def _wait_for_backup(self) -> None:
        async def is_written() -> bool:
            return any(self._volume.glob("backups/*.backup"))

        await until(is_written, "the volume has a backup")

    def _guesses_by_game(self) -> list[int]:
        uri = f"{(self._volume / 'codemojex.sqlite3').as_uri()}?immutable=1"
        with contextlib.closing(sqlite3.connect(uri, uri=True)) as connection:
            return [count for (count,) in connection.execute("SELECT count(*) FROM guesses GROUP BY game_id")]
