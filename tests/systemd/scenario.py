"""What an operator does and suffers, in order. After each step, an open game goes on or one alert names the cause."""

from __future__ import annotations

import itertools
import json
import re
from pathlib import Path

import emq
from codemojex.local.telegram import LocalTelegram
from codemojex.store import revision
from tests.support.waiting import until
from tests.systemd.image import FIRST_COMMIT, FIRST_VERSION, ROOT, Image
from tests.systemd.postgres import tls_server
from tests.systemd.server import DOMAIN, Server

_OLD_SCHEMA, _NEW_SCHEMA = revision.RELEASE_REVISIONS[FIRST_VERSION], revision.head()
_DISK = Path("/run/disk")
_WITH_DISK = f"--bind={_DISK}:/mnt/disk"
_DROP_IN = "/etc/systemd/system/codemojex.service.d/override.conf"
_DEPLOY_STEPS = (
    r"\[reload\]",
    "Backing up",
    "Migrating",
    r"\[unit written\]",
    r"\[daemon-reload\]",
    r"\[restart\]",
    r"\[restart\].*\[unit written\]",
)


class Scenario:
    """One operator's server, with the operator's chat and one player."""

    def __init__(self, image: Image, telegram: LocalTelegram, user: str) -> None:
        self.server = Server(image, "first", user)
        self._image, self._telegram = image, telegram
        self._operator, self._player = telegram.person("Operator", known=True), telegram.person("Bo")
        self._guesses = itertools.permutations("🍎🍌🍇🍓🍒", 4)
        self._guess_count = self._read_alert_count = 0
        self._open_game = self._old_build = self._new_build = ""
        self.steps = [
            self.deploy_the_previous_release,
            self.install_and_leave_the_old_bot_running,
            self.fail_to_upgrade,
            self.upgrade,
            self.roll_back_then_back_up_and_restore,
            self.hang_up_at_each_step,
            self.kill_at_each_step,
            self.upgrade,
            self.roll_back_twice_and_then_further,
            self.reboot,
            self.boot_without_the_backup_disk,
            self.make_a_typo,
            self.deploy_a_broken_commit_of_the_same_version,
            self.replace_python,
            self.move_to_a_new_server,
            self.lose_the_database,
            self.undo,
            self.move_to_postgresql_with_tls,
        ]

    async def deploy_the_previous_release(self) -> None:
        _DISK.mkdir()
        await self.server.prepare(_WITH_DISK)
        self._old_build = await self.server.install(FIRST_COMMIT)
        self.server.guest.write(_DROP_IN, "[Service]\nWatchdogSec=0\n")  # the next step pauses the bot
        await self.server.run(
            f"{self._old_build}/bin/pip install --quiet sentry-sdk\n"
            f"OPERATOR_CHAT_ID={self._operator.id} BACKUP_DIR=/mnt/disk/backups {self._init_command}\n"
            f"codemojex deploy --yes --domain {DOMAIN}"
        )
        await self._open_a_game()

    async def install_and_leave_the_old_bot_running(self) -> None:
        """The bot is paused meanwhile, so that its first backup and check start their processes afterwards."""
        server, pid = self.server, await self.server.service("MainPID")
        await server.guest.run(f"kill -STOP {pid}")
        await server.install("broken")
        assert not list(_DISK.rglob("*.backup"))
        await server.guest.run(f"kill -CONT {pid}")

        await self._game_goes_on(self._old_build, _OLD_SCHEMA)
        await self._doctor_says("ok     backups:", "audit: no violations")
        assert await server.service("MainPID") == pid

    async def fail_to_upgrade(self) -> None:
        output = await self.server.run("codemojex deploy --yes", status=1)

        assert ("RuntimeError" in output, "All changes were undone" in output) == (True, True), output
        await self._game_goes_on(self._old_build, _OLD_SCHEMA)
        await self._is_alerted("RuntimeError", "resolved")
        await self._commands_work_on_the_previous_release()
        await self.server.guest.run(f"rm {_DROP_IN}")
        self._new_build = await self.server.install("next")

    async def hang_up_at_each_step(self) -> None:
        await self._interrupt_each_step("hangup")

    async def kill_at_each_step(self) -> None:
        await self._interrupt_each_step("kill")

    async def upgrade(self) -> None:
        old_copies = self._database_copies()
        output = await self.server.run("codemojex deploy --yes")

        [copy] = self._database_copies() - old_copies
        assert f"/mnt/disk/backups/{copy.name}" in output, output
        await self._game_goes_on(self._new_build)
        await self._doctor_says(f"bot: running; 1 instance, version {emq.__version__}")
        await self.server.run(f"{self._new_build}/bin/python -c 'import sentry_sdk'")

    async def roll_back_then_back_up_and_restore(self) -> None:
        output = await self.server.run_in_terminal("codemojex deploy --rollback")

        assert re.search(r"which deletes.*Continue\?", output, re.DOTALL), output
        await self._game_goes_on(self._old_build, _OLD_SCHEMA)
        await self._commands_work_on_the_previous_release()
        await self.server.run(
            "codemojex backup game.backup; sudo systemctl stop codemojex\n"
            "codemojex restore --replace game.backup; sudo systemctl start codemojex"
        )
        await self._game_goes_on(self._old_build, _OLD_SCHEMA)

    async def roll_back_twice_and_then_further(self) -> None:
        server, first_build = self.server, self._new_build
        self._new_build = await server.install("next")
        commit = (await server.run("git -C /srv/codemojex rev-parse --short next")).strip()
        await server.run("codemojex deploy --yes; codemojex deploy --rollback --yes")

        output = await server.run("codemojex deploy --rollback --yes")

        assert f"stayed on version {emq.__version__} (commit {commit}) in {first_build}" in output, output
        [offer] = re.findall("codemojex deploy --rollback --to .*", output)
        await server.run_in_terminal(offer)
        await self._game_goes_on(self._old_build, _OLD_SCHEMA)
        await self.upgrade()

    async def reboot(self) -> None:
        await self.server.guest.shut_down()
        await self.server.guest.boot(_WITH_DISK)
        await self._game_goes_on(self._new_build)
        await self._doctor_says("ok     service: codemojex.service is running", "ok     audit: no violations")

    async def boot_without_the_backup_disk(self) -> None:
        await self.server.guest.shut_down()
        await self.server.guest.boot()
        await self._game_goes_on(self._new_build)
        await self._is_alerted("/mnt/disk/backups")
        output = await self.server.run("codemojex deploy --yes; test ! -e /mnt/disk/backups")
        assert "has disappeared" in output
        await self._game_goes_on(self._new_build)

    async def make_a_typo(self) -> None:
        server = self.server
        await server.run("echo DAILY_TZ=Europe/Berlinn >> .env; sudo systemctl restart --no-block codemojex")

        async def has_restarted_three_times() -> bool:
            return int(await server.service("NRestarts")) >= 3

        await until(has_restarted_three_times, "the service has restarted three times")
        await self._is_alerted(r"\.env, line \d+: DAILY_TZ")
        assert "DAILY_TZ" in await server.run("sudo journalctl -u 'codemojex*' --since -15min")
        await server.run("sed -i /Berlinn/d .env")
        await self._game_goes_on(self._new_build)

    async def deploy_a_broken_commit_of_the_same_version(self) -> None:
        await self.server.install("broken")
        assert "All changes were undone" in await self.server.run("codemojex deploy --yes", status=1)
        await self._game_goes_on(self._new_build)

        await self.server.run_in_terminal("codemojex deploy", "kill", r"\[restart\]")
        await self.server.install("broken")  # the unit's fallback must outlive another installation
        await self.server.run("codemojex deploy --yes", status=1)
        await self._game_goes_on(self._new_build)

    async def replace_python(self) -> None:
        """A new release of Debian deletes the interpreter that the builds link to."""
        server = self.server
        await server.run(
            "sudo cp /usr/bin/python3 /usr/bin/python-old; git -C /srv/codemojex checkout -q next\n"
            "make -C /srv/codemojex install PYTHON=/usr/bin/python-old; codemojex deploy --yes\n"
            "sudo rm /usr/bin/python-old; sudo systemctl restart --no-block codemojex"
        )
        await until(lambda: server.service("ExecMainStatus"), holds=lambda status: status == "203")

        self._new_build = await server.install("next")
        await server.run("codemojex deploy --yes")

        await self._game_goes_on(self._new_build)

    async def lose_the_database(self) -> None:
        server, folder = self.server, self.server.home / ".local/share/codemojex"
        [backup] = await until(lambda: list(folder.glob("backups/*.backup")), "there is a daily backup")
        self._read_alert_count = len(self._operator.messages)
        await server.run("sudo systemctl stop codemojex; rm ~/.local/share/codemojex/codemojex.sqlite3*")

        assert "db upgrade --new-game" in await server.run("codemojex deploy --yes", status=1)
        await server.run("sudo systemctl start --no-block codemojex")
        await self._is_alerted("is missing or empty")
        assert not (folder / "codemojex.sqlite3").exists()

        await server.run(re.search("`(codemojex restore /.*?)`", self._operator.messages[-1].text)[1])
        await self._guess_in_the_open_game()
        assert backup.exists()

    async def move_to_a_new_server(self) -> None:
        """Paste the manual's commands. rsync reaches the new server's home folder through a mount instead of SSH."""
        manual = (
            (ROOT / "docs/operating/backup.md").read_text("utf-8").partition("## Restore on a new server")[2]
        )
        on_old_server, on_new_server, *_ = re.findall("```sh\n(.*?)```", manual, re.DOTALL)
        old, new = self.server, Server(self._image, "second", self.server.user)
        await old.guest.shut_down()
        self.server = new
        await new.prepare()
        build = await new.install("next")
        await new.run(self._init_command)  # the manual says to skip this, but it must do no harm
        await new.guest.shut_down()

        self.server = old
        old.guest.write("/srv/ssh", 'cd /mnt/new-server; shift; exec "$@"\n')
        await old.guest.boot(f"--bind={new.home}:/mnt/new-server")
        await old.run_in_terminal(f"export RSYNC_RSH='sh /srv/ssh'\n{on_old_server}")
        await old.guest.shut_down()

        self.server = new
        await new.guest.boot()
        await new.run("sed -i /^BACKUP_DIR=/d .env")
        await new.run_in_terminal(on_new_server.replace("deploy ", f"deploy --domain {DOMAIN} "))
        await self._game_goes_on(build)

    async def undo(self) -> None:
        server = self.server
        undo = re.search("^Undo: +(.*)", await server.run("codemojex deploy --yes"), re.MULTILINE)[1]
        stop, delete = undo.split(" && ")
        await server.run(stop)
        await self._doctor_says("FAILED service: codemojex.service is stopped")
        await server.run(
            f"{delete}; sed -i /^MINIAPP_URL=/d .env\n"
            "sudo sed -i '/^# BEGIN codemojex/,/^# END codemojex/d' /etc/caddy/Caddyfile; sudo systemctl reload caddy"
        )
        assert "restarting" not in await server.run("codemojex doctor", status=None)
        await server.run("nohup codemojex up > up.log 2>&1 & echo $! > up.pid")
        await self._guess_in_the_open_game()

    async def move_to_postgresql_with_tls(self) -> None:
        """The authority's certificate and the client's key are private files beside the settings."""
        server = self.server
        await server.run("kill $(cat up.pid); while kill -0 $(cat up.pid) 2>/dev/null; do sleep 0.2; done")
        with tls_server() as (address, files):
            for name, text in files.items():
                await server.run(f"umask 077; echo '{text}' > {name}")
            options = "sslmode=verify-full&sslrootcert=ca.pem&sslcert=client.crt&sslkey=$PWD/client.key"
            await server.run(
                f'url="{address}?{options}"; codemojex db copy "$url"; echo "DATABASE_URL=$url" >> .env\n'
                "codemojex deploy --yes"
            )

            await self._guess()
            assert json.loads(await server.run("codemojex stats --json"))["guesses"] == self._guess_count
            await self._doctor_says("ok     service: codemojex.service is running", "PostgreSQL")
            await server.run("sudo systemctl stop codemojex")

    @property
    def _init_command(self) -> str:
        return f"TELEGRAM_API_URL={self._telegram.url} codemojex init --token {self._telegram.token}"

    async def _commands_work_on_the_previous_release(self) -> None:
        """The command on PATH is still the new build."""
        run = self.server.run
        assert await run("codemojex --version") == f"{emq.__version__}\n"
        assert f"bot: running; 1 instance, version {FIRST_VERSION}" in await run("codemojex doctor")
        stats = json.loads(await run("cd /; codemojex --env-file ~/mybot/.env stats --json 2>/dev/null"))
        assert stats["guesses"] == self._guess_count, stats
        for command, count in (("ban", 1), ("unban", 0)):
            await run(f"codemojex player {command} {self._player.id}")
            assert self.server.query("SELECT count(banned_at) FROM players") == [(count,)]
        assert (await self.server.running_build(), self._schema) == (self._old_build, _OLD_SCHEMA)

    async def _interrupt_each_step(self, interruption: str) -> None:
        server = self.server
        for step in _DEPLOY_STEPS:
            await server.run_in_terminal("codemojex deploy", interruption, step)

            build = await server.running_build()
            print(f"  {interruption} at {step}: {Path(build).name} runs on schema {self._schema}", flush=True)
            assert build == self._old_build or (build, self._schema) == (self._new_build, _NEW_SCHEMA)
            await self._guess_in_the_open_game()
            if self._schema != _OLD_SCHEMA:
                await server.run("codemojex deploy --rollback --yes")
            assert (await server.running_build(), self._schema) == (self._old_build, _OLD_SCHEMA)

    @property
    def _schema(self) -> str:
        return self.server.query("SELECT latest_num FROM alembic_version")[0][0]

    def _database_copies(self) -> set[Path]:
        return {*_DISK.rglob("before-*.backup"), *self.server.home.glob(".local/share/*/codemojex.sqlite3.*")}

    async def _game_goes_on(self, build: str, schema: str = _NEW_SCHEMA) -> None:
        await self._guess_in_the_open_game()
        assert (await self.server.running_build(), self._schema) == (build, schema)

    async def _guess(self) -> None:
        guess = "".join(next(self._guesses))
        last_id = (await self._player.send(guess)).message_id  # an earlier message may reveal the same code
        await self._player.wait_for(
            lambda each: each.message_id > last_id and guess in each.text, timeout_s=240
        )
        self._guess_count += 1

    async def _guess_in_the_open_game(self) -> None:
        """Check that a guess in the game from before this step is answered, and that no earlier guess was lost."""
        await self._guess()
        games = self.server.query("SELECT game_id FROM guesses ORDER BY id")
        assert (len(games), games[-1][0]) == (self._guess_count, self._open_game), games
        await self._open_a_game()

    async def _open_a_game(self) -> None:
        async def new_games() -> set[str]:
            rows = self.server.query("SELECT id FROM games WHERE closed_at IS NULL")
            return {id for (id,) in rows} - {self._open_game}

        for text in ("/giveup yes", "/new first"):
            await self._player.send(text)
        await until(new_games, "a new game is open")
        [self._open_game] = await new_games()

    async def _doctor_says(self, *lines: str) -> None:
        async def says() -> bool:
            output = await self.server.run("codemojex doctor", status=None)
            return all(line in output for line in lines)

        await until(says, f"doctor says {lines}")

    async def _is_alerted(self, *patterns: str) -> None:
        """Wait for one message to the operator for each pattern, and check that there are no other new ones."""

        async def have_arrived() -> bool:
            return len(self._operator.messages) >= self._read_alert_count + len(patterns)

        await until(have_arrived, f"the operator is told {patterns}")
        alerts = [message.text for message in self._operator.messages[self._read_alert_count :]]
        assert len(alerts) == len(patterns), alerts
        assert all(map(re.search, patterns, alerts)), alerts
        self._read_alert_count += len(alerts)
