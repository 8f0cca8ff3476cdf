"""A deployed bot whose service can be upgraded, broken and killed."""

from __future__ import annotations

import itertools
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from codemojex.cli.deploy import install
from codemojex.cli.deploy.build import Build
from codemojex.store import revision
from tests.store.backups.support import add_player

if TYPE_CHECKING:
    from tests.cli.deploy.conftest import Server

NEW = Build.current()
NEED_A_MIGRATION = [each for each in revision.RELEASE_REVISIONS.items() if each[1] < revision.head()]
OLD = Build(Path("/opt/old/bin/python"), *NEED_A_MIGRATION[-1], ())
NEXT = replace(NEW, python=Path("/opt/next/bin/python"))


class Killed(BaseException):
    """Ends the command as SIGKILL would, because nothing is undone."""


@dataclass
class Service:
    """A deployed bot with one player."""

    server: Server
    url: str
    installed: dict[Path, Build]

    def deploy(self, *words: str, code: int = 0, build: Build = NEW) -> str:
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(Build, "current", lambda: build)
            return self.server.deploy(*words, code=code)

    def kill_deploy(self, *words: str, after: str | int) -> bool:
        """Kill `deploy` after the first command with this word, or that number of them. Return whether it got there."""
        numbers = itertools.count()

        def kill(command):
            if after in (*command, next(numbers)):
                raise Killed

        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(install.Installation, "roll_back", lambda _: [])
            self.server.machine.hooks.append(kill)
            try:
                self.deploy("--yes", *words)
            except Killed:
                return True
            finally:
                self.server.machine.hooks.remove(kill)
        return False

    def runs(self, build: Build) -> bool:
        """Return whether the service runs a build, on exactly the schema that this needs."""
        state = self.server.machine.units["codemojex"]
        return (state.is_ready, state.program, self.schema) == (True, build.python, build.revision)

    @property
    def schema(self) -> str:
        return revision.revision_at(self.url)

    @property
    def copies(self) -> list[Path]:
        """The full copies of the database."""
        data = self.server.folder / "data"
        return [*data.rglob("before-*.backup"), *data.glob("codemojex.sqlite3.*")]


@pytest.fixture
def deploy_old(server, monkeypatch):
    """Return a function that leaves a service of an earlier build."""
    installed = {build.python: build for build in (NEW, NEXT)}
    monkeypatch.setattr(Build, "at", installed.get)

    def deploy_old(url=None, build=OLD):
        if url:
            server.configure(DATABASE_URL=url)
        service = Service(server, url or f"sqlite:///{server.folder}/data/codemojex.sqlite3", installed)
        installed.setdefault(build.python, build)
        revision.upgrade(service.url)
        service.deploy("--yes", build=build)
        (server.folder / "data/backups").mkdir()  # as the running service would
        (server.folder / "data/owner").write_text("7\n")
        add_player(service.url, 1)
        revision.downgrade(service.url, to=build.revision)
        return service

    return deploy_old
