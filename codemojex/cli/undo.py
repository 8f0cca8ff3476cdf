"""The command that undoes a destructive one, for the operator to paste."""

from __future__ import annotations

import os
import re
import shlex
from pathlib import Path

from codemojex.cli.common import command_line
from codemojex.cli.redaction import REDACTED_PLACEHOLDER, redact_url
from codemojex.store.urls import database_url

_SECRET_OPTION = re.compile(r"password|secret|_key")


def describe_undo(file: Path, url: str) -> str:
    """Return the sentence with the command that restores ``file`` into the database at ``url``.

    The command always names that database. The variables that selected it may have been set for one command only, and
    the command may be pasted in another folder, where it would otherwise replace another database.
    """
    variables = {name: value for name in ("CODEMOJEX_HOME", "BACKUP_DIR") if (value := os.environ.get(name))}
    variables["DATABASE_URL"] = printed_url = _printable_url(url)
    assignments = " ".join(f"{name}={shlex.quote(value)}" for name, value in variables.items())
    sentence = f"To undo this, run `{assignments} {command_line('restore', '--replace', file)}`"
    if REDACTED_PLACEHOLDER in printed_url:
        return f"{sentence}, after you have filled in the parts of the URL that {REDACTED_PLACEHOLDER} hides."
    return f"{sentence}."


def _printable_url(url: str) -> str:
    """Return a URL that names the same database from any folder, with its secrets hidden."""
    parsed_url = database_url(url)
    if parsed_url.get_backend_name() == "sqlite":
        return f"sqlite:///{Path(parsed_url.database or '').absolute()}"
    has_secret = parsed_url.password is not None or any(map(_SECRET_OPTION.search, parsed_url.query))
    return redact_url(url) if has_secret else url
