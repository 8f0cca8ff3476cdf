"""Follow the manual's commands on two simulated servers, which are temporary folders.

No shell reads the commands, and only `codemojex` is run. A page therefore cannot change this machine.
"""

from __future__ import annotations

import re
import shutil
import time
from collections.abc import Mapping
from pathlib import Path

from tests.docs.manual import Command
from tests.support.commands import run_in_folder
from tests.support.forks import Program

OTHER_PROGRAMS = {
    "changes this machine": "sudo systemctl loginctl crontab apt apt-get brew ufw caddy nginx",
    "needs a service": "journalctl docker kubectl createdb psql",
    "uses the network": "ssh curl git cloudflared",
    "installs or builds; see tests/install": "make pip pipx uv python python3",
    "only shows or edits text": "cat chmod echo export grep head less ls nano tail touch",
    "only packs files for a container": "tar",
}
"""The programs that the manual may use and that are not run, by reason."""

NOT_RUN = {
    r"deploy .*--domain": "needs a domain and Caddy; see tests/install",
    r"deploy .*--rollback": "needs an upgraded service; see tests/systemd",
    r"db upgrade .*--new-game": "needs a lost database; see its own tests",
    r"doctor .*--live": "needs an operator's chat; see its own tests",
    r"alerts\b": "waits for a tap in the operator's chat; see its own tests",
    r"swarm\b": "is a load test; see tests/swarm",
    r"play .*--web": "opens a browser; see tests/local/web",
    r"--(install|show)-completion": "needs an interactive shell",
}
"""The `codemojex` commands that are only parsed, with the reason."""

MAY_FAIL = {r"doctor(?! .*--preflight)": "reports that no bot is running"}
"""The `codemojex` commands that may exit with 1, with the reason."""

# These handle signals, so they need a process of their own.
OWN_PROCESS = ("up", "bot", "worker", "notifier", "console", "play", "deploy")
# PATH has only these, for `deploy --root`, so that no command can reach sudo or systemctl.
_FILE_PROGRAMS = ("sh", "cat", "chmod", "cp", "chown", "mkdir", "mv", "rm", "sync", "wc")
_WEBHOOK = {"WEBHOOK_URL": "http://127.0.0.1:9/hook", "WEBHOOK_SECRET": "secret"}
_PLACEHOLDER = re.compile(r"[A-Z][A-Z_]+|…|\.\.\.")
_POSTGRES_URL = re.compile(r"postgres(ql)?://\S+")


class Operator:
    """Runs commands, starting in the bot's folder on the old server.

    Args:
        environment: the variables of every command, on both servers.
        examples: real values for the words that the manual uses as placeholders, by regular expression.
    """

    def __init__(self, root: Path, environment: Mapping[str, str], examples: Mapping[str, str]) -> None:
        self.home, self.other_home = root / "old", root / "new"
        self.folder = self.home / "bot"
        self.folder.mkdir(parents=True)
        self.other_home.mkdir()
        (root / "bin").mkdir()
        for name in _FILE_PROGRAMS:
            (root / "bin" / name).symlink_to(shutil.which(name))
        self.postgres_url: str | None = None
        self._root, self._environment, self._examples = root, environment, examples

    @property
    def environment(self) -> dict[str, str]:
        return {
            "PATH": str(self._root / "bin"),
            "HOME": str(self.home),
            "PYTHONUNBUFFERED": "1",
            **self._environment,
        }

    def follow(self, command: Command) -> None:
        """Run a command, simulate it, or check that it is known not to run."""
        if command.comment.startswith("On the new server") and self.home.name == "old":
            self.home, self.other_home, self.folder = self.other_home, self.home, self.other_home
        program, *words = command.words
        paths = [word for word in words if not word.startswith("-")]
        if command.arguments is not None and program not in ("docker", "kubectl", "ssh"):
            self._run_codemojex(command)
        elif program == "cd":
            self.folder = self._path(paths[0])
            self.folder.mkdir(parents=True, exist_ok=True)  # a command that was not run may have made it
        elif program == "mkdir":
            for path in paths:
                self._path(path).mkdir(parents=True, exist_ok=True)
        elif program in ("cp", "rsync", "scp"):
            self._copy(command, [path for path in paths if "*" not in path])
        else:
            assert any(program in names.split() for names in OTHER_PROGRAMS.values()), (
                f"{command} uses an unknown program. Simulate it, or add it to OTHER_PROGRAMS in {__file__}."
            )

    def _run_codemojex(self, command: Command) -> None:
        words = [self._expand(word) for word in command.arguments]
        variables = {name: self._expand(value) for name, value in command.variables.items()}
        variables.pop("PGPASSWORD", None)  # the test's URL has its own
        line = re.sub(r"^--env-file[ =]\S+ ", "", " ".join(words))
        values = [*words, *variables.values()]
        if (
            any(re.match(pattern, line) for pattern in NOT_RUN)
            or any(_PLACEHOLDER.fullmatch(value) for value in values)
            or any(self._names_another_host(value) for value in values)
        ):
            return
        if "--env-file" in words:
            words[words.index("--env-file") + 1] = str(self._root / "old/bot/.env")
        if "deploy" in words:
            words += ["--root", str(self.home / "root")]  # this writes the files there, and starts nothing
        if line.startswith("db downgrade"):
            words.append("--yes")  # a reader answers the prompt, which needs a terminal
        environment = self.environment | (_WEBHOOK if line.startswith("webhook set") else {}) | variables
        if line.partition(" ")[0] in OWN_PROCESS:
            self._run_as_process(command, words, environment)
            return
        stdin = self._examples["TOKEN"] if "init" in words else "y"
        done = run_in_folder(
            words, self.folder, environment, "Hello!" if command.input_file else f"{stdin}\n"
        )
        allowed_codes = (0, 1) if any(re.match(pattern, line) for pattern in MAY_FAIL) else (0,)
        report = (
            f"{command} exited with {done.returncode}:\n{done.stdout[-1500:]}{done.stderr[-1500:]}\n"
            f"Fix the page, or add the command to NOT_RUN or MAY_FAIL in {__file__}."
        )
        assert done.returncode in allowed_codes, report
        assert "Traceback" not in done.stderr, report

    def _run_as_process(self, command: Command, words: list[str], environment: Mapping[str, str]) -> None:
        words = [*words, "--listen", "127.0.0.1:0"] if "console" in words else words
        log = self._root / f"{time.monotonic_ns()}.log"
        program = Program.start("codemojex", ["codemojex", *words], environment, self.folder, log)
        deadline = time.monotonic() + 90
        try:
            if {"play", "deploy"} & set(words):  # these end by themselves
                assert program.wait() == 0, f"{command} failed:\n{program.output}"
                return
            while not re.search(r"process\.running|http://127", program.output):
                assert program.code is None, f"{command} exited:\n{program.output}"
                assert time.monotonic() < deadline, f"{command} did not start:\n{program.output}"
                time.sleep(0.05)
            assert program.stop() == 0, f"{command} did not stop cleanly:\n{program.output}"
        finally:
            program.kill()

    def _names_another_host(self, value: str) -> bool:
        known_values = (self.postgres_url, *self._examples.values())
        return "://" in value and not value.startswith("sqlite:") and value not in known_values

    def _expand(self, word: str) -> str:
        """Replace an example by a real value, and move a path into the simulated server."""
        for pattern, value in self._examples.items():
            if re.fullmatch(pattern, word):
                return value
        if self.postgres_url and _POSTGRES_URL.fullmatch(word):
            return self.postgres_url
        if match := re.fullmatch(r"(sqlite:///|--[\w-]+=|)([/~].*|.*\.\./.*)", word):
            path = self._path(match[2])
            path.parent.mkdir(parents=True, exist_ok=True)
            return f"{match[1]}{path}"
        return word

    def _path(self, word: str) -> Path:
        host, colon, path = word.partition(":")
        path, home, folder = (
            (path, self.other_home, self.other_home) if colon else (host, self.home, self.folder)
        )
        result = (home / path.lstrip("~/") if path.startswith(("~", "/")) else folder / path).resolve()
        assert result.is_relative_to(self._root.resolve()), f"{word} leads out of the simulated server"
        return result

    def _copy(self, command: Command, paths: list[str]) -> None:
        *sources, target = map(self._path, paths)
        is_folder = len(sources) > 1 or paths[-1].endswith(("/", ":"))
        for source in sources:
            assert source.exists(), f"{command} copies {source.name}, which no earlier command has created"
            (target if is_folder else target.parent).mkdir(parents=True, exist_ok=True)
            if source.is_dir():
                shutil.copytree(source, target, dirs_exist_ok=True)
            else:
                shutil.copy(source, target)
