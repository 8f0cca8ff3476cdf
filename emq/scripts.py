"""Loads the Lua scripts. Each script is one file, which is read once; the server runs it by its SHA-1 digest.

A line ``-- include: name`` in a script, or in an included file, is replaced by ``lua/shared/name.lua``.
A file that the script has already included outside any block is not included again, so its state exists once.
"""

from __future__ import annotations

import functools
import hashlib
import re
from dataclasses import dataclass, field
from pathlib import Path

NATIVE_COMMANDS = {"extend_lock": "EMQ.EXTEND", "extend_locks": "EMQ.EXTENDS"}
"""Maps scripts to their equivalents in native/emq.c, which have the same keys, arguments and replies."""

_READING_SCRIPTS = ("backlog", "counts", "labels", "preview", "state")
_INCLUDE_LINE = re.compile(r"^( *)-- include: ([a-z_]+)$", re.MULTILINE)


@dataclass(frozen=True, slots=True)
class Script:
    """A Lua script: its name, its full text, and the SHA-1 that EVALSHA takes."""

    name: str
    text: str = field(repr=False)
    sha: str

    @classmethod
    def of(cls, name: str, text: str) -> Script:
        """Create a script from Lua source. An application can pass its own scripts to `Connector.run`."""
        return cls(name, text, hashlib.sha1(text.encode(), usedforsecurity=False).hexdigest())

    @property
    def twin(self) -> str | None:
        """The native command with the same keys, arguments and replies, if there is one."""
        return NATIVE_COMMANDS.get(self.name)


@functools.cache
def folder() -> Path:
    """Return the folder of the Lua files: inside an installed package, or at the top of a checkout."""
    package_dir = Path(__file__).resolve().parent
    packaged_dir = package_dir / "lua"
    return packaged_dir if packaged_dir.is_dir() else package_dir.parent / "lua"


@functools.cache
def script(name: str) -> Script:
    """Return the script called ``name``, with its includes expanded."""
    return Script.of(name, _expand_includes(folder() / f"{name}.lua", set()) + "\n")


def only_reads(candidate: Script) -> bool:
    """Return whether a script is known to change nothing. An application's own script may have any name."""
    return candidate.name in _READING_SCRIPTS and candidate is script(candidate.name)


def _expand_includes(path: Path, included: set[str]) -> str:
    def expand(line: re.Match[str]) -> str:
        indent, name = line.groups()
        if name in included:
            return ""
        visible = set(included) if indent else included  # what a block defines is not visible after it
        visible.add(name)
        return _expand_includes(folder() / "shared" / f"{name}.lua", visible)

    return _INCLUDE_LINE.sub(expand, path.read_text(encoding="utf-8").rstrip("\n"))
