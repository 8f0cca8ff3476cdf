"""The `doctor`, `audit` and `repair` commands."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import asdict
from typing import TYPE_CHECKING, Annotated, Any

import typer

from codemojex.cli import echo
from codemojex.cli.audit_fixes import fix_for
from codemojex.cli.common import Json, load_admin_settings, load_settings
from codemojex.concurrency import runtime

if TYPE_CHECKING:
    from codemojex.monitoring.findings import Finding
    from codemojex.monitoring.roles import RoleStatus


def doctor(
    as_json: Json = False,
    preflight: Annotated[
        bool,
        typer.Option(
            "--preflight", help="Skip the check for running processes. Use this before starting the bot."
        ),
    ] = False,
    live: Annotated[
        bool,
        typer.Option(
            "--live",
            help="Instead, send, edit and delete test messages in the operator's chat, "
            "and compare Telegram's responses with what the game assumes.",
        ),
    ] = False,
    full: Annotated[
        bool,
        typer.Option(
            "--full",
            help="Check the database's file and audit its data now, instead of reporting the bot's daily check. "
            "This takes minutes on a large database.",
        ),
    ] = False,
) -> None:
    """Check the settings, disk, backups, servers, public addresses and running processes, and suggest fixes.

    Exits with 1 if a check fails.
    """
    settings = load_settings()
    if live:
        from codemojex.cli.doctor.live.command import run_live

        run_live(settings, as_json=as_json)
        return
    from codemojex.cli.doctor.findings import Level, blame_full_disk, print_findings
    from codemojex.cli.doctor.system import system_finding
    from emq.cli.shell import print_json

    findings: list[Finding] = []
    roles: dict[str, Any] = {}

    def report(finding: Finding) -> None:
        findings.append(blame_full_disk([*findings, finding])[-1])
        if not as_json:
            print_findings(findings[-1:])

    def annotate_roles(found: list[Finding], statuses: Sequence[RoleStatus]) -> list[Finding]:
        from codemojex.cli.deploy.status import add_service
        from codemojex.cli.doctor.roles import role_as_json

        roles.update({status.role: role_as_json(status) for status in statuses})
        return found if preflight else add_service(settings, found)

    async def run_checks() -> None:
        from codemojex.cli.doctor.checks import examine
        from codemojex.monitoring.checks.table import DOCTOR, PREFLIGHT

        async for finding in examine(settings, PREFLIGHT if preflight else DOCTOR, annotate_roles, full=full):
            report(finding)

    report(system_finding())
    runtime.run(run_checks)
    ok = all(finding.level is not Level.FAILED for finding in findings)
    if as_json:
        print_json({"ok": ok, "findings": [asdict(finding) for finding in findings], "roles": roles})
    if not ok:
        raise SystemExit(1)


def audit(
    as_json: Json = False,
    everything: Annotated[
        bool, typer.Option("--all", help="Also check data that passed an earlier audit.")
    ] = False,
) -> None:
    """Check data consistency and list violations.

    By default, it checks open games, pending work, and changes since the last clean audit.
    Use --all after changing rows by hand or running `notices retry`; allow a few minutes for each million guesses.
    Safe on a live system. Exits with 1 if there is a violation.
    """
    settings = load_admin_settings()

    async def audit_database() -> Any:
        from codemojex.cli.transaction import open_admin_database
        from codemojex.process.connections import run_audit as audit_all
        from codemojex.store.clock import SharedClock

        async with open_admin_database(settings) as store:
            now = (await SharedClock.of(store))()
            return await audit_all(store, settings, now, everything=everything)

    from codemojex.scoring.guess_lanes import shard_names
    from emq.cli.shell import print_json

    report, shards = runtime.run(audit_database), shard_names(settings.guess_queue, settings.guess_shards)
    if as_json:
        print_json(report.as_dict())
    else:
        if report.since is None:
            echo("Checked all data.")
        else:
            echo(f"Checked open games, pending work, and changes since {report.since:%Y-%m-%d %H:%M} UTC.")
        for name, count in report.counts.items():
            echo(f"{name:<16} {count:>9}")
        for violation in report.violations:
            echo(
                f"BROKEN {violation.name}: {violation.count} (for example {', '.join(map(str, violation.samples))})"
            )
            echo(f"       Rule: {violation.promise}")
            if fix := fix_for(violation.name, shards):
                echo(f"       Fix: {fix}")
        if report.unasked:
            echo(f"The queue was not checked: {report.unasked}")
        echo(f"Finished in {report.took_s:.1f} s.")
        if not report.violations:
            echo("No violations found.")
    if report.violations:
        raise SystemExit(1)


def repair(
    apply: Annotated[
        bool, typer.Option("--apply", help="Make the repairs instead of only listing them.")
    ] = False,
    as_json: Json = False,
) -> None:
    """List stuck games, jobs and messages, and repair them with --apply.

    Running bots and workers make the same repairs every ten minutes. Safe on a live system, and safe to repeat.
    """
    from codemojex.cli.queue_access import require_own_queues
    from codemojex.process.connections import open_connections, with_own_folder
    from codemojex.store.clock import SharedClock
    from codemojex.upkeep import repair as repairs
    from emq.cli.shell import print_json

    settings = load_admin_settings()

    async def find_repairs() -> list[repairs.Repair]:
        own_settings = await with_own_folder(settings)
        async with open_connections(own_settings) as connections:
            await require_own_queues(own_settings)
            now = (await SharedClock.resume(connections.store))()
            return await repairs.repair(connections.store, connections.queue, own_settings, now, apply=apply)

    found_repairs = runtime.run(find_repairs)
    if as_json:
        print_json({"applied": apply, "repairs": [asdict(entry) for entry in found_repairs]})
        return
    for entry in found_repairs:
        examples = ", ".join(entry.ids[:5]) + (" …" if entry.ids[5:] else "")
        echo(f"{entry.line:<26} {len(entry.ids):>6}  {entry.deed}: {examples}")
    if not found_repairs:
        echo("Nothing to repair.")
    elif not apply:
        echo("Nothing was changed. Run `codemojex repair --apply` to make these repairs.")
