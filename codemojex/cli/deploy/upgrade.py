"""What `deploy` adds for a new version: a backup, the migration, and the way back."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

import emq
from codemojex.cli.common import command_line
from codemojex.concurrency import runtime
from codemojex.config.errors import CommandError
from codemojex.config.settings import Settings
from codemojex.process.connections import read_database_usage
from codemojex.store import revision
from codemojex.store.urls import database_url
from codemojex.store.version_table import OLDEST_COMPATIBLE_REVISION

_VERSION_BY_REVISION = {number: version for version, number in revision.RELEASE_REVISIONS.items()}


@dataclass(frozen=True, slots=True)
class Upgrade:
    """A change of the service's version, of the database's schema, or of both.

    Attributes:
        old_version: None if it is unknown.
        was_deployed: the old version ran as this service.
        backup_file: the rotation of daily backups never deletes it.
        is_shared: the database is on a server, which other machines may also use.
    """

    old_version: str | None
    old_revision: str
    was_deployed: bool
    backup_file: Path
    is_shared: bool

    @property
    def migrates(self) -> bool:
        """Whether the schema changes."""
        return self.old_revision < revision.head()

    def way_back(self, service: str) -> Iterator[str]:
        """Yield the commands that put the old version back, if this one has not served any players yet."""
        if self.was_deployed:
            yield f"sudo systemctl stop {service}"
        if self.old_revision < OLDEST_COMPATIBLE_REVISION:
            if release := _VERSION_BY_REVISION.get(self.old_revision):
                yield command_line("db", "downgrade", "--to", release)
            else:
                yield command_line("restore", "--replace", self.backup_file)
        old_program = Path(f"{sys.prefix}-{self.old_version}", "bin/codemojex")  # `make install` keeps it
        if not old_program.exists():
            yield "# Install that version again, in the way that you installed this one."
        yield command_line(
            "deploy" if self.was_deployed else "up", program=old_program if old_program.exists() else None
        )


def plan_upgrade(settings: Settings, deployed_version: str | None) -> Upgrade | None:
    """Return the upgrade, or None if the service and the database already have this version.

    Raises:
        CommandError: the database that needs a migration is another bot's.
        OldProcessRunning: a release that cannot use the new schema is running.
    """
    old_revision = revision.revision_at(settings.store_url)
    is_new_version = deployed_version not in (None, emq.__version__)
    if old_revision is None or (old_revision >= revision.head() and not is_new_version):
        return None
    owner = runtime.run(lambda: read_database_usage(settings.store_url)).bot_id
    if owner not in (None, settings.bot_id):
        raise CommandError(
            f"The database belongs to bot {owner}, but the token to bot {settings.bot_id}. "
            "Use the token of the database's bot, or set DATABASE_URL to another database."
        )
    revision.require_old_releases_stopped(settings.store_url)
    folder = settings.backup_folder
    if folder is None or not folder.is_dir():  # its disk may be missing
        folder = settings.home.absolute()
    return Upgrade(
        deployed_version if is_new_version else _VERSION_BY_REVISION.get(old_revision),
        old_revision,
        deployed_version is not None,
        folder / f"before-{emq.__version__}-{datetime.now(UTC):%Y%m%dT%H%M%S.%f}.backup",
        is_shared=database_url(settings.store_url).get_backend_name() != "sqlite",
    )
