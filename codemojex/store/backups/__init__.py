"""Back up, restore and copy the database. All operations are atomic and synchronous."""

from codemojex.store.backups.access import require_unused
from codemojex.store.backups.copy import copy_database
from codemojex.store.backups.create import back_up
from codemojex.store.backups.errors import BadBackup, Unwritable
from codemojex.store.backups.recovery import restore

__all__ = ["BadBackup", "Unwritable", "back_up", "copy_database", "require_unused", "restore"]
