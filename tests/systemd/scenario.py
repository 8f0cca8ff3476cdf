"""What an operator does and suffers, in order. After each step, a guess is answered or one alert names the cause."""

from __future__ import annotations

import itertools
import re
import shutil
import sqlite3
import subprocess
from contextlib import closing

import emq
from codemojex.local.telegram import LocalTelegram
from tests.compat.frozen import PREVIOUS_COMMIT, PREVIOUS_VERSION
from tests.systemd.guest import Guest, until
from tests.systemd.image import ROOT

DOMAIN = "play.example.test"
_DATABASE = ".local/share/codemojex/codemojex.sqlite3"
_WITH_DISK = "--bind=/run/disk:/mnt/disk"


class Scenario:
    """One operator's server, with the operator's chat and one player."""

    def __init__(self, guest: Guest, telegram: LocalTelegram, user: str) -> None:
        self._guest, self._telegram, self._user = guest, telegram, user
        self._operator, self._player = telegram.person("Operator", known=True), telegram.person("Bo")
        self._guesses = itertools.permutations("🍎🍌🍇🍓")
        self._guess_count = self._read_alert_count = 0
        self.steps = [
            self.deploy_the_previous_release,
            self.fail_to_upgrade_and_take_the_way_back,
            self.upgrade,
            self.reboot,
            self.boot_without_the_backup_disk,
            self.make_a_typo,
            self.undo,
        ]

    async def prepare(self) -> None:
        """Boot a server that has the README's packages, a second disk, and a clone with the working tree as `next`."""
        guest = self._guest
        guest.write("/etc/hosts", f"127.0.0.1 localhost guest {DOMAIN}\n")
        guest.write("/etc/hostname", "guest\n")
        guest.write("/etc/pip.conf", "[global]\nno-index = true\nfind-links = /srv/wheels\n")
        guest.write("/etc/caddy/Caddyfile", "{\n\tlocal_certs\n\tskip_install_trust\n}\n\nlocalhost {\n}\n")
        guest.write("/etc/sudoers.d/ada", "ada ALL=(ALL) NOPASSWD: ALL\n")
        clone = guest.root / "srv/codemojex"
        subprocess.run(["git", "clone", "--quiet", ROOT, clone], check=True)
        changes = subprocess.check_output(
            ["git", "ls-files", "-z", "--modified", "--others", "--exclude-standard"], cwd=ROOT
        )
        for name in filter(None, changes.decode().split("\0")):
            (clone / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, clone / name) if (ROOT / name).exists() else (clone / name).unlink()
        (guest.root.parent / "disk").mkdir()
        await guest.boot(_WITH_DISK)
        await guest.run(
            f"useradd --create-home --shell /bin/bash ada; chown -R {self._user}: /srv/codemojex /mnt/disk"
        )
        authority = "/var/lib/caddy/.local/share/caddy/pki/authorities/local/root.crt"
        await until(lambda: guest.run(f"cat {authority} 2>/dev/null", status=None), "Caddy has a certificate")
        await guest.run(f"cp {authority} /usr/local/share/ca-certificates/; update-ca-certificates")
        await self._run(
            "mkdir -p ~/mybot; cd /srv/codemojex; git checkout -qb next; git add -A; "
            "git -c user.name=Test -c user.email=test@example.org commit -qm Next --allow-empty"
        )

    async def deploy_the_previous_release(self) -> None:
        await self._install(PREVIOUS_COMMIT)
        await self._run(
            f"TELEGRAM_API_URL={self._telegram.url} OPERATOR_CHAT_ID={self._operator.id} BACKUP_DIR=/mnt/disk/backups "
            f"codemojex init --token {self._telegram.token}\n"
            f"codemojex deploy --yes --domain {DOMAIN}"
        )
        await self._is_playable(PREVIOUS_VERSION)

    async def fail_to_upgrade_and_take_the_way_back(self) -> None:
        assert "codemojex deploy" in await self._install("next")
        module = "~/.local/lib/codemojex/lib/*/site-packages/codemojex/process/bot.py"
        await self._run(f"sed -i.good 's/^from __future__.*/&; raise RuntimeError/' {module}")

        output = await self._run("codemojex deploy --yes", status=1)

        assert "RuntimeError" in await self._one_alert()
        way_back = re.findall(
            "^    (.*)", output.partition(f"return to version {PREVIOUS_VERSION}:")[2], re.MULTILINE
        )
        await self._run("\n".join(way_back) + " --yes")
        await self._is_playable(PREVIOUS_VERSION)
        await self._run(f"mv {module}.good {module}")
        assert "resolved" in await self._one_alert()

    async def upgrade(self) -> None:
        output = await self._run("codemojex deploy --yes")
        assert re.search(r"/mnt/disk/backups/before-\S+\.backup", output), output
        await self._is_playable(emq.__version__)

    async def reboot(self) -> None:
        await self._guest.shut_down()
        await self._guest.boot(_WITH_DISK)
        await self._is_playable(emq.__version__)
        await self._doctor_says("ok     service: codemojex.service is running", "ok     audit: no violations")

    async def make_a_typo(self) -> None:
        await self._run("echo DAILY_TZ=Europe/Berlinn >> .env; sudo systemctl restart --no-block codemojex")

        async def has_restarted_three_times() -> bool:
            return int(await self._run("systemctl show codemojex --property=NRestarts --value")) >= 3

        await until(has_restarted_three_times, "the service has restarted three times")
        assert re.search(r"\.env, line \d+: DAILY_TZ", await self._one_alert())
        assert "DAILY_TZ" in await self._run("sudo journalctl -u 'codemojex*' --since -15min")
        await self._run(
            "sed -i s/Berlinn/Berlin/ .env"
        )  # after a relapse, the recovery is announced much later
        await self._is_playable(emq.__version__)

    async def boot_without_the_backup_disk(self) -> None:
        await self._guest.shut_down()
        await self._guest.boot()
        await self._is_playable(emq.__version__)
        assert "/mnt/disk/backups" in await self._one_alert()
        assert "has disappeared" in await self._run("codemojex deploy --yes; test ! -e /mnt/disk/backups")
        await self._is_playable(emq.__version__)

    async def undo(self) -> None:
        undo = re.search("^Undo: +(.*)", await self._run("codemojex deploy --yes"), re.MULTILINE)[1]
        stop, delete = undo.split(" && ")
        await self._run(stop)
        await self._doctor_says("FAILED service: codemojex.service is stopped")
        await self._run(
            f"{delete}; sed -i /^MINIAPP_URL=/d .env\n"
            "sudo sed -i '/^# BEGIN codemojex/,/^# END codemojex/d' /etc/caddy/Caddyfile; sudo systemctl reload caddy"
        )
        assert "restarting" not in await self._run("codemojex doctor", status=None)
        await self._run("nohup codemojex up > up.log 2>&1 &")
        await self._is_playable(emq.__version__)

    async def _run(self, script: str, status: int | None = 0) -> str:
        """Run commands as the operator, in the bot's folder."""
        preamble = 'export PATH="$HOME/.local/bin:$PATH"; mkdir -p ~/mybot; cd ~/mybot'
        return await self._guest.run(f"{preamble}\n{script}", self._user, status)

    async def _install(self, commit: str) -> str:
        return await self._run(f"cd /srv/codemojex; git checkout -q {commit}; make install")

    async def _is_playable(self, version: str) -> None:
        """Check that a new guess is answered, by this version, and that no earlier guess was lost."""
        guess = "".join(next(self._guesses))
        for text in ("/giveup yes", "/new first", guess):
            await self._player.send(text)
        await self._player.wait_for(guess, timeout_s=240)
        self._guess_count += 1
        await self._doctor_says(f"bot: running; 1 instance, version {version}")
        database = self._guest.root / ("root" if self._user == "root" else "home/ada") / _DATABASE
        with closing(sqlite3.connect(f"{database.as_uri()}?mode=ro", uri=True)) as connection:
            assert connection.execute("SELECT count(*) FROM guesses").fetchone() == (self._guess_count,)

    async def _doctor_says(self, *lines: str) -> None:
        async def says() -> bool:
            output = await self._run("codemojex doctor", status=None)
            return all(line in output for line in lines)

        await until(says, f"doctor says {lines}")

    async def _one_alert(self) -> str:
        """Wait for a message to the operator, and check that it is the only new one."""

        async def new_alerts() -> list[str]:
            return [message.text for message in self._operator.messages[self._read_alert_count :]]

        await until(new_alerts, "the operator has a message")
        alert, *others = await new_alerts()
        assert not others, (alert, others)
        self._read_alert_count += 1
        print(f"  {alert.splitlines()[0]}", flush=True)
        return alert
