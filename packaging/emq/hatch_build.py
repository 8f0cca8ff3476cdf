"""A hatchling build hook that adds emq's files to a wheel or a source distribution.

In the repository, those files are two folders above this one. In a source distribution, they are beside this file.
"""

from __future__ import annotations

from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

# The Lua scripts and the native module are at the top of the repository, but inside the package in a wheel.
WHEEL_PATH_BY_SOURCE = {"emq": "emq", "lua": "emq/lua", "native/emq.c": "emq/emq.c"}
SOURCES = ("emq", "lua", "native", "CHANGELOG.md")


class Parts(BuildHookInterface[Any]):
    """Adds the package, the Lua scripts and the native module. An editable installation reads them in place."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        """Called by hatchling before it builds ``version`` of a wheel or a source distribution."""
        if version == "editable":
            return
        root = Path(self.root)
        if not (root / "emq").is_dir():
            root = root.parents[1]
        targets = (
            WHEEL_PATH_BY_SOURCE
            if self.target_name == "wheel"
            else {part: part for part in (*SOURCES, *_doc_pages(root))}
        )
        build_data["force_include"].update({str(root / part): target for part, target in targets.items()})


def _doc_pages(root: Path) -> list[str]:
    return [str(page.relative_to(root)) for page in sorted((root / "docs").rglob("*.md"))]
