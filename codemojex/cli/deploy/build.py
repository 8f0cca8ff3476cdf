"""An installation of codemojex that a service can run."""

from __future__ import annotations

import json
import site
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

import codemojex
import emq
from codemojex.store import revision

# Another build runs this, so it uses only names that every release with `deploy` has.
_DESCRIBE_SCRIPT = """
import json, sys, emq, codemojex.store.revision as revision
print(json.dumps([emq.__version__, revision.head(), sys.prefix, sys.base_prefix, *sys.path]))
"""


@dataclass(frozen=True, slots=True)
class Build:
    """An installation of codemojex.

    Attributes:
        revision: the schema that it needs. It may run on a newer one, but cannot fully back that up or restore it.
        folders: the folders of the interpreter and the packages.
    """

    python: Path
    version: str
    revision: str
    folders: tuple[Path, ...]

    @classmethod
    def current(cls) -> Build:
        """Return the build that is running this command."""
        folders = [
            sys.prefix,
            sys.base_prefix,
            str(Path(codemojex.__file__).parents[1]),
        ]  # it may be editable
        if site.getusersitepackages() in sys.path:
            folders.append(site.getusersitepackages())
        python = pinned(Path(sys.executable))
        return cls(python, emq.__version__, revision.head(), tuple(map(Path, folders)))

    @classmethod
    def at(cls, python: Path) -> Build | None:
        """Ask an interpreter about its build. Return None if that has been deleted or cannot run."""
        try:
            output = subprocess.check_output([python, "-EPc", _DESCRIBE_SCRIPT], stderr=subprocess.DEVNULL)
        except (OSError, subprocess.CalledProcessError):
            return None
        version, head, *folders = json.loads(output)
        return cls(pinned(python), version, head, tuple(filter(Path.exists, map(Path, folders))))

    def __str__(self) -> str:
        return f"version {self.version} in {self.python.parents[1]}"


def pinned(python: Path) -> Path:
    """Resolve the links to an interpreter's folder, which the next installation moves."""
    return python.parent.resolve() / python.name
