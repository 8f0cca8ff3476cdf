"""Find the settings that were meant to be expanded and were not, and say how to correct each without losing data.

The messages quote only paths, because any other value may be a secret.
"""

from __future__ import annotations

import itertools
import os
import re
import shlex
from collections.abc import Iterator, Mapping
from pathlib import Path

from codemojex.config.env_file import EnvFile
from codemojex.config.secret_files import FILE_VARIABLES
from codemojex.config.shell_syntax import has_shell_syntax
from codemojex.config.sources import Source, unquoted

SQLITE_URL = re.compile(r"sqlite[+\w]*:///(?P<path>[^?]+)")

# The names to suggest for data whose intended path cannot be worked out.
_FALLBACK_NAMES = {"CODEMOJEX_HOME": "data", "BACKUP_DIR": "backups", "DATABASE_URL": "codemojex.sqlite3"}
_SQLITE_SUFFIXES = ("", "-wal", "-shm")


def describe_unexpanded(sources: Mapping[str, Source], file: EnvFile | None) -> list[str]:
    """Return an error message for each setting that has shell syntax or depends on an unset variable."""
    variables = {*os.environ, *(entry.name for entry in (file.entries.values() if file else ()))}
    literals = {
        name: unquoted(source.value)
        for name, source in sources.items()
        if not source.secret_file and has_shell_syntax(unquoted(source.value), variables)
    }
    moves = dict(_describe_moves(literals, file))
    messages = []
    for name, source in sources.items():
        if name in literals:
            place = f"{file.locate(name)}: " if file and source.line else ""
            remedy = moves.get(name) or _describe_remedy(name, is_in_file=bool(place))
            messages.append(f"{place}{name}: must not have shell syntax, which is not expanded. {remedy}")
        elif file and source.line and (problem := file.describe_bad_reference(name)):
            if path := _find_data(name, source.value, file):
                problem += f" {path} already holds data; to keep using it, write that path instead."
            messages.append(problem)
    return messages


def _describe_remedy(name: str, *, is_in_file: bool) -> str:
    remedy = (
        "Write a variable with braces, as in ${HOME}, and replace a $(command) with its output."
        if is_in_file
        else "In the environment, replace each variable with its value, and each $(command) with its output."
    )
    if name in FILE_VARIABLES:
        remedy += (
            f" If the text is meant as it stands, put it in a file, and set {FILE_VARIABLES[name]} instead."
        )
    return remedy


def _describe_moves(values: Mapping[str, str], file: EnvFile | None) -> Iterator[tuple[str, str]]:
    """Yield each setting whose literal path holds data, with the steps that move the data to a proper path."""
    paths = {name: path for name, value in values.items() if (path := _find_data(name, value, file))}
    targets: dict[Path, Path] = {}
    # Outer folders come first, because the backups or the database may be inside the data folder and move with it.
    for name, path in sorted(paths.items(), key=lambda item: len(item[1].parts)):
        written_path = _path_in(name, values[name])
        if outer := next(filter(path.is_relative_to, targets), None):
            target, step = targets[outer] / path.relative_to(outer), f"It moves with {outer}"
        else:
            target = targets[path] = _choose_target(name, written_path, file)
            step = f"Stop the bot, run `{_move_command(path, target)}`"
        new_value = values[name].replace(written_path, str(target), 1)
        yield name, f"{path} already holds data. {step}, then set {name}={new_value}"


def _path_in(name: str, value: str) -> str:
    """Return the path of the data that a setting locates, or "" if it locates none."""
    if name == "DATABASE_URL":
        return url["path"] if (url := SQLITE_URL.match(value)) else ""
    return value if name in _FALLBACK_NAMES else ""


def _find_data(name: str, value: str, file: EnvFile | None) -> Path | None:
    """Return the database file or the non-empty folder that a setting names, if there is one."""
    if not (written_path := _path_in(name, value)):
        return None
    # A service runs in the folder of its settings file, even if this command does not.
    for folder in (Path.cwd(), *([file.path.parent] if file else ())):
        path = folder / os.path.expanduser(written_path)
        try:
            if path.is_file() or any(path.iterdir()):
                return path
        except OSError:
            continue
    return None


def _choose_target(name: str, written_path: str, file: EnvFile | None) -> Path:
    """Return the path that a shell would have made, if possible. It must be new, or `mv` would nest or overwrite."""
    folder = file.path.parent if file else Path.cwd()
    intended_path = os.path.expanduser(os.path.expandvars(written_path))
    target = folder / (_FALLBACK_NAMES[name] if has_shell_syntax(intended_path) else intended_path)
    numbered_targets = (Path(f"{target}-{number}") for number in itertools.count(2))
    return next(itertools.filterfalse(os.path.lexists, itertools.chain([target], numbered_targets)))


def _move_command(path: Path, target: Path) -> str:
    commands = [] if os.path.isdir(target.parent) else [["mkdir", "-p", str(target.parent)]]
    commands += [
        ["mv", f"{path}{suffix}", f"{target}{suffix}"]
        for suffix in _SQLITE_SUFFIXES
        if os.path.lexists(f"{path}{suffix}")
    ]
    return " && ".join(map(shlex.join, commands))
