"""Apply a plan. Each step first records how to undo it, so that a failure or Ctrl-C restores the previous state."""

from __future__ import annotations

import contextlib
import pwd
import signal
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

from codemojex.cli import echo
from codemojex.cli.deploy.bot import local_bots
from codemojex.cli.deploy.caddy import CADDYFILE
from codemojex.cli.deploy.domain import has_certificate
from codemojex.cli.deploy.machine import CommandFailed, Machine
from codemojex.cli.deploy.plan import Plan, Site
from codemojex.config.env_file import EnvFileError, replace_settings_file
from codemojex.config.errors import CommandError
from codemojex.store import backups, revision
from codemojex.store.heartbeats import ProcessState

CERTIFICATE_TIMEOUT_S = START_TIMEOUT_S = 90.0
_POLL_INTERVAL_S = 0.5
_STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


class Installation:
    """The steps of one deployment, and the steps that undo those taken so far.

    Attributes:
        has_stopped_service: the old process is gone, so undoing the steps does not bring back an old version.
    """

    def __init__(self, machine: Machine, plan: Plan) -> None:
        self.has_stopped_service = False
        self._machine = machine
        self._plan = plan
        self._undo_steps: list[Callable[[], object]] = []

    def write_files(self) -> None:
        """Write the files under the machine's root folder, and start nothing."""
        plan = self._plan
        if plan.site:
            self._write(CADDYFILE, plan.site.caddyfile)
        self._write(plan.unit_file, plan.unit_text)
        settings_copy = self._machine.locate(plan.file.path)
        settings_copy.parent.mkdir(parents=True, exist_ok=True)
        replace_settings_file(settings_copy, plan.file.with_values(plan.new_values))

    def install(self) -> None:
        """Back up before an upgrade, configure Caddy, then install and start the service."""
        plan = self._plan
        if plan.upgrade:
            echo(f"Backing up the database to {plan.upgrade.backup_file} …")
            backups.back_up(plan.settings.store_url, plan.upgrade.backup_file, require_pg_dump=False)
        # The certificate comes first. It proves the DNS record and the firewall before players see any button.
        if plan.site:
            self._serve_site(plan.site)
        if plan.state.is_started:
            self._undo_with("systemctl", "start", "--no-block", plan.service)
        self._undo_with("systemctl", "daemon-reload")
        self._prepare_files()
        if plan.sandbox.takes_ownership:
            self._prepare_account()
        self._write(plan.unit_file, plan.unit_text)
        self._machine.run("systemctl", "daemon-reload")
        self._stop_service()
        if plan.upgrade and plan.upgrade.migrates:
            echo("Migrating the database …")
            echo(revision.upgrade(plan.settings.store_url, plan.settings.daily_tz))
        self._start_service()

    def roll_back(self) -> list[str]:
        """Undo every step, even if some fail, and return the errors."""
        errors = []
        with handling_stop_signals(signal.SIG_IGN):
            while self._undo_steps:
                try:
                    self._undo_steps.pop()()
                except (CommandError, EnvFileError, OSError) as error:
                    errors.append(str(error))
        return errors

    def _undo_with(self, *command: str | Path) -> None:
        self._undo_steps.append(lambda: self._machine.run(*command))

    def _write(self, path: Path, text: str) -> None:
        old_text = self._machine.read(path)
        if text != old_text:
            self._undo_steps.append(partial(self._restore, path, old_text))
            self._machine.write(path, text)

    def _restore(self, path: Path, old_text: str | None) -> None:
        if self._machine.read(path) != old_text:  # a write that failed has changed nothing
            self._machine.write(path, old_text)

    def _enable(self, unit: str) -> None:
        self._undo_with("systemctl", "disable", unit)
        self._machine.run("systemctl", "enable", unit)

    def _serve_site(self, site: Site) -> None:
        echo(f"Waiting for Caddy to obtain a certificate for {site.domain} …")
        is_running = site.caddy_state.is_ready
        self._undo_with("systemctl", "reload" if is_running else "stop", "caddy")
        self._write(CADDYFILE, site.caddyfile)
        if not site.caddy_state.is_enabled:
            self._enable("caddy")
        try:
            self._machine.run("systemctl", "reload" if is_running else "restart", "caddy")
        except CommandFailed:
            raise self._failure("caddy", "Caddy could not load the new site.") from None
        if not _wait_until(lambda: has_certificate(site.domain), CERTIFICATE_TIMEOUT_S):
            raise CommandError(
                f"Caddy obtained no trusted certificate for {site.domain} in {CERTIFICATE_TIMEOUT_S:g} s. Check that "
                "its A and AAAA records point to this machine, and that the firewall admits ports 80 and 443. "
                "`sudo journalctl -u caddy` has the details."
            )

    def _prepare_files(self) -> None:
        plan = self._plan
        for folder in plan.new_folders:  # the service cannot create them
            self._undo_steps.append(partial(_remove_if_empty, folder))
            folder.resolve().mkdir(mode=0o700, parents=True, exist_ok=True)
        if plan.new_values:
            self._undo_steps.append(partial(_restore_settings, plan.file.path, plan.file.path.read_bytes()))
            plan.file.update(plan.new_values)

    def _prepare_account(self) -> None:
        """Create the system account, and give it the private files. The unit gives it the data at each start."""
        account = self._plan.sandbox.account
        if not _account_exists(account):
            self._undo_steps.append(
                lambda: _account_exists(account) and self._machine.run("userdel", account)
            )
            options = ("--system", "--user-group", "--home-dir=/nonexistent", "--shell=/usr/sbin/nologin")
            self._machine.run("useradd", *options, account)
            for folder in filter(Path.exists, self._plan.sandbox.writable):
                self._undo_with("chown", "-hR", f"--from={account}", _owner(folder), folder.resolve())
        for file in self._plan.sandbox.private_files:
            self._undo_with("chown", _owner(file), file)
            self._machine.run("chown", f"{account}:", file)

    def _stop_service(self) -> None:
        self._undo_with("systemctl", "stop", self._plan.service)
        self.has_stopped_service = True
        self._machine.run("systemctl", "stop", self._plan.service)

    def _start_service(self) -> None:
        machine, plan = self._machine, self._plan
        echo(f"Starting {plan.service}.service …")
        if not plan.state.is_enabled:
            self._enable(plan.service)
        if machine.state_of(plan.service).has_failed:  # or an earlier failure would be taken for a new one
            machine.run("systemctl", "reset-failed", plan.service)
        # The unit has no start timeout, because the bot waits for Telegram, so a blocking start might never return.
        machine.run("systemctl", "start", "--no-block", plan.service)
        if not _wait_until(self._has_started, START_TIMEOUT_S):
            raise self._failure(plan.service, f"The service did not start within {START_TIMEOUT_S:g} s.")

    def _has_started(self) -> bool:
        state = self._machine.state_of(self._plan.service)
        if state.has_failed:
            raise self._failure(self._plan.service, "The service failed to start.")
        return state.is_ready and any(
            process.pid == state.pid and process.state != ProcessState.STARTING
            for process in local_bots(self._plan.settings)
        )

    def _failure(self, unit: str, message: str) -> CommandError:
        log_lines = [f"  {line}" for line in self._machine.recent_log(unit).splitlines()]
        return CommandError(
            "\n".join([f"{message} Its log ends with:", *log_lines]) if log_lines else message
        )


@contextlib.contextmanager
def handling_stop_signals(handler: Callable[..., object] | signal.Handlers) -> Iterator[None]:
    """Use ``handler`` for Ctrl-C, `kill` and a closed terminal while the block runs."""
    previous_handlers = {number: signal.signal(number, handler) for number in _STOP_SIGNALS}
    try:
        yield
    finally:
        for number, previous_handler in previous_handlers.items():
            signal.signal(number, previous_handler)


def _wait_until(condition: Callable[[], bool], timeout_s: float) -> bool:
    deadline = time.monotonic() + timeout_s
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(_POLL_INTERVAL_S)
    return True


def _restore_settings(path: Path, old_contents: bytes) -> None:
    if path.read_bytes() != old_contents:
        replace_settings_file(path, old_contents)


def _account_exists(name: str) -> bool:
    with contextlib.suppress(KeyError):
        return bool(pwd.getpwnam(name))
    return False


def _owner(path: Path) -> str:
    return f"{path.stat().st_uid}:{path.stat().st_gid}"


def _remove_if_empty(folder: Path) -> None:
    with contextlib.suppress(OSError):
        folder.rmdir()
