"""What a switch to another build means for the database: a backup, and a migration or a downgrade."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

from codemojex.cli.deploy.switch import Switch
from codemojex.cli.downgrade import losses
from codemojex.concurrency import runtime
from codemojex.config.errors import CommandError
from codemojex.config.settings import Settings
from codemojex.process.connections import read_database_usage
from codemojex.store import revision
from codemojex.store.urls import database_url
from codemojex.store.version_table import OLDEST_COMPATIBLE_REVISION


@dataclass(frozen=True, slots=True)
class DatabaseChange:
    """A change of the schema after a backup, or one that `db upgrade` has made and a failed start would undo.

    Attributes:
        undo_revision: the revision to downgrade to if the service returns to its fallback.
        backup_file: None if the schema stays as it is.
        is_shared: the database is on a server, which other machines may also use.
    """

    old_revision: str
    new_revision: str
    undo_revision: str | None
    backup_file: Path | None
    is_shared: bool

    @property
    def migrates(self) -> bool:
        """Whether the schema becomes newer."""
        return self.old_revision < self.new_revision

    @property
    def downgrades(self) -> bool:
        """Whether the schema becomes older."""
        return self.new_revision < self.old_revision


def plan_database_change(
    settings: Settings, switch: Switch, old_revision: str | None
) -> DatabaseChange | None:
    """Return the change, or None if the schema stays as it is, even if the service does not start.

    Raises:
        CommandError: the database is another bot's, or the rollback is to a build that cannot use it.
        SchemaError: this build cannot make the change, or a release that cannot use its result is running.
    """
    if old_revision is None:
        return None
    target, fallback = switch.target, None if switch.is_rollback else switch.fallback
    new_revision = (min if switch.is_rollback else max)(old_revision, target.revision)
    undo_revision = fallback.revision if fallback and fallback.revision < new_revision else None
    if old_revision == new_revision and not undo_revision:
        return None
    owner = runtime.run(lambda: read_database_usage(settings.store_url)).bot_id
    if owner not in (None, settings.bot_id):
        raise CommandError(
            f"The database belongs to bot {owner}, but the token to bot {settings.bot_id}. "
            "Use the token of the database's bot, or set DATABASE_URL to another database."
        )
    if not switch.is_rollback:
        revision.require_old_releases_stopped(settings.store_url)
    elif new_revision < OLDEST_COMPATIBLE_REVISION:
        raise CommandError(
            f"Version {target.version} cannot start on this database. To return to it, stop the service and "
            "restore a backup that it made; see docs/reference/operations.md."
        )
    else:
        revision.check_downgrade(settings.store_url, to=new_revision)
    backup_file = None if old_revision == new_revision else _backup_file(settings, target.version)
    # A failed upgrade may delete what its own migration adds, but no data that the database has now.
    if undo_revision and (old_revision > target.revision or losses(old_revision, undo_revision)):
        undo_revision = None
    is_shared = database_url(settings.store_url).get_backend_name() != "sqlite"
    return DatabaseChange(old_revision, new_revision, undo_revision, backup_file, is_shared)


def _backup_file(settings: Settings, version: str) -> Path:
    folder = settings.backup_folder
    if folder is None or not folder.is_dir():  # its disk may be missing
        folder = settings.home.absolute()
    return folder / f"before-{version}-{datetime.now(UTC):%Y%m%dT%H%M%S.%f}.backup"
