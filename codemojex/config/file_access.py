"""Keep the settings file, which holds the token, from the machine's other users."""

from __future__ import annotations

import contextlib
import logging
import os
import stat

from codemojex.config.env_file import private_mode
from codemojex.config.sources import settings_file

log = logging.getLogger(__name__)


def restrict_settings_file() -> None:
    """Remove other users' access to the settings file, if this account owns it and can change it.

    Another account's file is left alone, even by root, because this process cannot know who else needs it.
    """
    if (path := settings_file()) is None:
        return
    with contextlib.suppress(OSError):  # the file may be missing, or on a read-only mount
        status = path.stat()
        if stat.S_ISREG(status.st_mode) and status.st_uid == os.geteuid() and status.st_mode & stat.S_IRWXO:
            path.chmod(private_mode(status))
            log.info(
                "removed other users' access to the settings file: %s",
                path,
                extra={"event_key": "settings.file_restricted"},
            )
