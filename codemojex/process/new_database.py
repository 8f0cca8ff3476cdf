"""Refuse to create the default SQLite database if the settings suggest that the game is somewhere else.

The comparison with the backups cannot catch these mistakes, because a wrong data folder hides the backups too.
In the container image, it is also refused without a volume, because it would not outlive the container.
"""

from __future__ import annotations

import os
import re
import shlex
from collections.abc import Iterator
from difflib import SequenceMatcher
from pathlib import Path

from codemojex.config.settings import VARIABLE_NAMES, BadSettings, Settings
from codemojex.config.sources import current_file, settings_file
from codemojex.store import revision
from codemojex.store.urls import database_url

# The Dockerfiles create this file. Other containers, such as a developer's, may be kept like a machine.
_IMAGE_MARKER = Path("/etc/codemojex-image")
_MOUNT_TABLE = Path("/proc/self/mounts")


def prepare_default_database(settings: Settings) -> None:
    """Create the folder of the default SQLite database, unless DATABASE_URL names another database.

    Raises:
        BadSettings: the database does not exist yet and was probably not meant to be here, or the folder is unusable.
    """
    if settings.database_url is not None:
        return
    if revision.is_missing(database_url(settings.store_url)):
        _refuse_misspelt_location(settings)
        if _is_lost_with_container(settings.home):
            raise BadSettings(
                f"{settings.home} is not on a volume, so a database there would be deleted with this container. "
                f"Mount a volume, as with `docker run -v codemojex:{settings.home}`, or set DATABASE_URL to a hosted "
                f"database. For a trial whose data may be lost, use `docker run --rm -v {settings.home}`."
            )
        if folder := settings.overlooked_home:
            raise BadSettings(
                f"XDG_DATA_HOME selects {settings.home}, which has no database, but there is one in {folder}. To use "
                f"that game, set CODEMOJEX_HOME={shlex.quote(str(folder))}. To start a new one, set "
                f"CODEMOJEX_HOME={shlex.quote(str(settings.home))}."
            )
    settings.make_home()


def _is_lost_with_container(folder: Path) -> bool:
    """Return whether this is the project's image, and no volume is mounted on the folder or above it."""
    try:
        _IMAGE_MARKER.stat()
        lines = os.fsdecode(_MOUNT_TABLE.read_bytes()).splitlines()
    except OSError:
        return False
    # `os.path.ismount` would miss a volume that is on the same disk as the container's own files.
    points = {
        re.sub(r"\\([0-7]{3})", lambda code: chr(int(code[1], 8)), line.split(" ")[1]) for line in lines
    }
    return not any(folder.resolve().is_relative_to(point) for point in points - {"/"})


def _refuse_misspelt_location(settings: Settings) -> None:
    unset_names = ["DATABASE_URL", "DATABASE_URL_FILE"]
    if "codemojex_home" not in settings.model_fields_set:
        unset_names.append("CODEMOJEX_HOME")
    for name, place in _variables_with_values():
        matches = [each for each in unset_names if _is_slip(name.upper(), each)]
        if matches and name.upper() not in VARIABLE_NAMES:
            raise BadSettings(
                f"{name} in {place} looks like a misspelling of {matches[0]}, so no new database was created in "
                f"{settings.home}. Correct the name. If it belongs to another program, remove it until the database "
                "has been created."
            )


def _is_slip(name: str, intended_name: str) -> bool:
    """Return whether a name has one wrong letter, two swapped letters, or up to two missing or extra ones.

    A looser rule would refuse the variables of other programs, such as DATABASE_USER and DATABASE_SSL.
    """
    shared_count = sum(
        block.size for block in SequenceMatcher(None, name, intended_name).get_matching_blocks()
    )
    return len(name) + len(intended_name) - 2 * shared_count <= 2


def _variables_with_values() -> Iterator[tuple[str, str]]:
    """Yield the name of each variable that has a value, and where it is set."""
    yield from ((name, "the environment") for name, value in os.environ.items() if value)
    # `init` may have been given a settings file that it has yet to write.
    if (path := settings_file()) and path.exists() and (file := current_file()):
        yield from ((entry.name, str(path)) for entry in file.entries.values() if entry.value)
