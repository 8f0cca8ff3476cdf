"""Apply a plan. Each step first records how to undo it, so that a failure or Ctrl-C restores the previous state.

After SIGKILL nothing is undone, and after a hangup sudo may refuse. So no step stops a running service: the old build
runs during the migration, and systemd carries out the restart by itself.
"""

from __future__ import annotations

import contextlib
import pwd
import signal
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

from codemojex.cli import echo
from codemojex.cli.common import command_line
from codemojex.cli.deploy.bot import live_processes, local_bots
from codemojex.cli.deploy.build import Build
from codemojex.cli.deploy.caddy import CADDYFILE
from codemojex.cli.deploy.database import DatabaseChange
from codemojex.cli.deploy.domain import has_certificate
from codemojex.cli.deploy.machine import CommandFailed, Machine
from codemojex.cli.deploy.plan import Plan, Site
from codemojex.cli.deploy.unit import on_trial
from codemojex.config.env_file import EnvFileError, replace_settings_file
from codemojex.config.errors import CommandError
from codemojex.store import backups, revision, safety_copies
from codemojex.store.errors import StoreError
from codemojex.store.heartbeats import ProcessState, release_number

CERTIFICATE_TIMEOUT_S = START_TIMEOUT_S = 90.0
_POLL_INTERVAL_S = 0.5


class Installation:
    """The steps of one deployment, and the steps that undo those taken so far.

    Attributes:
        has_started: the service is serving players as planned, so nothing is undone any more.
    """

    def __init__(self, machine: Machine, plan: Plan) -> None:
        self.has_started = False
        self._machine = machine
        self._plan = plan
        self._undo_steps: list[Callable[[], object]] = []
        self._undo_errors: list[str] = []
        self._has_changed_unit = False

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
        """Configure Caddy, migrate the database, and restart the service with its new unit."""
        plan, change = self._plan, self._plan.database
        # The certificate comes first. It proves the DNS record and the firewall before players see any button.
        if plan.site:
            self._serve_site(plan.site)
        if change and not change.downgrades:
            self._back_up(change)
            self._migrate(change)
        self._undo_steps.append(self._restore_service)
        self._prepare_files()
        if plan.sandbox.takes_ownership:
            self._prepare_account()
        self._switch_service()

        self._undo_steps.clear()
        self.has_started = True
        if self._machine.read(plan.unit_file) != plan.unit_text:
            self._install_unit(plan.unit_text)
        # The build that needs the newer schema is gone now, and the older one runs on both.
        if change and change.downgrades:
            self._back_up(change)
            echo("Downgrading the database …")
            self._downgrade(plan.switch.target)

    def roll_back(self) -> list[str]:
        """Undo every step, even if some fail, and return the errors."""
        with handling_stop_signals(signal.SIG_IGN):
            while self._undo_steps:
                try:
                    self._undo_steps.pop()()
                except (CommandError, EnvFileError, OSError, StoreError) as error:
                    self._undo_errors.append(str(error))
        return self._undo_errors

    def _undo_with(self, *command: str | Path) -> None:
        self._undo_steps.append(lambda: self._machine.run(*command))

    def _write(self, path: Path, text: str) -> None:
        self._undo_steps.append(partial(self._write_if_different, path, self._machine.read(path)))
        self._write_if_different(path, text)

    def _write_if_different(self, path: Path, text: str | None) -> None:
        if self._machine.read(path) != text:
            self._machine.write(path, text)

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

    def _back_up(self, change: DatabaseChange) -> None:
        if change.backup_file:
            echo(f"Backing up the database to {change.backup_file} …")
            backups.back_up(self._plan.settings.store_url, change.backup_file, require_pg_dump=False)
            safety_copies.label(change.backup_file, self._plan.settings.bot_id)

    def _migrate(self, change: DatabaseChange) -> None:
        settings = self._plan.settings
        self._undo_steps.append(partial(self._undo_migration, change))
        if change.migrates:
            echo("Migrating the database …")
            echo(revision.upgrade(settings.store_url, settings.daily_tz, is_backed_up=True))

    def _undo_migration(self, change: DatabaseChange) -> None:
        plan, fallback = self._plan, self._plan.switch.fallback
        current_revision = revision.revision_at(plan.settings.store_url)
        if current_revision == (fallback.revision if fallback else change.old_revision):
            return
        is_switched_back = not self._undo_errors and self._machine.read(plan.unit_file) == plan.fallback_unit
        if not (fallback and change.undo_revision and is_switched_back):
            advice = f" Run `{command_line('deploy')}` again, or with --rollback." if fallback else ""
            backup = f"; its backup is {change.backup_file}" if change.backup_file else ""
            raise CommandError(f"The database stays at revision {current_revision}{backup}.{advice}")
        self._downgrade(fallback)

    def _downgrade(self, build: Build) -> None:
        for process in live_processes(self._plan.settings):
            if release_number(process.version) > release_number(build.version):
                raise CommandError(
                    f"The database was not downgraded, because process {process.pid} on {process.host} runs version "
                    f"{process.version}. Stop it or roll it back, then run `{command_line('deploy', '--rollback')}`."
                )
        revision.downgrade(self._plan.settings.store_url, to=build.revision)

    def _switch_service(self) -> None:
        plan = self._plan
        self._has_changed_unit = True
        is_trial = plan.switch.fallback and not plan.switch.is_rollback
        self._install_unit(on_trial(plan.unit_text) if is_trial else plan.unit_text)
        echo(f"Starting {plan.service}.service …")
        if not plan.state.is_enabled:
            self._enable(plan.service)
        if not plan.state.is_started:
            self._undo_with("systemctl", "stop", plan.service)
        self._restart("The service")

    def _restore_service(self) -> None:
        if self._has_changed_unit:
            self._install_unit(self._plan.fallback_unit)
            if self._plan.state.is_started:
                self._restart("With its old unit and settings, the service also")

    def _install_unit(self, text: str | None) -> None:
        self._write_if_different(self._plan.unit_file, text)
        self._machine.run("systemctl", "daemon-reload")

    def _restart(self, subject: str) -> None:
        """Restart the service, and wait until its bot runs. ``subject`` begins the message of a failure."""
        machine, service = self._machine, self._plan.service
        old_invocation = machine.state_of(service).invocation

        def has_started() -> bool:
            state = machine.state_of(service)
            if state.invocation == old_invocation:
                return False
            if state.has_failed:
                raise self._failure(service, f"{subject} failed to start.")
            return state.is_ready and any(
                process.pid == state.pid and process.state != ProcessState.STARTING
                for process in local_bots(self._plan.settings)
            )

        # The unit has no start timeout, because the bot waits for Telegram, so a blocking start might never return.
        machine.run("systemctl", "restart", "--no-block", service)
        if not _wait_until(has_started, START_TIMEOUT_S):
            raise self._failure(service, f"{subject} did not start within {START_TIMEOUT_S:g} s.")

    def _failure(self, unit: str, message: str) -> CommandError:
        log_lines = [f"  {line}" for line in self._machine.recent_log(unit).splitlines()]
        return CommandError(
            "\n".join([f"{message} Its log ends with:", *log_lines]) if log_lines else message
        )


@contextlib.contextmanager
def handling_stop_signals(handler: Callable[..., object] | signal.Handlers) -> Iterator[None]:
    """Use ``handler`` for Ctrl-C, `kill` and a closed terminal while the block runs."""
    is_under_nohup = signal.getsignal(signal.SIGHUP) is signal.SIG_IGN
    numbers = (signal.SIGINT, signal.SIGTERM, *(() if is_under_nohup else (signal.SIGHUP,)))
    previous_handlers = {number: signal.signal(number, handler) for number in numbers}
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
