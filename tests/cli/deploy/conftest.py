"""A bot's folder, and a machine whose files are in a folder and whose services exist only in memory."""

from __future__ import annotations

import os
import shutil
import socket
import uuid
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from pathlib import Path

import pytest

from codemojex.cli.deploy import bot, install, machine
from codemojex.cli.deploy.caddy import CADDYFILE
from codemojex.cli.deploy.machine import Machine, UnitState
from codemojex.cli.deploy.unit import read_builds, unit_path
from codemojex.cli.doctor import checks
from codemojex.store.heartbeats import Heartbeat
from tests.cli.deploy.upgrades import deploy_old
from tests.support.commands import run_codemojex
from tests.support.requirements import require_program

DOMAIN = "play.example.test"
PUBLIC = ("--yes", "--domain", DOMAIN)
UNIT = Path("/etc/systemd/system/codemojex.service")
OTHER_SITES = '# Mine\r\n:80 {\r\n\trespond "It works"\r\n}'
RUNNING = UnitState(exists=True, is_enabled=True, is_started=True, is_ready=True, pid=1)


@dataclass(frozen=True)
class FakeMachine(Machine):
    """Runs the commands that handle files, under ``folder``, and imitates the others.

    Attributes:
        broken_programs: the interpreters with which a service fails to start.
    """

    folder: Path = Path()
    units: dict[str, UnitState] = field(default_factory=dict)
    accounts: set[str] = field(default_factory=set)
    ports: set[int] = field(default_factory=set)
    broken_programs: set[Path] = field(default_factory=set)
    hooks: list[Callable[[list[str]], None]] = field(default_factory=list)

    def locate(self, path):
        return self.folder / path.relative_to("/")

    def require_systemd(self):
        pass

    def state_of(self, unit, as_root=True):
        return self.units.get(unit, UnitState())

    def listening_ports(self):
        return set(self.ports)

    def run(self, *command, stdin=b""):
        """Run or imitate a command, and then call the hooks, which may fail or interrupt it."""
        words, output = [str(word) for word in command], ""
        match words:
            case ["sh" | "rm" | "caddy", *_]:
                output = Machine(self.folder).run(*command, stdin=stdin)
            case ["systemctl", "enable" | "disable" as verb, unit]:
                self.units[unit] = replace(self.state_of(unit), is_enabled=verb == "enable")
            case ["systemctl", "stop", unit]:
                self.units[unit] = replace(
                    self.state_of(unit),
                    is_started=False,
                    is_ready=False,
                    has_failed=False,
                    pid=0,
                    program=None,
                )
            case ["systemctl", "restart", *_, unit]:
                program = read_builds(self.read(unit_path(unit)) or "").deployed
                is_up = program not in self.broken_programs
                self.units[unit] = replace(
                    self.state_of(unit),
                    is_started=True,
                    is_ready=is_up,
                    has_failed=not is_up,
                    pid=int(is_up),
                    program=program if is_up else None,
                    invocation=uuid.uuid4().hex,
                )
            case ["useradd" | "userdel", *_, account]:
                self.accounts.symmetric_difference_update({account})
        for hook in list(self.hooks):
            hook(words)
        return output


@dataclass
class Server:
    """What a test of `deploy` looks at."""

    folder: Path
    machine: FakeMachine

    def deploy(self, *words: str, code: int = 0, **variables: str) -> str:
        """Run the command in the bot's folder, and return its output."""
        variables = {"HOME": str(self.folder.parent), "CODEMOJEX_HOME": str(self.folder / "data")} | variables
        done = run_codemojex("deploy", *words, home=self.folder, **variables)
        assert (done.returncode, "Traceback" in done.stderr) == (code, False), done
        return done.stderr if code else done.stdout

    def configure(self, **values: str) -> None:
        (self.folder / ".env").touch(mode=0o600)  # as `init` creates it
        with (self.folder / ".env").open("a") as file:
            file.writelines(f"{name}={value}\n" for name, value in values.items())

    def text(self, path: str | Path) -> str:
        return self.machine.read(Path(path))

    def snapshot(self) -> tuple:
        """Return everything that a deployment could change."""
        files = {path: path.read_bytes() for path in self.folder.parent.rglob("*") if path.is_file()}
        states = {name: replace(state, invocation="") for name, state in self.machine.units.items()}
        units = {name: state for name, state in states.items() if state != UnitState()}
        return files, units, set(self.machine.accounts)


@pytest.fixture
def server(short_folder, monkeypatch):
    """A bot whose checks pass, on a machine with Caddy. `tests/install` covers the real checks and a real start."""
    fake = FakeMachine(folder=short_folder / "machine", ports={80})
    fake.units["caddy"] = replace(RUNNING, command=f"caddy run --config {CADDYFILE} ;")
    fake.locate(CADDYFILE).parent.mkdir(parents=True)
    fake.locate(CADDYFILE).write_bytes(OTHER_SITES.encode())
    fake.locate(Path("/etc/systemd/system")).mkdir(parents=True)
    server = Server(short_folder / "bot", fake)
    (server.folder / "data").mkdir(parents=True)
    server.configure(TELEGRAM_TOKEN="7:token", CODEMOJEX_HOME=str(server.folder / "data"))

    def resolve(host, *_, **__):
        if not host.endswith(".example.test"):
            raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
        return [(0, 0, 0, "", ("127.0.0.1", 443))]

    async def run_checks(*_):
        return []

    service_process = Heartbeat("id", "bot", "host", 1, "0.3.0", "running", "", None, None)
    monkeypatch.setattr(machine, "Machine", lambda root: fake if root is None else Machine(root))
    monkeypatch.setattr(socket, "getaddrinfo", resolve)
    for module in (bot, checks):
        monkeypatch.setattr(module, "run_checks", run_checks)
    monkeypatch.setattr(bot, "local_bots", lambda _: [])
    monkeypatch.setattr(install, "local_bots", lambda _: [service_process])
    monkeypatch.setattr(install, "has_certificate", lambda _: True)
    monkeypatch.setattr(install, "_account_exists", fake.accounts.__contains__)
    return server


@pytest.fixture
def needs_caddy():
    require_program("caddy")
