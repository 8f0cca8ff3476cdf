"""Check the bot and the machine, and work out what `deploy` will change."""

from __future__ import annotations

import itertools
import os
import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urlsplit

from codemojex.cli.common import command_line
from codemojex.cli.deploy import bot, caddy
from codemojex.cli.deploy.build import Build
from codemojex.cli.deploy.caddy import CADDYFILE, Caddyfile
from codemojex.cli.deploy.database import DatabaseChange, plan_database_change
from codemojex.cli.deploy.domain import HTTP_PORT, HTTPS_PORT, is_own_address, resolve
from codemojex.cli.deploy.machine import Machine, UnitState, find_program
from codemojex.cli.deploy.sandbox import Sandbox, design_sandbox
from codemojex.cli.deploy.service import service_names
from codemojex.cli.deploy.switch import Switch, plan_rollback, plan_switch
from codemojex.cli.deploy.unit import (
    is_unit_of,
    is_written_by_deploy,
    read_builds,
    render_unit,
    runs_in,
    unit_path,
    writes_to,
)
from codemojex.config.env_file import EnvFile
from codemojex.config.errors import CommandError
from codemojex.config.settings import Settings, read_settings
from codemojex.store import revision

_DEFAULT_SERVICE = "codemojex"


@dataclass(frozen=True, slots=True)
class Site:
    """The domain that Caddy will serve, the whole Caddyfile that does so, and Caddy's state before the change."""

    domain: str
    caddyfile: str
    caddy_state: UnitState


@dataclass(frozen=True, slots=True)
class Plan:
    """Everything that `deploy` will change.

    Attributes:
        state: the service's state before the change.
        fallback_unit: the unit to return to if the service does not start; None if there was no unit.
        settings: the settings after ``new_values`` are written to ``file``.
        new_folders: the writable folders to create.
        notes: what the operator should know before agreeing.
    """

    service: str
    state: UnitState
    switch: Switch
    unit_text: str
    fallback_unit: str | None
    sandbox: Sandbox
    file: EnvFile
    new_values: dict[str, str]
    settings: Settings
    site: Site | None
    database: DatabaseChange | None
    new_folders: list[Path]
    notes: list[str]

    @property
    def unit_file(self) -> Path:
        """The path of the service's unit."""
        return unit_path(self.service)


def make_plan(
    machine: Machine, file: EnvFile, domain: str | None, *, rollback: bool = False, to: Path | None = None
) -> Plan:
    """Return the plan for the bot that ``file`` configures. ``to`` is the folder of a rollback's build.

    Raises:
        CommandError: a prerequisite is not met.
    """
    current = read_settings()
    if (bot_id := current.bot_id) is None:
        raise CommandError(f"{file.path} has no valid TELEGRAM_TOKEN. Run `codemojex init` first.")
    new_values = bot.settings_to_pin(file, current)
    manual_units = _manual_units(machine, file)
    service = _choose_service_name(machine, bot_id, file.path)
    state, old_unit = machine.state_of(service), machine.read(unit_path(service)) or ""
    switch, database, schema = Switch(Build.current()), None, None
    if machine.root is None:
        schema = revision.revision_at(current.store_url)
        switch = plan_rollback(old_unit, state, schema, to) if rollback else plan_switch(old_unit, state)
        database = plan_database_change(current, switch, schema)
        if not rollback:  # these checks belong to the build that a rollback leaves
            bot.require_working_bot(current, will_migrate=database is not None and database.migrates)
        _require_no_other_process(current, machine, service)

    # A running service is assumed to hold its own ports. If it does not, it fails to start, and is rolled back.
    taken_ports = machine.listening_ports() - set(_ports(current).values() if state.pid else ())
    caddyfile = Caddyfile.parse(machine.read(CADDYFILE) or "", service)
    # A rollback does not wait for Caddy.
    if domain is None and not rollback and _https_host(current.miniapp_url) == caddyfile.domain:
        domain = caddyfile.domain
    if domain:
        new_values |= _miniapp_values(current, domain, caddyfile, taken_ports)
    if new_values and machine.root is None and not os.access(folder := file.path.resolve().parent, os.W_OK):
        raise CommandError(f"{folder} must be writable, so that {', '.join(new_values)} can be saved there.")
    settings = read_settings(**{name.lower(): value for name, value in new_values.items()})
    for name, port in _ports(settings).items():
        if port in taken_ports:
            raise CommandError(
                f"Another program listens on port {port}. Set {name} to a free port in {file.path}."
            )

    sandbox = design_sandbox(file, settings, switch.target)
    # The operator's own changes to the unit may remove an obstacle, and nothing may delay a rollback.
    if sandbox.obstacles and not (rollback or machine.locate(Path(f"{unit_path(service)}.d")).exists()):
        raise CommandError("\n".join(sandbox.obstacles))
    unit_text = render_unit(bot_id, file.path, sandbox, switch.target, switch.previous)
    fallback_unit = old_unit or None
    if (fallback := switch.fallback) and read_builds(old_unit).previous == fallback.python:
        # A run that was killed has already replaced the fallback's unit.
        fallback_unit = render_unit(bot_id, file.path, design_sandbox(file, current, fallback), fallback)
    site = _plan_site(machine, domain, settings, caddyfile) if domain else None
    missing_folders = [folder for folder in sandbox.writable if not os.path.exists(folder)]
    # A folder that has disappeared is probably on a disk that is not mounted. A new one would be on the wrong disk.
    lost_folders = [folder for folder in missing_folders if writes_to(old_unit, folder)]
    new_folders = [folder for folder in missing_folders if folder not in lost_folders]
    notes = [*sandbox.obstacles, *_notes(machine, settings, domain, manual_units, lost_folders)]
    if schema and schema > switch.target.revision and not rollback:
        notes.append(
            f"A newer build has migrated the database to revision {schema}, so backups and restores may fail. "
            "For a complete rollback, run that build's `deploy --rollback` instead."
        )
    return Plan(
        service,
        state,
        switch,
        unit_text,
        fallback_unit,
        sandbox,
        file,
        new_values,
        settings,
        site,
        database,
        new_folders,
        notes,
    )


def _manual_units(machine: Machine, file: EnvFile) -> list[str]:
    """Return the names of the units that were installed by hand and run a bot from another folder.

    Raises:
        CommandError: one of them runs the bot in this folder.
    """
    names = []
    for name in (_DEFAULT_SERVICE, f"{_DEFAULT_SERVICE}-bot"):
        text, state = machine.read(unit_path(name)), machine.state_of(name)
        if text and not is_written_by_deploy(text) and (state.is_enabled or state.is_started):
            if runs_in(text, file.path.parent):
                units = name if name == _DEFAULT_SERVICE else f"{name} 'codemojex-*@*' codemojex-console"
                raise CommandError(
                    f"This bot runs from {unit_path(name)}, which was installed by hand, so nothing was changed.\n"
                    f"To apply an upgrade or new settings, run `{command_line('db', 'upgrade')}`, "
                    f"then `sudo systemctl try-restart {units}`.\n"
                    f"To let `deploy` manage it, run `sudo systemctl disable --now {name}` and delete that file."
                )
            names.append(name)
    return names


def _choose_service_name(machine: Machine, bot_id: int, settings_file: Path) -> str:
    """Return the name of this bot's service. A machine's first bot gets the plain name."""
    installed = service_names(machine)
    for name in installed:
        if is_unit_of(machine.read(unit_path(name)) or "", bot_id, settings_file):
            return name
    for name in (_DEFAULT_SERVICE, f"{_DEFAULT_SERVICE}-{bot_id}"):
        if name not in installed and not machine.state_of(name).exists:
            return name
    raise CommandError(f"{unit_path(name)} exists, and `codemojex deploy` did not write it. Rename it.")


def _require_no_other_process(settings: Settings, machine: Machine, service: str) -> None:
    for process in bot.local_bots(settings):
        if process.pid != machine.state_of(service).pid:  # a failing service keeps changing its process
            raise CommandError(
                f"This bot is already running as process {process.pid}. Stop it first, with Ctrl-C in its terminal. "
                "Telegram holds new messages until the service starts."
            )


def _ports(settings: Settings) -> dict[str, int]:
    """Return the port of each listener that is turned on, by the name of its setting."""
    addresses = {
        "WEBHOOK_LISTEN": settings.webhook_address if settings.webhook_url else None,
        "MINIAPP_LISTEN": settings.miniapp_address,
        "OPS_LISTEN": settings.ops_address,
    }
    return {name: address[1] for name, address in addresses.items() if address}


def _https_host(url: str | None) -> str | None:
    """Return the host of a URL that Caddy could serve, which is one with HTTPS on the standard port."""
    parts = urlsplit(url or "")
    if parts.scheme == "https" and parts.hostname and parts.port in (None, HTTPS_PORT):
        return parts.hostname.removesuffix(".").encode("idna").decode()
    return None


def _miniapp_values(
    settings: Settings, domain: str, caddyfile: Caddyfile, taken_ports: set[int]
) -> dict[str, str]:
    """Return the settings that turn on the Mini App. A default port that is in use is replaced by a free one."""
    values = {} if _https_host(settings.miniapp_url) == domain else {"MINIAPP_URL": f"https://{domain}/"}
    if settings.miniapp_listen == Settings.model_fields["miniapp_listen"].default:
        host, _, default_port = settings.miniapp_listen.partition(":")
        # The Caddyfile also has the ports of bots that are stopped at the moment.
        unavailable = taken_ports | set(map(int, re.findall(r":([0-9]{4})\b", caddyfile.other_sites)))
        unavailable |= {port for name, port in _ports(settings).items() if name != "MINIAPP_LISTEN"}
        port = next(port for port in itertools.count(int(default_port)) if port not in unavailable)
        # With a URL already set, the operator's own proxy may forward to the default port.
        if port != int(default_port) and (settings.miniapp_url is None or int(default_port) in taken_ports):
            values["MINIAPP_LISTEN"] = f"{host}:{port}"
    return values


def _plan_site(machine: Machine, domain: str, settings: Settings, caddyfile: Caddyfile) -> Site:
    webhook_host = _https_host(settings.webhook_url)
    if webhook_host == caddyfile.domain and webhook_host not in (None, domain):
        raise CommandError(
            f"WEBHOOK_URL uses the old domain, {webhook_host}. Change it to {domain}, or clear it."
        )
    assert settings.miniapp_address is not None  # noqa: S101 - a domain turns on the Mini App
    webhook_address = settings.webhook_address if webhook_host == domain else None
    text = caddyfile.with_site(domain, settings.miniapp_address, webhook_address)
    site = Site(domain, text, machine.state_of("caddy"))
    if machine.root is None:
        resolve(domain)
        _require_caddy_service(site.caddy_state)
    elif find_program("caddy") is None:
        return site
    others = caddy.validate(machine, caddyfile.other_sites, f"Correct {CADDYFILE} first; Caddy rejects it")
    if domain in others.hosts:
        raise CommandError(
            f"{CADDYFILE} already has a site for {domain}. Delete it, or choose another domain. "
            "To keep it as the bot's proxy, set MINIAPP_URL and leave out --domain."
        )
    # Caddy listens on port 80 whenever it serves HTTPS.
    caddy_ports = {HTTP_PORT, HTTPS_PORT} if caddyfile.block or HTTPS_PORT in others.ports else others.ports
    taken_ports = machine.listening_ports() - set(caddy_ports if site.caddy_state.is_ready else ())
    if port := min(taken_ports & {HTTP_PORT, HTTPS_PORT}, default=None):
        raise CommandError(
            f"Caddy needs port {port}, but another program listens on it (see `sudo ss -ltnp`). Stop that program. "
            f"Or make it forward to {settings.miniapp_listen}, set MINIAPP_URL and leave out --domain."
        )
    caddy.validate(
        machine, text, f"Caddy rejects a new site in {CADDYFILE}, perhaps as another lacks its braces"
    )
    return site


def _require_caddy_service(state: UnitState) -> None:
    if not state.exists or find_program("caddy") is None:
        raise CommandError(
            "--domain needs Caddy and its service. Install your system's package, as in `sudo apt install caddy`."
        )
    if f"{CADDYFILE} " not in state.command or "--resume" in state.command:
        raise CommandError(
            f"Caddy's service does not read {CADDYFILE}. Add a site that forwards to MINIAPP_LISTEN yourself, "
            "set MINIAPP_URL and leave out --domain."
        )


def _notes(
    machine: Machine,
    settings: Settings,
    domain: str | None,
    manual_units: list[str],
    lost_folders: list[Path],
) -> Iterator[str]:
    for folder in lost_folders:
        yield (
            f"{folder} has disappeared, and is not created again. The service cannot write there until you mount "
            "its disk or create it, and then run this command again."
        )
    for name in manual_units:
        yield (
            f"{name}.service was installed by hand, and is left alone. If it has the same token, stop it first with "
            f"`sudo systemctl disable --now {name}`; its players are in its own database."
        )
    if settings.backup_folder is None:
        yield "The bot takes no daily backups, because BACKUP_DIR is off."
    if domain and settings.webhook_url and _https_host(settings.webhook_url) != domain:
        yield f"WEBHOOK_URL is not on https://{domain}/, so your own proxy must keep forwarding it."
    if domain and machine.root is None:
        addresses = resolve(domain)
        if not any(map(is_own_address, addresses)):
            yield (
                f"{domain} points to {', '.join(addresses)}, which is not an address of this machine. "
                "That works only if it forwards ports 80 and 443 here, as a cloud provider's public address does."
            )
