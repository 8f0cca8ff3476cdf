"""Read a secret setting from the file that NAME_FILE names. Messages never quote the file."""

from __future__ import annotations

import os
import re
from functools import cache
from pathlib import Path

import webencodings

from codemojex.config.comments import is_comment
from codemojex.config.emojis import without_emoji_joiners
from codemojex.config.env_file import WRONG_ENCODING, EnvFileError

SECRET_NAMES = (
    "TELEGRAM_TOKEN",
    "TELEGRAM_API_URL",
    "TELEGRAM_PROXY",
    "DATABASE_URL",
    "REDIS_URL",
    "WEBHOOK_URL",
    "WEBHOOK_SECRET",
    "CONSOLE_TOKEN",
    "SENTRY_DSN",
)
"""The settings that are secrets, or URLs that can contain one."""

FILE_VARIABLES = {name: f"{name}_FILE" for name in SECRET_NAMES}

_MAX_BYTES = 64 * 1024
_PLAIN_PATH = re.compile(r"(?:~|\.\.?)?/[^:@?=+]*")


def read_secret(name: str, location: str) -> tuple[Path, str]:
    """Return the absolute path and the value of setting ``name``, whose file is at ``location``.

    Raises:
        EnvFileError: the file is missing, unreadable, empty, too large or not one line of text.
    """
    variable, path = FILE_VARIABLES[name], Path(os.path.expanduser(location)).absolute()
    try:
        data = _read(path) if os.path.isfile(path) else _read_pipe(path)
    except (OSError, ValueError) as error:
        if not os.path.lexists(path) and not _PLAIN_PATH.fullmatch(location):
            # The location is not shown, because it may be the secret itself.
            raise EnvFileError(
                f"{variable} must be the path of an existing file. To give the value itself, set {name} instead."
            ) from None
        raise EnvFileError(f"{variable}: cannot read {path}: {getattr(error, 'strerror', error)}.") from None
    value = webencodings.decode(data, "utf-8", "replace")[0].strip()
    if problem := _problem(name, data, value):
        raise EnvFileError(f"{variable}: {path} {problem}.")
    return path, value


def _problem(name: str, data: bytes, value: str) -> str | None:
    if len(data) > _MAX_BYTES:
        return f"must be at most {_MAX_BYTES // 1024} KiB"
    if "\0" in value:
        return WRONG_ENCODING
    if (
        "\N{REPLACEMENT CHARACTER}" in value
        or not "".join(without_emoji_joiners(value).split()).isprintable()
    ):
        return "must be text without invisible characters; retype the value, and save the file as UTF-8"
    if not value.strip("\"' "):
        return "is empty"
    if len(value.splitlines()) > 1 or re.match(rf"(export\s+)?{name}\s*=", value):
        return f"must contain only the value, on one line and without {name}="
    if is_comment(name, value):
        return "must contain the value, not a # comment"
    if name != "CONSOLE_TOKEN" and not value.startswith("sqlite") and re.search(r"\s#", value):
        return "must contain only the value, without a # comment after it"
    return None


def _read(path: Path) -> bytes:
    with path.open("rb") as file:
        return file.read(_MAX_BYTES + 1)


_read_pipe = cache(_read)  # a pipe, as in TELEGRAM_TOKEN_FILE=/dev/stdin, can be read only once
