"""The audit reference, from the checks and their fixes."""

from __future__ import annotations

from codemojex.audit import checks
from codemojex.audit.rules import RULES
from codemojex.cli.audit_fixes import FIXES
from codemojex.upkeep.queue_audit import QUEUE_CHECKS
from tests.reference.markdown import code, page, table

INTRO = """\
`codemojex audit` checks data consistency and changes no game data. For each failed check, it reports the number of
violations and up to five IDs.

The sweep in every bot and worker makes the same repairs as `codemojex repair --apply`, at startup and every ten
minutes. If a repairable violation persists, either no bot or worker is running, or the cause is still present."""

COLUMNS = ("Check", "Rule", "If it is violated")


def database_rules() -> dict[str, str]:
    return {check.name: check.promise for check in checks()} | RULES


def render() -> str:
    blocks = [INTRO]
    for heading, rules in (("Database", database_rules()), ("Queue", QUEUE_CHECKS)):
        rows = [(code(name), rule, FIXES[name]) for name, rule in rules.items()]
        blocks += [f"## {heading}", table(COLUMNS, rows)]
    return page("Audit checks", "the checks and codemojex/cli/audit_fixes.py", *blocks)
