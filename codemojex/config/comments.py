"""Recognize a comment in the place of a value. Docker and Compose read `NAME= # a comment` as the comment's text."""

from __future__ import annotations

import os
import re

# A single word directly after the sign is a value, because a generated password can begin with #.
_COMMENT = re.compile(r"""(""|'')?\s+#|#\S*\s+\S|#\s*$""")
_FOLDER_NAMES = ("CODEMOJEX_HOME", "BACKUP_DIR")


def is_comment(name: str, value: str) -> bool:
    """Return whether a variable's whole value is a comment. An existing folder's name is not, as it may hold data."""
    if not _COMMENT.match(value):
        return False
    return not (name in _FOLDER_NAMES and any(map(os.path.isdir, (value, value.strip()))))
