"""Detect a missing or overwritten ``emq`` package. Both codemojex and standalone emq install that package.

Installers do not track shared files: uninstalling standalone emq deletes the package, and installing another version
overwrites it. This module must be importable in both cases.
"""

from __future__ import annotations

from importlib import metadata
from importlib.util import find_spec

from codemojex.config.support import is_older

REINSTALL_HINT = (
    "reinstall the game with `make install`, or `pip install --force-reinstall --no-deps SOURCE`, "
    "where SOURCE is its checkout, wheel or Git URL"
)


def installed_version(distribution: str) -> str | None:
    """Return the version of an installed distribution, or None."""
    try:
        return metadata.version(distribution)
    except metadata.PackageNotFoundError:
        return None


def installation_problem() -> str | None:
    """Return why the installed ``emq`` package cannot run the game, or None."""
    spec = find_spec("emq")
    if spec is None or spec.origin is None:  # a leftover directory is found as a namespace package
        return (
            f"The emq package is missing, probably because standalone emq was uninstalled: {REINSTALL_HINT}."
        )

    emq_version, game_version = installed_version("emq"), installed_version("codemojex")
    if emq_version and game_version and is_older(emq_version, game_version):
        import emq

        # Upgrading an installation that had separate codemojex and emq distributions leaves emq's old metadata beside
        # the new files. That is harmless, so report a problem only if the imported code has the standalone version.
        if emq.__version__ == emq_version:
            return f"Standalone emq {emq_version} has overwritten the game's emq {game_version}: {REINSTALL_HINT}."
    return None
