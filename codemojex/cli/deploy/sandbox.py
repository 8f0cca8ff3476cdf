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
from codemojex.cli.deploy.url_files import UrlFile, find_url_files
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
_PER_USER_FOLDERS = ("/home", "/run/user")
_POSTGRES_CLIENT_FILES = (".pgpass", ".pg_service.conf", ".postgresql")
_DATA_FOLDER_ENTRIES = ("codemojex.sqlite3", "queue/owner.lock", "owner")
_DATA_FILE_PATTERN = re.compile(r"codemojex|\.(backup|db|sqlite)|^\.env$|^lost\+found$")


@dataclass(frozen=True, slots=True)
class Sandbox:
    """The service's account and its view of the file system.

    Attributes:
        takes_ownership: the operator is root, so the private files and the writable folders are given to the account.
        private_files: the settings file, and the secret files that only their owner can read.
        obstacles: a message for each path in a URL that the service will be unable to use.
    """

    account: str
    takes_ownership: bool
    readable: list[Path]
    writable: list[Path]
    private_files: Sequence[Path] = ()
    obstacles: Sequence[str] = ()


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
    needed_paths = [*program_paths, file.path, *secret_files, *_postgres_client_files(settings)]
    private_files = [file.path, *(path for path in secret_files if not path.stat().st_mode & stat.S_IROTH)]
    obstacles, url_files = [], []
    for url_file in find_url_files(settings, file.path.parent):
        if _would_open_sandbox(url_file.needed_path.resolve()):
            obstacles.append(
                f"{url_file}, but the sandbox hides {url_file.needed_path} from the service. Use a folder of its own."
            )
        else:
            url_files.append(url_file)
            # A read-only mount inside a data folder would stop the service from writing there.
            needed_paths += [path for path in _with_targets(url_file) if not _is_inside(path, writable)]
    readable = _outermost(needed_paths, within=_HIDDEN_FOLDERS)
    for url_file in url_files if is_root else ():  # any other operator's account is also the service's
        denied_paths = _denied_paths(url_file, readable, writable)
        if all(_may_give_away(path, url_file, file.path.parent.resolve()) for path in denied_paths):
            private_files += [path for path in denied_paths if path not in private_files]
        else:
            is_socket = url_file.option == "socket"
            copy_advice = "" if is_socket else f", or use a copy with mode 600 in {file.path.parent}"
            obstacles.append(
                f"{url_file}, but the service's account {SYSTEM_ACCOUNT} has no access to {denied_paths[0]}. "
                f"Give it access{copy_advice}."
            )
    account = SYSTEM_ACCOUNT if is_root else account_name(os.geteuid())
    return Sandbox(account, is_root, readable, writable, private_files, obstacles)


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
    yield from (target.parent for target in _link_targets(build.python))


def _link_targets(link: Path) -> Iterator[Path]:
    """Yield each path in a chain of symbolic links, after the first."""
    while os.path.islink(link) and os.path.exists(link):  # a loop of links does not exist
        link = Path(os.path.normpath(link.parent.resolve() / link.readlink()))
        yield link


def _contents(url_file: UrlFile) -> list[Path]:
    """Return the files in a folder of revocation lists, which are often links."""
    return sorted(url_file.path.glob("*.r[0-9]*")) if url_file.option == "sslcrldir" else []


def _with_targets(url_file: UrlFile) -> Iterator[Path]:
    for path in (url_file.needed_path, *_contents(url_file)):
        yield from (Path(os.path.abspath(path)), *_link_targets(path))


def _is_inside(path: Path, folders: Iterable[Path | str]) -> bool:
    return any(map(path.is_relative_to, folders))


def _would_open_sandbox(path: Path) -> bool:
    """Return whether showing a path would show a whole home, runtime or temporary folder."""
    return _is_inside(path, _HIDDEN_FOLDERS) and (
        str(path) in _HIDDEN_FOLDERS or str(path.parent) in _PER_USER_FOLDERS or path == Path.home().resolve()
    )


def _denied_paths(url_file: UrlFile, readable: list[Path], writable: list[Path]) -> list[Path]:
    """Return the files and folders whose permissions keep the system account from using a URL's path."""
    paths: dict[Path, None] = {}
    for path in map(Path.resolve, filter(os.path.exists, (url_file.path, *_contents(url_file)))):
        if not _is_inside(path, writable):  # the unit gives those folders to the account
            # systemd replaces the folders above a mount with ones that everybody can enter.
            is_mounted = _is_inside(path, readable)
            paths |= {
                each: None for each in (path, *path.parents) if not is_mounted or _is_inside(each, readable)
            }
    return [path for path in paths if not _system_account_can_use(path)]


def _system_account_can_use(path: Path) -> bool:
    """Return whether the account, which may not exist yet, can read a file, enter a folder or connect to a socket."""
    with contextlib.suppress(OSError, AttributeError):  # only Linux has `listxattr`
        if "system.posix_acl_access" in os.listxattr(path):
            return True  # an access control list may grant more than the mode shows
    status, shift = path.stat(), 0
    with contextlib.suppress(KeyError):
        account = pwd.getpwnam(SYSTEM_ACCOUNT)
        is_in_group = status.st_gid in os.getgrouplist(SYSTEM_ACCOUNT, account.pw_gid)
        shift = 6 if status.st_uid == account.pw_uid else 3 if is_in_group else 0
    needed_bit = stat.S_IXOTH if path.is_dir() else stat.S_IWOTH if path.is_socket() else stat.S_IROTH
    return bool(status.st_mode >> shift & needed_bit)


def _may_give_away(path: Path, url_file: UrlFile, bot_folder: Path) -> bool:
    """Return whether the system account may become a path's owner. Other programs may need files elsewhere."""
    status = path.stat()
    # libpq accepts a key that its group can read only if root owns it.
    needs_root = url_file.option == "sslkey" and path.is_file() and status.st_mode & stat.S_IRWXG
    is_own = bot_folder in path.parents and status.st_uid == bot_folder.stat().st_uid
    return is_own and url_file.option != "socket" and not needs_root


def _postgres_client_files(settings: Settings) -> list[Path]:
    paths = [Path.home() / name for name in _POSTGRES_CLIENT_FILES]
    return [] if settings.store_url.startswith("sqlite") else [path for path in paths if path.exists()]


def _outermost(paths: Iterable[Path], within: Sequence[str] = ("/",)) -> list[Path]:
    """Return the paths in some folders, as given and with links resolved, without those that are inside another."""
    forms = (form for path in paths for form in (Path(os.path.abspath(path)), path.resolve()))
    unique = {form for form in forms if _is_inside(form, within)}
    return sorted(path for path in unique if unique.isdisjoint(path.parents))
