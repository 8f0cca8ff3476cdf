"""Write the service's unit. It is `units/codemojex.service`, with this bot's account and paths."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable
from importlib.resources import files
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from codemojex.config.errors import CommandError

if TYPE_CHECKING:
    from codemojex.cli.deploy.build import Build
    from codemojex.cli.deploy.sandbox import Sandbox

UNIT_FOLDER = Path("/etc/systemd/system")

# The template's own account and folders. Its UMask= goes too: before version 250, systemd applied it to the mount
# points of BindPaths=, which made them unreadable. The program sets the same mask itself.
_REPLACED_LINES = re.compile(
    r"^(User|WorkingDirectory|Environment|ExecStart|StateDirectory\w*|ProtectHome|UMask)=.*\n", re.MULTILINE
)
_OWNER_LINE = re.compile(r"^# Written by `codemojex deploy` for bot ([0-9]+)\.", re.MULTILINE)
_SETTINGS_FILE_LINE = re.compile(r"^# Settings: (.+)$", re.MULTILINE)
_PROGRAM_LINE = re.compile(r'^ExecStart="?((?<=")[^"]+|\S+)', re.MULTILINE)
_PREVIOUS_LINE = re.compile(r"^# Previous build: (.+)$", re.MULTILINE)
_TRIAL_LINE = "# `deploy` has not yet seen this build start.\n"
# An operator's account can often become root through these.
_CONTROL_SOCKETS = ("/run/dbus", "/run/docker.sock", "/var/snap/lxd", "/var/lib/incus")


class UnitBuilds(NamedTuple):
    """The interpreters that a unit names, and whether it is marked by `on_trial`."""

    deployed: Path | None
    previous: Path | None
    is_on_trial: bool


def unit_path(service: str) -> Path:
    """Return the path of a service's unit."""
    return UNIT_FOLDER / f"{service}.service"


def render_unit(
    bot_id: int, settings_file: Path, sandbox: Sandbox, build: Build, previous: Path | None = None
) -> str:
    """Return the text of the unit.

    Args:
        previous: the interpreter for a rollback. `make install` keeps every build that a unit names.

    Raises:
        CommandError: a path has characters that a unit cannot express.
    """
    if re.search(r"""["'\\$]""", str(build.python)):
        raise CommandError(
            f"systemd cannot run {build.python}. Install codemojex in a path without quotes, \\ or $."
        )
    command = [str(build.python), "-P", "-m", "codemojex", "--env-file", str(settings_file), "up"]
    lines = [
        f"User={sandbox.account}",
        # This value takes no quotes. The final slash protects a trailing space or backslash.
        f"WorkingDirectory={_escape(settings_file.parent).removesuffix('/')}/",
        f"Environment={_quote(f'HOME={Path.home()}')}",
    ]
    if sandbox.takes_ownership:
        folders = sorted({folder.resolve() for folder in sandbox.writable})
        lines += [
            "# Commands that root runs, such as `codemojex restore`, leave files that belong to root.",
            f"ExecStartPre=-+/bin/chown -hR {sandbox.account}: {_command_line(folders)}",
        ]
    lines += [
        f"ExecStart={_command_line(command)}",
        "# Home folders appear empty, except for these paths. If one is missing, the program starts and reports it.",
        # ProtectHome=tmpfs would give /root the mode 0700, which keeps the service's account out.
        "TemporaryFileSystem=/root:ro /home:ro /run/user:ro",
        *(f"BindReadOnlyPaths={_quote(f'-{path}')}" for path in sandbox.readable),
        *(f"BindPaths={_quote(f'-{path}')}" for path in sandbox.writable),
        "# Otherwise the account's other processes would offer a way out of the sandbox, through /proc.",
        "PrivateUsers=yes",
        f"InaccessiblePaths={' '.join(f'-{path}' for path in _CONTROL_SOCKETS)}",
    ]
    template = files(__package__).joinpath("units/codemojex.service").read_text("utf-8")
    body = _REPLACED_LINES.sub("", template[template.index("[Unit]") :])
    previous_line = f"# Previous build: {_escape(previous)}\n" if previous else ""
    return (
        f"# Written by `codemojex deploy` for bot {bot_id}. Make your own changes with `systemctl edit`.\n"
        f"# Settings: {_escape(settings_file)}\n# Version: {build.version}\n{previous_line}\n"
        + body.replace("[Service]\n", "\n".join(["[Service]", *lines, "", ""]))
    )


def on_trial(text: str) -> str:
    """Mark a unit, so that if `deploy` is killed, the next run knows that its previous build is the working one."""
    return text.replace("[Unit]\n", f"{_TRIAL_LINE}[Unit]\n")


def read_builds(text: str) -> UnitBuilds:
    """Return the builds of a unit that `deploy` wrote."""
    lines = (_PROGRAM_LINE.search(text), _PREVIOUS_LINE.search(text))
    deployed, previous = (Path(line[1].replace("%%", "%")) if line else None for line in lines)
    return UnitBuilds(deployed, previous, _TRIAL_LINE in text)


def is_unit_of(text: str, bot_id: int, settings_file: Path) -> bool:
    """Return whether `deploy` wrote a unit for this bot or this settings file. Either may have changed since."""
    owner, location = _OWNER_LINE.search(text), _SETTINGS_FILE_LINE.search(text)
    return bool(owner and location and (int(owner[1]) == bot_id or location[1] == _escape(settings_file)))


def reads_settings_from(text: str, file: Path) -> bool:
    """Return whether `deploy` wrote a unit for this settings file, by any of its paths."""
    line = _SETTINGS_FILE_LINE.search(text)
    return line is not None and os.path.realpath(line[1].replace("%%", "%")) == os.path.realpath(file)


def is_written_by_deploy(text: str) -> bool:
    """Return whether `deploy` wrote a unit, for any bot."""
    return _OWNER_LINE.search(text) is not None


def runs_in(text: str, folder: Path) -> bool:
    """Return whether a unit that was installed by hand runs the bot in this folder."""
    return re.search(rf"^WorkingDirectory={re.escape(str(folder))}/?$", text, re.MULTILINE) is not None


def writes_to(text: str, folder: Path) -> bool:
    """Return whether a unit that `deploy` wrote lets its service write to a folder."""
    return any(f"BindPaths={_quote(f'{flag}{folder}')}" in text.splitlines() for flag in ("", "-"))


def _escape(value: str | Path) -> str:
    if not str(value).isprintable():
        raise CommandError(
            f"A service's paths must be printable text, not {str(value)!r}. Rename the folder."
        )
    return str(value).replace("%", "%%")


def _quote(value: str | Path) -> str:
    text = _escape(value)
    if re.fullmatch(r"[\w/.=-]+", text, re.ASCII):
        return text
    return '"{}"'.format(text.replace("\\", "\\\\").replace('"', '\\"'))


def _command_line(words: Iterable[str | Path]) -> str:
    return " ".join(map(_quote, words)).replace("$", "$$")
