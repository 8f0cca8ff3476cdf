"""Give a new environment the bytecode that this one has compiled already.

A first start of the game otherwise spends most of its time on compiling the same modules again.
"""

from __future__ import annotations

import struct
import sysconfig
from importlib.util import MAGIC_NUMBER, cache_from_source, source_hash
from pathlib import Path

_SOURCE_ROOTS = (Path(sysconfig.get_path("purelib")), Path(__file__).parents[2])
# The flags in the header of a bytecode file; see PEP 552.
_CHECK_TIMESTAMP, _CHECK_HASH = 0b00, 0b11


def copy_bytecode(venv: Path) -> None:
    """Add bytecode for the modules that are installed in ``venv``.

    Each copy holds the hash of its source, so Python ignores it if the installed module differs.
    """
    for site_packages in venv.glob("lib/*/site-packages"):
        for module in site_packages.rglob("*.py"):
            target = Path(cache_from_source(module))
            if not target.exists() and (bytecode := _find_bytecode(module.relative_to(site_packages))):
                target.parent.mkdir(exist_ok=True)
                target.write_bytes(bytecode)


def _find_bytecode(module: Path) -> bytes | None:
    """Return this environment's bytecode of a module with a hash-based header, or None if it is missing or stale."""
    for source in (root / module for root in _SOURCE_ROOTS):
        try:
            stat, bytecode = source.stat(), Path(cache_from_source(source)).read_bytes()
        except FileNotFoundError:
            continue
        header = MAGIC_NUMBER + struct.pack("<III", _CHECK_TIMESTAMP, int(stat.st_mtime), stat.st_size)
        if bytecode.startswith(header):
            new_header = MAGIC_NUMBER + struct.pack("<I", _CHECK_HASH) + source_hash(source.read_bytes())
            return new_header + bytecode.removeprefix(header)
    return None
