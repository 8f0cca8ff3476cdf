"""An installation of codemojex that a service can run."""

from __future__ import annotations

import json
import site
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

import codemojex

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
        commit: the commit that `make install` recorded, or "" if there is none.
    """

    python: Path
    version: str
    revision: str
    folders: tuple[Path, ...]
    commit: str = ""

    @classmethod
    def current(cls) -> Build:
        """Return the build that is running this command."""
        import emq  # deferred, because most commands import this module before their first output
        from codemojex.store import revision

        # The folder that holds the package is listed too, because an editable installation keeps it outside the
        # prefix.
        folders = [sys.prefix, sys.base_prefix, str(Path(codemojex.__file__).parents[1])]
        if site.getusersitepackages() in sys.path:
            folders.append(site.getusersitepackages())
        python = pinned(Path(sys.executable))
        return cls(python, emq.__version__, revision.head(), tuple(map(Path, folders)), _read_commit(python))

    @classmethod
    def at(cls, python: Path) -> Build | None:
        """Ask an interpreter about its build. Return None if that has been deleted or cannot run."""
        try:
            output = subprocess.check_output([python, "-EPc", _DESCRIBE_SCRIPT], stderr=subprocess.DEVNULL)
        except (OSError, subprocess.CalledProcessError):
            return None
        version, head, *folders = json.loads(output)
        return cls(
            pinned(python),
            version,
            head,
            tuple(filter(Path.exists, map(Path, folders))),
            _read_commit(python),
        )

    @property
    def folder(self) -> Path:
        """The virtual environment."""
        return self.python.parents[1]

    @property
    def label(self) -> str:
        """The version and, if it is known, the commit."""
        return f"version {self.version} (commit {self.commit})" if self.commit else f"version {self.version}"

    def earlier_builds(self) -> list[Build]:
        """Return the builds that `make install` made before this one and has kept, newest first."""
        folders = sorted(self.folder.parent.glob("codemojex-[0-9]*"), key=_installed_at, reverse=True)
        earlier = (folder for folder in folders if _installed_at(folder) < _installed_at(self.folder))
        return [build for folder in earlier if (build := Build.at(folder / "bin/python"))]

    def __str__(self) -> str:
        return f"{self.label} in {self.folder}"


def pinned(python: Path) -> Path:
    """Resolve the links to an interpreter's folder, which the next installation moves."""
    return python.parent.resolve() / python.name


def _installed_at(folder: Path) -> str:
    """Return the TIME of a folder named codemojex-VERSION-TIME."""
    return "".join(folder.name.split("-")[2:])


def _read_commit(python: Path) -> str:
    try:
        return (python.parents[1] / "commit").read_text("utf-8").strip()
    except OSError:
        return ""
