"""Decide which account runs the service, and which files it can see. All other files in home folders are hidden."""

from __future__ import annotations

import contextlib
import os
import pwd
import re
import stat
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from codemojex.cli.deploy.build import Build
from codemojex.config.env_file import EnvFile
from codemojex.config.errors import CommandError
from codemojex.config.secret_files import SECRET_NAMES
from codemojex.config.settings import Settings
from codemojex.config.sources import find_sources
from codemojex.store.urls import database_url

SYSTEM_ACCOUNT = "codemojex"
"""The account that runs the service if the operator is root."""

# TemporaryFileSystem= and PrivateTmp= replace these folders with empty ones.
_HIDDEN_FOLDERS = ("/home", "/root", "/run/user", "/tmp", "/var/tmp")  # noqa: S108
_POSTGRES_CLIENT_FILES = (".pgpass", ".pg_service.conf", ".postgresql")
_DATA_FOLDER_ENTRIES = ("codemojex.sqlite3", "queue/owner.lock", "owner")
_DATA_FILE_PATTERN = re.compile(r"codemojex|\.(backup|db|sqlite)|^\.env$|^lost\+found$")


@dataclass(frozen=True, slots=True)
class Sandbox:
    """The service's account and its view of the file system.

    Attributes:
        takes_ownership: the operator is root, so the private files and the writable folders are given to the account.
        private_files: the settings file, and the secret files that only their owner can read.
    """

    account: str
    takes_ownership: bool
    readable: list[Path]
    writable: list[Path]
    private_files: Sequence[Path] = ()


def design_sandbox(file: EnvFile, settings: Settings, build: Build) -> Sandbox:
    """Return the smallest sandbox in which a build can run this bot.

    Raises:
        CommandError: the service would be able to change files that are not the bot's.
    """
    is_root = os.geteuid() == 0
    program_paths = _outermost(_program_paths(build))
    writable = _outermost(_data_folders(settings))
    for folder in writable:
        if any(path.is_relative_to(folder) for path in (Path.home(), *program_paths)):
            raise CommandError(
                f"The service must write to {folder}, which also holds your home folder or the program. Keep the "
                "bot's data in a folder of its own: see CODEMOJEX_HOME, DATABASE_URL and BACKUP_DIR."
            )
        if is_root and not _is_dedicated(folder):
            raise CommandError(
                f"The service does not run as root, so the account {SYSTEM_ACCOUNT} must own {folder}, which holds "
                "other files. Use a folder of its own: see CODEMOJEX_HOME, DATABASE_URL and BACKUP_DIR."
            )
    secret_files = [
        source.secret_file for source in find_sources(SECRET_NAMES, file).values() if source.secret_file
    ]
    needed_paths = _outermost([*program_paths, file.path, *secret_files, *_postgres_client_files(settings)])
    readable = [path for path in needed_paths if any(map(path.is_relative_to, _HIDDEN_FOLDERS))]
    private_files = [file.path, *(path for path in secret_files if not path.stat().st_mode & stat.S_IROTH)]
    account = SYSTEM_ACCOUNT if is_root else account_name(os.geteuid())
    return Sandbox(account, is_root, readable, writable, private_files)


def account_name(uid: int) -> str:
    """Return the name of an account, or its number if it has none."""
    with contextlib.suppress(KeyError):
        return pwd.getpwuid(uid).pw_name
    return str(uid)


def _data_folders(settings: Settings) -> Iterator[Path]:
    yield settings.home
    if settings.backup_folder:
        yield settings.backup_folder
    url = database_url(settings.store_url)
    if url.get_backend_name() == "sqlite" and url.database:
        yield Path(url.database).resolve().parent  # SQLite creates its log beside the file


def _is_dedicated(folder: Path) -> bool:
    """Return whether a folder is new, is a bot's data folder, or holds nothing but databases and backups."""
    if not folder.exists() or account_name(folder.stat().st_uid) == SYSTEM_ACCOUNT:
        return True
    return any((folder / name).exists() for name in _DATA_FOLDER_ENTRIES) or all(
        _DATA_FILE_PATTERN.search(entry.name) for entry in folder.iterdir()
    )


def _program_paths(build: Build) -> Iterator[Path]:
    """Yield the folders of the interpreter and the packages, any of which may be in a home folder."""
    yield from build.folders
    # With pyenv and uv, an environment's interpreter is a chain of links, and each of them must be visible.
    link = build.python
    while link.is_symlink():
        link = Path(os.path.normpath(link.parent.resolve() / link.readlink()))
        yield link.parent


def _postgres_client_files(settings: Settings) -> list[Path]:
    paths = [Path.home() / name for name in _POSTGRES_CLIENT_FILES]
    return [] if settings.store_url.startswith("sqlite") else [path for path in paths if path.exists()]


def _outermost(paths: Iterable[Path]) -> list[Path]:
    """Return the paths, both as given and with links resolved, without those that are inside another."""
    unique = {form for path in paths for form in (Path(os.path.abspath(path)), path.resolve())}
    return sorted(path for path in unique if unique.isdisjoint(path.parents))
