"""Describe a plan before it is applied, and what to do afterwards."""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path

import emq
from codemojex.cli.common import command_line
from codemojex.cli.deploy.caddy import CADDYFILE
from codemojex.cli.deploy.machine import Machine
from codemojex.cli.deploy.plan import Plan
from codemojex.cli.deploy.upgrade import Upgrade
from codemojex.store import revision
from codemojex.store.version_table import OLDEST_COMPATIBLE_REVISION


def describe_plan(plan: Plan) -> Iterator[str]:
    """Yield the lines that the operator is asked to confirm."""
    sandbox = plan.sandbox
    yield "Plan:"
    if upgrade := plan.upgrade:
        yield f"- Change from {_old_version(upgrade)} to {emq.__version__}. First back up the database to:"
        yield f"    {upgrade.backup_file}"
        if upgrade.migrates:
            yield f"- Migrate the database from revision {upgrade.old_revision} to {revision.head()}."
    for folder in plan.new_folders:
        yield f"- Create {folder}, on the disk of {_mount_point(folder)}. If it belongs on another, mount that first."
    if plan.site:
        yield f"- Serve https://{plan.site.domain}/ with Caddy, from a block of its own in {CADDYFILE}."
    if plan.new_values:
        yield f"- Set in {plan.file.path}:"
        yield from (f"    {name}={value}" for name, value in plan.new_values.items())
    action = "restart" if plan.state.is_started else "start"
    yield f"- Write {plan.unit_file}, {action} the service, and start it at every boot."
    yield f"- Run it as {sandbox.account}, in a sandbox. The data stays where it is, and the service can change only:"
    yield from (f"    {folder}" for folder in sandbox.writable)
    if sandbox.takes_ownership:
        yield "- Create that account if needed, and make it the owner of those folders and of:"
        yield from (f"    {file}" for file in sandbox.private_files)
    yield from (f"Note: {note}" for note in plan.notes)


def describe_written_files(machine: Machine, plan: Plan) -> Iterator[str]:
    """Yield the result of `--root`."""
    for path in (plan.unit_file, *([CADDYFILE] if plan.site else []), plan.file.path):
        yield f"Wrote {machine.locate(path)}"
    yield from (f"Note: {note}" for note in plan.notes)
    yield f"Nothing was started. The account {plan.sandbox.account} must own:"
    yield from (f"    {path}" for path in (*plan.sandbox.private_files, *plan.sandbox.writable))


def describe_next_steps(plan: Plan) -> Iterator[str]:
    """Yield how to operate and remove the service."""
    yield f"Log:      sudo journalctl -fu {plan.service}"
    yield "Update:   codemojex deploy, after an upgrade or a change of settings"
    if plan.settings.operator_chat_id is None:
        yield "Alerts:   codemojex alerts, to get a Telegram message when something breaks"
    if plan.upgrade and plan.upgrade.was_deployed and plan.upgrade.old_revision >= OLDEST_COMPATIBLE_REVISION:
        first, *others = plan.upgrade.way_back(plan.service)
        yield from (f"Rollback: {first}", *(f"          {line}" for line in others))
    yield f"Undo:     sudo systemctl disable --now {plan.service} && sudo rm {plan.unit_file}"
    if plan.site:
        yield f"          Then clear MINIAPP_URL, delete the marked block in {CADDYFILE}, and run:"
        yield "          sudo systemctl reload caddy"
        yield "          Start `codemojex up` once to reset the menu button, and disable the app in @BotFather."


def describe_way_back(upgrade: Upgrade, service: str) -> Iterator[str]:
    """Yield what to do after the new version has failed to start."""
    yield f"The settings and the unit were put back, but the installed version is still {emq.__version__}."
    yield f"No data was lost. There is also a backup: {upgrade.backup_file}"
    yield f"Correct the cause and run `{command_line('deploy')}` again, or return to {_old_version(upgrade)}:"
    yield from (f"    {line}" for line in upgrade.way_back(service))


def _old_version(upgrade: Upgrade) -> str:
    return f"version {upgrade.old_version}" if upgrade.old_version else "the earlier version"


def _mount_point(folder: Path) -> Path:
    return next(filter(os.path.ismount, folder.resolve().parents))
