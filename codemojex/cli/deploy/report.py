"""Describe a plan before it is applied, and what to do afterwards."""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path

from codemojex.cli.common import command_line
from codemojex.cli.deploy.build import Build
from codemojex.cli.deploy.caddy import CADDYFILE
from codemojex.cli.deploy.machine import Machine
from codemojex.cli.deploy.plan import Plan
from codemojex.cli.downgrade import losses


def describe_plan(plan: Plan) -> Iterator[str]:
    """Yield the lines that the operator is asked to confirm."""
    sandbox = plan.sandbox
    yield "Plan:"
    yield from _describe_switch(plan)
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
    if plan.switch.stays:
        yield f"It stayed on {plan.switch.target}."
        yield from _describe_earlier_builds(plan.switch.target)
    else:
        yield f"Build:    {plan.switch.target}"
    yield f"Log:      sudo journalctl -fu {plan.service}"
    if plan.switch.is_rollback:
        yield "Update:   codemojex deploy --rollback, after a change of settings"
        yield f"Upgrade:  codemojex deploy, which returns to {Build.current().label}"
    else:
        yield "Update:   codemojex deploy, after an upgrade or a change of settings"
    if plan.switch.previous and not plan.switch.is_rollback:
        yield f"Rollback: {command_line('deploy', '--rollback')}"
    if plan.settings.operator_chat_id is None:
        yield "Alerts:   codemojex alerts, to get a Telegram message when something breaks"
    yield f"Undo:     sudo systemctl disable --now {plan.service} && sudo rm {plan.unit_file}"
    if plan.site:
        yield f"          Then clear MINIAPP_URL, delete the marked block in {CADDYFILE}, and run:"
        yield "          sudo systemctl reload caddy"
        yield "          Start `codemojex up` once to reset the menu button, and disable the app in @BotFather."


def describe_failure(plan: Plan, undo_errors: list[str], *, has_started: bool) -> str:
    """Return the state in which a failure or an interruption has left the service."""
    if has_started:
        return f"The service runs {plan.switch.target}. Run this command again to finish."
    if undo_errors:
        return "\n".join(["Some changes could not be undone:", *undo_errors])
    if plan.switch.fallback and plan.state.is_ready:
        return f"All changes were undone. The service runs {plan.switch.fallback}."
    return "All changes were undone."


def _describe_switch(plan: Plan) -> Iterator[str]:
    switch, change = plan.switch, plan.database
    if switch.stays:
        yield f"- Keep the service on {switch.target}, which it runs already."
    elif switch.fallback or switch.is_rollback:
        yield f"- Switch the service to {switch.target}."
    if change and change.backup_file:
        yield f"- Back up the database to {change.backup_file}"
    if change and change.migrates:
        yield f"- Migrate the database from revision {change.old_revision} to {change.new_revision}."
    if change and change.downgrades:
        yield from _describe_downgrade("- Downgrade", change.old_revision, change.new_revision)
    if switch.fallback:
        yield f"- If the service does not start, switch back to {switch.fallback}."
    if change and change.undo_revision:
        yield from _describe_downgrade("  Then downgrade", change.new_revision, change.undo_revision)


def _describe_earlier_builds(build: Build) -> Iterator[str]:
    if earlier_builds := build.earlier_builds():
        yield "To go further back, choose a build:"
        for each in earlier_builds:
            yield f"    {command_line('deploy', '--rollback', '--to', each.folder)}  # {each.label}"
    else:
        yield "No earlier build is left. To add one with `make install`, see docs/reference/operations.md."


def _describe_downgrade(verb: str, current_revision: str, target_revision: str) -> Iterator[str]:
    deleted = losses(current_revision, target_revision)
    yield f"{verb} the database to revision {target_revision}, which deletes{':' if deleted else ' nothing.'}"
    yield from (f"    {loss}" for loss in deleted)


def _mount_point(folder: Path) -> Path:
    return next(filter(os.path.ismount, folder.resolve().parents))
