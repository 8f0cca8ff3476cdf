"""The settings reference, from the comments and defaults in .env.example."""

from __future__ import annotations

import re

from codemojex.config.secret_files import FILE_VARIABLES
from tests.reference.markdown import ROOT, code, page, table

INTRO = """\
Set these in the environment, in `.env`, or in a file given with `codemojex --env-file FILE COMMAND`. The environment
takes precedence. `codemojex settings --effective` shows the values in use and their sources. Restart a process to apply
a change; with Compose, run `docker compose up -d`.
A name that ends in `_FILE` [reads the value from a file](../operating/settings.md#secrets-from-files)."""


def render() -> str:
    rows = []
    for block in (ROOT / ".env.example").read_text("utf-8").split("\n\n"):
        lines = re.sub(r"(?m)^#(?=\w+=)", "", block).splitlines()  # a default may be commented out
        defaults = dict(line.split("=", 1) for line in lines if not line.startswith("#"))
        if defaults:
            comment = " ".join(line.removeprefix("#") for line in lines if line.startswith("#"))
            values = ", ".join(code(value) or "unset" for value in defaults.values())
            names = [*defaults, *(FILE_VARIABLES[name] for name in defaults if name in FILE_VARIABLES)]
            rows.append((code(*names), values, comment.replace("$", "\\$")))
    return page("Settings", ".env.example", INTRO, table(("Setting", "Default", "Description"), rows))
