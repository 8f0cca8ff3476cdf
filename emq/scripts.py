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
from typing import TYPE_CHECKING

from .support.forks import after_fork

if TYPE_CHECKING:
    from importlib.resources.abc import Traversable

NATIVE_COMMANDS = {"extend_lock": "EMQ.EXTEND", "extend_locks": "EMQ.EXTENDS"}
"""Maps scripts to their equivalents in native/emq.c, which have the same keys, arguments and replies."""

_READING_SCRIPTS = ("backlog", "counts", "labels", "outcome", "preview", "state")
_SCRIPT_FILE = re.compile(r"([a-z_]+)\.lua")  # not what an editor or an archiver leaves beside a script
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
def folder() -> Traversable:
    """Return the folder of the Lua files: in the package, which may be zipped, or at the top of a checkout."""
    from importlib.resources import files  # deferred: it takes longer to import than a script takes to read

    package = files(__package__)
    if isinstance(package, Path):
        # A deploy may point a link at the next release, whose scripts must not be mixed with this one's.
        package = package.resolve()
        if not (package / "lua").is_dir():
            return package.parent / "lua"
    else:
        # A zip file stays open, and a forked child must not share its read position.
        after_fork(folder.cache_clear)
    return package / "lua"


@functools.cache
def script(name: str) -> Script:
    """Return the script called ``name``, with its includes expanded."""
    return Script.of(name, _expand_includes(folder() / f"{name}.lua", set()) + "\n")


def read_all() -> None:
    """Read every script now. A process that runs for long calls this when it starts.

    Later it may be unable to read them, because a deploy has deleted its installation, or because a task has used up
    its file descriptors.
    """
    for name in _script_names():
        script(name)


@functools.cache
def _script_names() -> list[str]:
    return [match[1] for file in folder().iterdir() if (match := _SCRIPT_FILE.fullmatch(file.name))]


def only_reads(candidate: Script) -> bool:
    """Return whether a script is known to change nothing. An application's own script may have any name."""
    return candidate.name in _READING_SCRIPTS and candidate is script(candidate.name)


def _expand_includes(path: Traversable, included: set[str]) -> str:
    def expand(line: re.Match[str]) -> str:
        indent, name = line.groups()
        if name in included:
            return ""
        visible = set(included) if indent else included  # what a block defines is not visible after it
        visible.add(name)
        return _expand_includes(folder() / "shared" / f"{name}.lua", visible)

    return _INCLUDE_LINE.sub(expand, path.read_text(encoding="utf-8").rstrip("\n"))
