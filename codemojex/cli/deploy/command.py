"""The `deploy` command: check, ask, install and test."""

from __future__ import annotations

import contextlib
import signal
import sys
from dataclasses import asdict
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from codemojex.cli import echo
from codemojex.cli.arguments import Yes
from codemojex.cli.common import Json, command_line, load_settings
from codemojex.concurrency import runtime
from codemojex.config.env_file import EnvFileError
from codemojex.config.errors import CommandError
from codemojex.config.file_access import restrict_settings_file

if TYPE_CHECKING:
    from codemojex.cli.deploy.machine import Machine
    from codemojex.cli.deploy.plan import Plan
    from codemojex.cli.doctor.findings import Finding


def deploy(
    domain: Annotated[
        str | None,
        typer.Option(metavar="HOST", help="Serve the Mini App at https://HOST/, through Caddy."),
    ] = None,
    root: Annotated[
        Path | None, typer.Option(metavar="DIR", help="Write the files under DIR, and start nothing.")
    ] = None,
    yes: Yes = False,
    as_json: Json = False,
    rollback: Annotated[
        bool,
        typer.Option("--rollback", help="Return to the previous build and its schema."),
    ] = False,
    to: Annotated[
        Path | None, typer.Option(metavar="DIR", help="With --rollback, return to the build in DIR instead.")
    ] = None,
) -> None:
    """Install the bot in this folder as a systemd service, with HTTPS if a domain is given.

    The settings and data stay where they are. Run it without sudo; it calls sudo itself.
    It shows its plan first, and undoes its changes if a step fails.
    Run it again after changing settings or installing a new version. A new schema is migrated after a backup.
    """
    from codemojex.cli.doctor.findings import Level
    from emq.cli.shell import print_json

    if rollback and root:
        raise typer.BadParameter("cannot be used with --root", param_hint="--rollback")
    if to and not rollback:
        raise typer.BadParameter("must be used with --rollback", param_hint="--to")
    with contextlib.redirect_stdout(sys.stderr if as_json else sys.stdout):
        plan, findings = _deploy(domain, root, yes=yes, rollback=rollback, to=to)
    ok = all(finding.level is not Level.FAILED for finding in findings)
    if as_json:
        print_json(
            {
                "ok": ok,
                "service": plan.service,
                "build": plan.switch.target.folder,
                "started": root is None,
                "domain": plan.site.domain if plan.site else None,
                "findings": [asdict(finding) for finding in findings],
            }
        )
    if not ok:
        raise SystemExit(1)


def _deploy(
    domain: str | None, root: Path | None, *, yes: bool, rollback: bool, to: Path | None
) -> tuple[Plan, list[Finding]]:
    """Deploy, printing the plan and the outcome. Return the plan and the doctor's findings."""
    from codemojex.cli.deploy import bot, report
    from codemojex.cli.deploy.domain import parse_domain
    from codemojex.cli.deploy.install import handling_stop_signals
    from codemojex.cli.deploy.machine import Machine
    from codemojex.cli.deploy.plan import make_plan
    from codemojex.cli.doctor.findings import print_findings

    domain = None if domain is None else parse_domain(domain)
    machine = Machine(root and root.expanduser().absolute())
    with handling_stop_signals(signal.default_int_handler):
        try:
            file = bot.open_settings_file()
            load_settings()
            if root is None:
                machine.require_systemd()
                echo("Checking the bot and this machine …")
                machine.require_root_access()
            plan = make_plan(machine, file, domain, rollback=rollback, to=to and to.expanduser().resolve())
            if root is None:
                echo("\n".join(["", *report.describe_plan(plan), ""]))
                _confirm(plan, yes)
                restrict_settings_file()
        except (KeyboardInterrupt, typer.Abort):
            echo("\ncodemojex: Interrupted. Nothing was changed.", err=True)
            raise typer.Abort from None
        findings = _apply(machine, plan)
    if root is not None:
        echo("\n".join(report.describe_written_files(machine, plan)))
        return plan, findings
    if findings:
        echo("")
    is_healthy = print_findings(findings)
    outcome = (
        "is running"
        if is_healthy
        else "is installed, but a check failed. Fix it, then run `codemojex doctor`"
    )
    echo("\n".join(["", f"The service {outcome}.", *report.describe_next_steps(plan)]))
    return plan, findings


def _confirm(plan: Plan, yes: bool) -> None:
    if (change := plan.database) and change.is_shared and change.backup_file:
        verb, command = "Migrate", command_line("db", "upgrade")
        if change.downgrades:
            verb, command = "Downgrade", command_line("db", "downgrade", "--to", plan.switch.target.version)
        question = f"Other machines may use this database, and their writes wait while it changes. {verb} it?"
        if yes or not sys.stdin.isatty() or not typer.confirm(question):
            raise CommandError(
                "Nothing was changed. Other machines may use this database, so --yes does not cover a change of its "
                f"schema. Agree to it in a terminal, or first run `{command_line('backup', change.backup_file)}` "
                f"and `{command}`."
            )
    if yes:
        return
    if not sys.stdin.isatty():
        raise CommandError("Nothing was changed. To apply this plan without a terminal, add --yes.")
    if not typer.confirm("Continue?"):
        raise CommandError("Nothing was changed.")


def _apply(machine: Machine, plan: Plan) -> list[Finding]:
    """Apply the plan and return the doctor's findings. Roll back after an error or an interruption."""
    from codemojex.cli.deploy import report
    from codemojex.cli.deploy.install import Installation
    from codemojex.cli.doctor.checks import run_checks
    from codemojex.monitoring.checks.table import DEPLOY
    from codemojex.store.errors import StoreError

    installation = Installation(machine, plan)
    try:
        if machine.root is not None:
            installation.write_files()
            return []
        installation.install()
        if plan.switch.is_rollback:  # this build's checks need its own schema
            return []
        return runtime.run(lambda: run_checks(plan.settings, DEPLOY))
    except BaseException as error:
        outcome = report.describe_failure(
            plan, installation.roll_back(), has_started=installation.has_started
        )
        if isinstance(error, KeyboardInterrupt):
            echo(f"\ncodemojex: Interrupted. {outcome}", err=True)
            raise typer.Abort from None
        if isinstance(error, CommandError | EnvFileError | OSError | StoreError):
            # Printed here, so that the commands in it are not prefixed with the program's name.
            echo(f"codemojex: {error}\n{outcome}", err=True)
            raise SystemExit(1) from None
        echo(f"codemojex: {outcome}", err=True)
        raise
