"""Find the steps of a query plan that scan a whole table."""

from __future__ import annotations

import contextlib
import json
import re
from collections.abc import Iterator
from typing import Any

from psycopg import sql
from sqlalchemy import text

from codemojex.store.engine import Store
from codemojex.store.postgres import PLAN_EACH_CALL_SQL
from codemojex.store.schema import metadata
from tests.support.statements import sent_by

_TABLES = {*metadata.tables, "other", "first", "pin", "hint"}  # the extra names are aliases
# Partial indexes that still grow with the table's history.
_GROWING = {"ix_games_winner_id", "ix_notices_card_id", "ix_notices_of_others"}
# Scanning a partial index of pending rows is cheap. Scanning any other index counts as a full scan.
_PARTIAL = {
    index.name
    for table in metadata.tables.values()
    for index in table.indexes
    if index.dialect_options["sqlite"]["where"] is not None
} - _GROWING
# PostgreSQL plans from statistics, so its plans are meaningful only for the tables that the tests fill.
_LARGE = {"players", "rooms", "games", "guesses", "updates", "notices", "finishes", "cards"}

Sent = dict[str, Any]


@contextlib.contextmanager
def record_statements(store: Store) -> Iterator[Sent]:
    """Collect each statement that looks up rows, with one set of its parameters. The dict is filled on exit."""
    found: Sent = {}
    with sent_by(store) as sent:
        yield found
    for statement, parameters in sent:
        if statement.startswith(("SELECT", "UPDATE", "DELETE", "WITH", PLAN_EACH_CALL_SQL)):
            found[statement] = parameters[0] if isinstance(parameters, list) else parameters


async def full_scans(store: Store, sent: Sent, *, as_configured: bool = False) -> set[tuple[str, str]]:
    """Return a (step, statement) pair for every step that scans a whole table.

    Args:
        as_configured: let PostgreSQL choose hash and merge joins, as it may in production.
    """
    explain = _explain_postgresql if store.kind == "PostgreSQL" else _explain_sqlite

    def explain_all(tx: Any) -> set[tuple[str, str]]:
        if store.kind == "PostgreSQL":
            tx.connection.driver_connection.prepare_threshold = (
                None  # "explained" is a different statement each time
            )
            # PostgreSQL prefers to scan small tables. With these off, it does so only if no index applies.
            for method in () if as_configured else ("seqscan", "hashjoin", "mergejoin"):
                tx.execute(text(f"SET LOCAL enable_{method} = off"))
        if PLAN_EACH_CALL_SQL in sent:
            tx.exec_driver_sql(PLAN_EACH_CALL_SQL)
        queries = {statement: params for statement, params in sent.items() if statement != PLAN_EACH_CALL_SQL}
        return {
            (step, statement)
            for statement, params in queries.items()
            for step in explain(tx, statement, params)
        }

    return await store.transact(explain_all)


def _explain_sqlite(tx: Any, statement: str, parameters: Any) -> list[str]:
    def plan(query: str) -> list[str]:
        return [row.detail for row in tx.exec_driver_sql(f"EXPLAIN QUERY PLAN {query}", parameters)]

    steps = plan(statement)
    if steps[:1] == ["COMPOUND QUERY"] and re.search(r"\bUNION (?!ALL)", statement):
        # SQLite 3.54 sorts and merges the parts of every UNION. Older versions do so only for an ORDER BY.
        steps += plan(f"{statement} ORDER BY 1")
    return [
        step
        for step in steps
        if step.startswith("SCAN") and step.split()[1] in _TABLES and step.split()[-1] not in _PARTIAL
    ]


def _explain_postgresql(tx: Any, statement: str, parameters: Any) -> list[str]:
    """Explain it as a prepared statement, which gets a generic plan unless the run asked for custom ones."""
    numbered = statement % {name: f"${number}" for number, name in enumerate(parameters, 1)}
    tx.exec_driver_sql(f"PREPARE explained AS {numbered}".replace("%", "%%"))
    values = ", ".join(sql.Literal(value).as_string() for value in parameters.values()).replace("%", "%%")
    execute = f"EXECUTE explained({values})" if values else "EXECUTE explained"
    explained = tx.exec_driver_sql(f"EXPLAIN (FORMAT JSON) {execute}").scalar_one()
    tx.exec_driver_sql("DEALLOCATE explained")
    [plan] = json.loads(explained) if isinstance(explained, str) else explained
    return [
        f"{node['Node Type']} {node.get('Index Name', '')} {node.get('Relation Name', '')}"
        for node in _nodes(plan["Plan"])
        if _is_full_scan(node)
    ]


def _is_full_scan(node: dict[str, Any]) -> bool:
    """Return whether a step scans a large table from end to end."""
    reads = node["Node Type"] in ("Seq Scan", "Index Scan", "Index Only Scan")
    if not reads or node["Relation Name"] not in _LARGE:
        return False
    return "Index Cond" not in node and node.get("Index Name") not in _PARTIAL


def _nodes(node: dict[str, Any]) -> Iterator[dict[str, Any]]:
    yield node
    for child in node.get("Plans", ()):
        yield from _nodes(child)
