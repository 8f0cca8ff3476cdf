"""Find the value of each setting, and its origin, in the environment and the settings file."""

from __future__ import annotations

import contextlib
import os
import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from typing import Literal

from codemojex.config.comments import is_comment
from codemojex.config.env_file import EnvFile, EnvFileError, read_text
from codemojex.config.secret_files import FILE_VARIABLES, read_secret

_selected_file: Path | None = None
_read_cached = cache(read_text)


@dataclass(frozen=True, slots=True)
class Source:
    """The unvalidated value of a setting and its origin. An empty value selects the default, as does a comment."""

    kind: Literal["environment", "file", "secret_file", "PORT", "default"]
    value: str = field(default="", repr=False)
    line: int | None = None
    secret_file: Path | None = None
    is_comment: bool = False


@contextlib.contextmanager
def using_file(path: Path) -> Iterator[None]:
    """Make this process read ``path`` instead of `.env`."""
    global _selected_file
    previous_file, _selected_file = _selected_file, path.absolute()
    try:
        yield
    finally:
        _selected_file = previous_file
        _read_cached.cache_clear()


def settings_file() -> Path | None:
    """Return the absolute path of the settings file in use, or None if there is none."""
    default_path = Path(".env")  # ignored if it is a folder, which is usually a virtual environment
    return _selected_file or (
        default_path.absolute() if default_path.is_file() or default_path.is_fifo() else None
    )


def current_file(only: Collection[str] | None = None) -> EnvFile | None:
    """Read the settings file in use, if there is one. A pipe can be read only once, so its contents are cached."""
    path = settings_file()
    if path is None:
        return None
    return EnvFile(path, read_text(path) if path.is_file() else _read_cached(path), only)


def find_sources(names: Collection[str], file: EnvFile | None) -> dict[str, Source]:
    """Return the source of each setting. The environment overrides the file, even with an empty value.

    Raises:
        EnvFileError: a secret's file cannot be used.
    """
    environment = {name.upper(): value for name, value in os.environ.items()}
    sources = {name: _find_setting(name, environment, file) for name in names}
    # Hosting platforms export PORT. It is read only from the environment, because a PORT in the settings file usually
    # belongs to another program.
    port = os.environ.get("PORT", "").strip()
    nonempty_names = {name for name, source in sources.items() if unquoted(source.value)}
    # PORT is used for the webhook if one is configured. A bot that polls can use it for the Mini App instead.
    name = (
        "MINIAPP_LISTEN"
        if "MINIAPP_URL" in nonempty_names and "WEBHOOK_URL" not in nonempty_names
        else "WEBHOOK_LISTEN"
    )
    listen_source = sources.get(name)
    if (
        listen_source
        and not listen_source.value
        and re.fullmatch(r"[0-9]{1,5}", port)
        and int(port) <= 65_535
    ):
        sources[name] = Source("PORT", f":{port}")
    return sources


def _find_setting(name: str, environment: Mapping[str, str], file: EnvFile | None) -> Source:
    """Return the source of a setting, which may be given as NAME or, if it is a secret, as NAME_FILE."""
    variable = FILE_VARIABLES.get(name)
    if variable is None or (name in environment and variable not in environment):
        return _find_variable(name, environment, file)
    reference = _find_variable(variable, environment, file)
    if file and reference.line and (problem := file.describe_bad_reference(variable)):
        raise EnvFileError(problem)
    if not (location := unquoted(reference.value)):
        return _find_variable(name, environment, file)
    # NAME_FILE in the environment overrides NAME in the file.
    value = _find_variable(name, environment, file if reference.line else None).value.strip()
    path, secret = read_secret(name, location)
    # Equal values are allowed, because a wrapper script may have exported NAME from NAME_FILE.
    if unquoted(value) not in ("", unquoted(secret)):
        place = file.path if file and reference.line else "the environment"
        raise EnvFileError(f"{name} and {variable} are both set in {place}; remove one of them.")
    return Source("secret_file", secret, secret_file=path)


def _find_variable(name: str, environment: Mapping[str, str], file: EnvFile | None) -> Source:
    if name in environment:
        if is_comment(name, environment[name]):
            return Source("environment", is_comment=True)
        return Source("environment", environment[name])
    if file and (entry := file.entries.get(name)):
        return Source("file", entry.value, entry.line, is_comment=entry.is_comment)
    return Source("default")


def unquoted(value: str) -> str:
    """Return a value without the whitespace and quotes that `docker --env-file` leaves around it."""
    return value.strip().strip("\"'")
