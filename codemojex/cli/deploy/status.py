"""The `codemojex doctor` findings about the bot's processes, together with what systemd knows about them."""

from __future__ import annotations

from dataclasses import replace

from codemojex.cli.deploy import machine
from codemojex.cli.deploy.machine import UnitState
from codemojex.cli.deploy.service import find_service
from codemojex.cli.doctor.findings import Finding, Level
from codemojex.config.errors import CommandError
from codemojex.config.settings import Settings
from codemojex.store.heartbeats import Role

# The exit statuses by which systemd reports that it could not start the program; see systemd.exec(5).
_EXPLANATIONS = {
    200: "CHDIR: the bot's folder is missing",
    203: "EXEC: the program is missing; install it again",
    217: "USER: the account is missing, or this container denies user namespaces",
    226: "NAMESPACE: a folder of its sandbox is unavailable, or this container denies namespaces",
}


def add_service(settings: Settings, findings: list[Finding]) -> list[Finding]:
    """Add the state of the service to the findings about the roles, and adapt their fixes to it."""
    is_bot_running = any(each.what == Role.BOT and each.level is Level.OK for each in findings)
    this_machine = machine.Machine(None)
    if (service := find_service(this_machine, settings)) is None:
        return findings
    fix = f"read `sudo journalctl -eu {service}`, then run `sudo systemctl restart {service}`"
    try:
        finding = _service_finding(service, this_machine.state_of(service, as_root=False), fix)
    except CommandError as error:
        finding = Finding("service", Level.NOTE, f"the state of {service}.service is unknown: {error}")
    if is_bot_running and finding.level is Level.FAILED:  # for example in a terminal, or on another machine
        finding = replace(finding, level=Level.NOTE)
    return [finding, *(_with_service_fix(each, finding, fix) for each in findings)]


def _with_service_fix(finding: Finding, service: Finding, fix: str) -> Finding:
    if not finding.is_problem or finding.what not in tuple(Role):
        return finding
    return replace(finding, cure="" if service.level is Level.FAILED else fix)  # one cause has one fix


def _service_finding(service: str, state: UnitState, fix: str) -> Finding:
    name = f"{service}.service"
    if state.has_failed:
        explanation = f"/{_EXPLANATIONS[state.exit_status]}" if state.exit_status in _EXPLANATIONS else ""
        return Finding(
            "service", Level.FAILED, f"{name} has failed with status {state.exit_status}{explanation}", fix
        )
    if not state.is_started:
        return Finding(
            "service", Level.FAILED, f"{name} is stopped", f"run `sudo systemctl enable --now {service}`"
        )
    if not state.is_ready:
        restarts = f", and has been restarted {state.restarts:,} times" if state.restarts else ""
        level = Level.FAILED if state.restarts > 1 else Level.NOTE
        return Finding(
            "service", level, f"{name} is starting{restarts}", f"read `sudo journalctl -eu {service}`"
        )
    if not state.is_enabled:
        fix = f"run `sudo systemctl enable {service}`"
        return Finding("service", Level.NOTE, f"{name} is running, but will not start at boot", fix)
    return Finding("service", Level.OK, f"{name} is running")
