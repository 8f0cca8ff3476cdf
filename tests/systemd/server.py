"""A guest as its operator uses it."""

from __future__ import annotations

import shlex
import shutil
import sqlite3
import subprocess
from contextlib import closing
from pathlib import Path

from tests.support.waiting import until
from tests.systemd import terminal
from tests.systemd.guest import Guest
from tests.systemd.image import ROOT, Image

DOMAIN = "play.example.test"

_SUDOERS = "/etc/sudoers.d/ada"
_COMMIT = "git -c user.name=Test -c user.email=test@example.org commit --quiet --allow-empty --all -m"


class Server:
    """A server with the manual's packages, and a clone with two branches.

    The branch `next` is the working tree. `broken` is a later commit, whose bot cannot start.
    """

    def __init__(self, image: Image, name: str, user: str) -> None:
        self.guest, self.user = Guest(image, name), user
        self.home = self.guest.root / ("root" if user == "root" else f"home/{user}")

    async def prepare(self, *boot_options: str) -> None:
        """Boot the server for the first time."""
        guest = self.guest
        guest.write("/etc/hosts", f"127.0.0.1 localhost guest {DOMAIN}\n")
        guest.write("/etc/hostname", "guest\n")
        guest.write("/etc/pip.conf", "[global]\nno-index = true\nfind-links = /srv/wheels\n")
        guest.write("/etc/caddy/Caddyfile", "{\n\tlocal_certs\n\tskip_install_trust\n}\n\nlocalhost {\n}\n")
        guest.write(_SUDOERS, "ada ALL=(ALL) NOPASSWD: ALL\n")
        guest.write("/srv/terminal.py", Path(terminal.__file__).read_text())
        _copy_working_tree(guest.root / "srv/codemojex")
        await guest.boot(*boot_options)
        await guest.run(
            f"useradd --create-home --shell /bin/bash ada; echo ada:{terminal.PASSWORD} | chpasswd\n"
            f"chown -R {self.user}: /srv/codemojex /mnt"
        )
        authority = "/var/lib/caddy/.local/share/caddy/pki/authorities/local/root.crt"
        await until(lambda: guest.run(f"cat {authority} 2>/dev/null", status=None), "Caddy has a certificate")
        await guest.run(f"cp {authority} /usr/local/share/ca-certificates/; update-ca-certificates")
        await self.run(
            f"cd /srv/codemojex; git checkout -qb next; git add -A; {_COMMIT} Next; git checkout -qb broken\n"
            f"sed -i 's/^from __future__.*/&; raise RuntimeError/' codemojex/process/bot.py; {_COMMIT} Broken"
        )

    async def run(self, script: str, status: int | None = 0) -> str:
        """Run commands as the operator, in the bot's folder."""
        preamble = 'export PATH="$HOME/.local/bin:$PATH"; mkdir -p ~/mybot; cd ~/mybot'
        return await self.guest.run(f"{preamble}\n{script}", self.user, status)

    async def run_in_terminal(self, script: str, *interruption: str) -> str:
        """Run commands in a terminal, with a sudo that asks for a password. See `terminal` for the arguments."""
        self.guest.write(_SUDOERS, "ada ALL=(ALL) ALL\n")
        try:
            return await self.run(shlex.join(["python3", "/srv/terminal.py", script, *interruption]))
        finally:
            self.guest.write(_SUDOERS, "ada ALL=(ALL) NOPASSWD: ALL\n")

    async def install(self, commit: str) -> str:
        """Install a commit, and return the folder of its build. A hardened server's umask hides new files."""
        umask = "077" if commit in ("next", "broken") else "022"
        await self.run(f"cd /srv/codemojex; git checkout -q {commit}; umask {umask}; make install")
        return (await self.run("readlink -f ~/.local/bin/codemojex")).removesuffix("/bin/codemojex\n")

    async def service(self, name: str) -> str:
        """Return a property of the service."""
        return (await self.guest.run(f"systemctl show codemojex --property={name} --value")).strip()

    async def running_build(self) -> str:
        """Wait until the service is up, and return the folder of its process's build."""

        async def is_up() -> bool:
            return await self.service("ActiveState") == "active" and not await self.service("Job")

        await until(is_up, "the service is up")
        command = await self.guest.run(f"cat /proc/{await self.service('MainPID')}/cmdline")
        return command.partition("/bin/python\0")[0]

    def query(self, statement: str) -> list[tuple]:
        """Read from the bot's database."""
        database = self.home / ".local/share/codemojex/codemojex.sqlite3"
        with closing(sqlite3.connect(f"{database.as_uri()}?mode=ro", uri=True)) as connection:
            return connection.execute(statement).fetchall()


def _copy_working_tree(clone: Path) -> None:
    subprocess.run(["git", "clone", "--quiet", ROOT, clone], check=True)
    commands = (
        ("diff", "--name-only", "--no-renames", "HEAD"),
        ("ls-files", "--others", "--exclude-standard"),
    )
    changes = b"".join(subprocess.check_output(["git", *command, "-z"], cwd=ROOT) for command in commands)
    for name in filter(None, changes.decode().split("\0")):
        (clone / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / name, clone / name) if (ROOT / name).exists() else (clone / name).unlink()
