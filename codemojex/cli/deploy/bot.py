"""Read the bot's settings as its service will, and ask the bot about its processes and health."""

from __future__ import annotations

import contextlib
import os
import socket
from collections.abc import Iterator
from pathlib import Path

from sqlalchemy import inspect

from codemojex.cli.deploy.sandbox import SYSTEM_ACCOUNT, account_name
from codemojex.cli.doctor.checks import run_checks
from codemojex.cli.doctor.findings import Level
from codemojex.cli.doctor.storage import LOST_DATA
from codemojex.concurrency import runtime
from codemojex.config.env_file import EnvFile
from codemojex.config.errors import CommandError
from codemojex.config.settings import BadSettings, Settings, read_settings
from codemojex.config.sources import current_file
from codemojex.process.connections import open_database, with_own_folder
from codemojex.store import heartbeats, schema
from codemojex.store.heartbeats import Heartbeat, Role
from emq.embedded.folder import MAX_SOCKET_PATH_BYTES

# The doctor's checks that a service cannot start without. Deploying may be the fix for the others.
_PREREQUISITES = (LOST_DATA, "database", "integrity", "owner", "queue", "queue owner", "telegram")
_HARMLESS_DIFFERENCES = ("log_level", "log_format", "codemojex_home")


def open_settings_file() -> EnvFile:
    """Return the bot's settings file.

    Raises:
        CommandError: there is none, or it is another user's, whose `~` is not ours.
    """
    file = current_file()
    if file is None or not file.path.is_file():
        raise CommandError(
            f"There is no settings file in {Path.cwd()}. Change to the bot's folder, or run `codemojex init` first."
        )
    owner, operator = account_name(file.path.stat().st_uid), account_name(os.geteuid())
    if owner != operator and (owner, operator) != (SYSTEM_ACCOUNT, "root"):
        raise CommandError(
            f"{file.path} belongs to {owner}. Run `codemojex deploy` as {owner}, without sudo; it calls sudo itself."
        )
    return file


def settings_to_pin(file: EnvFile, settings: Settings) -> dict[str, str]:
    """Return what the file must gain for the service, which lacks this shell's variables, to find the same data.

    Raises:
        CommandError: the service would run with other settings than this shell's.
    """
    with _service_environment():
        try:
            file_settings = read_settings()
        except BadSettings as error:
            raise CommandError(
                f"A service lacks this shell's variables, so it could not start:\n{error}"
            ) from None
        file_home, file_proxy = file_settings.home, file_settings.proxy()
    different_names = [
        name.upper()
        for name, value in settings
        if name not in _HARMLESS_DIFFERENCES and value != getattr(file_settings, name)
    ]
    if file_home != settings.home and "codemojex_home" in file_settings.model_fields_set:
        different_names.append("CODEMOJEX_HOME")
    if different_names:
        raise CommandError(
            f"This shell's variables change {', '.join(different_names)}, but a service reads only {file.path}. "
            "Save them with `codemojex init`, or unset them."
        )
    if file_proxy != settings.proxy():
        raise CommandError(
            f"This shell's variables change the proxy, but a service reads only {file.path}. "
            "Set TELEGRAM_PROXY there, or unset them."
        )
    if not file.path.parent.samefile(".") and _has_relative_paths(settings):
        raise CommandError(f"The settings have relative paths. Run `codemojex deploy` in {file.path.parent}.")
    return {} if file_home == settings.home else {"CODEMOJEX_HOME": str(settings.home.absolute())}


def require_working_bot(settings: Settings, *, will_migrate: bool) -> None:
    """Raise `CommandError` if the doctor finds a problem that would stop the service from starting."""
    for finding in runtime.run(lambda: run_checks(settings)):
        if will_migrate and finding.what == "database":
            continue  # its schema is too old for the check
        if finding.level is Level.FAILED and finding.what in _PREREQUISITES:
            raise CommandError(f"{finding.what}: {'; '.join(filter(None, (finding.seen, finding.cure)))}")
    home = runtime.run(lambda: with_own_folder(settings, create=False)).home.absolute()
    # A longer path moves the socket to /tmp, where commands could not reach it, because the service has its own /tmp.
    if settings.redis_url is None and len(os.fsencode(home / "queue/emq.sock")) > MAX_SOCKET_PATH_BYTES:
        raise CommandError(f"{home} is too long for the queue's socket. Move it, and set CODEMOJEX_HOME.")


def local_bots(settings: Settings) -> list[Heartbeat]:
    """Return the heartbeats of the processes on this machine that receive this bot's updates."""
    return [
        each
        for each in live_processes(settings)
        if (each.role, each.host) == (Role.BOT, socket.gethostname())
    ]


def live_processes(settings: Settings) -> list[Heartbeat]:
    """Return the heartbeats of this bot's processes, on any machine."""

    async def read() -> list[Heartbeat]:
        async with open_database(settings, any_revision=True) as store:
            has_table = await store.read(lambda tx: inspect(tx).has_table(schema.heartbeats.name))
            return await store.read(heartbeats.read_live) if has_table else []

    return [
        process
        for process in runtime.run(read)
        # A killed process's heartbeat lasts a while.
        if process.host != socket.gethostname() or Path("/proc", str(process.pid)).exists()
    ]


def _has_relative_paths(settings: Settings) -> bool:
    scheme, _, database_path = settings.store_url.partition(":///")
    paths = [settings.home, settings.backup_dir, Path(database_path) if scheme.startswith("sqlite") else None]
    return any(isinstance(path, Path) and not path.expanduser().is_absolute() for path in paths)


@contextlib.contextmanager
def _service_environment() -> Iterator[None]:
    variables, home = dict(os.environ), Path.home()
    try:
        os.environ.clear()
        os.environ.update(HOME=str(home))
        yield
    finally:
        os.environ.clear()
        os.environ.update(variables)
