"""Give each bot in a shared CODEMOJEX_HOME its own folder for the embedded queue and the webhook secret.

The first bot keeps the top folder, whose file `owner` holds its id. Every other bot gets `bots/<bot id>`.
A folder from an earlier release has no such file and never gets one: all existing deployments stay in it, because
several may share it under different queue names.
"""

from __future__ import annotations

import fcntl
import os
from pathlib import Path

from codemojex.process.claimant import Claimant

_OWNER_FILE = "owner"
_DATA_ENTRIES = ("queue", "webhook.secret")


def locate(home: Path, claimant: Claimant) -> Path | None:
    """Return the claimant's data folder without creating it, or None if it depends on an unknown bot id."""
    subfolder = None if claimant.bot_id is None else _subfolder(home, claimant.bot_id)
    if subfolder is not None and subfolder.is_dir():
        return subfolder
    if _is_from_earlier_release(home):
        return subfolder if claimant.is_new and claimant.is_stopped else home
    owner = _parse_bot_id((home / _OWNER_FILE).read_bytes()) if (home / _OWNER_FILE).exists() else None
    return home if owner in (None, claimant.bot_id) else subfolder


def reserve(home: Path, claimant: Claimant) -> Path:
    """Reserve and return the claimant's folder in ``home``, which must exist. An unknown bot gets ``home`` itself."""
    if not _is_from_earlier_release(home):
        _claim(home, claimant.bot_id)
    if claimant.bot_id is None or locate(home, claimant) == home:
        return home
    return make_subfolder(home, claimant.bot_id)


def make_subfolder(home: Path, bot_id: int) -> Path:
    """Create and return a separate folder for a bot, which uses it from then on."""
    folder = _subfolder(home, bot_id)
    folder.mkdir(mode=0o700, parents=True, exist_ok=True)
    return folder


def _subfolder(home: Path, bot_id: int) -> Path:
    return home / "bots" / str(bot_id)


def _is_from_earlier_release(home: Path) -> bool:
    # Another process may be creating the owner file and then the data. Checking in the opposite order ensures that such
    # a new folder is never mistaken for an old one.
    return any((home / name).exists() for name in _DATA_ENTRIES) and not (home / _OWNER_FILE).exists()


def _claim(home: Path, bot_id: int | None) -> None:
    """Write ``bot_id`` to the owner file, unless the folder already has an owner.

    If the bot is unknown, the file is left empty. That distinguishes an unowned folder from one that an earlier release
    created.
    """
    with os.fdopen(os.open(home / _OWNER_FILE, os.O_RDWR | os.O_CREAT, 0o600), "r+b") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        if bot_id is not None and _parse_bot_id(file.read()) is None:
            file.seek(0)
            file.truncate()
            file.write(b"%d\n" % bot_id)


def _parse_bot_id(contents: bytes) -> int | None:
    digits = contents.strip()[:20]
    return int(digits) if digits.isdigit() else None
