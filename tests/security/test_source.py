"""Static checks: the source never evaluates strings, unpickles data or interpolates values into SQL."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from functools import cache
from pathlib import Path

import pytest

pytestmark = pytest.mark.slow


ROOT = Path(__file__).parents[2]
FILES = sorted(path for folder in ("codemojex", "emq", "alembic") for path in (ROOT / folder).rglob("*.py"))

# Modules that can turn untrusted bytes into objects or code.
UNSAFE_MODULES = {
    "pickle",
    "cPickle",
    "_pickle",
    "marshal",
    "shelve",
    "dill",
    "cloudpickle",
    "joblib",
    "yaml",
    "code",
}
EVAL_FUNCTIONS = {"eval", "exec", "compile", "__import__", "execfile"}
SHELLS = {("os", "system"), ("os", "popen"), ("subprocess", "getoutput"), ("subprocess", "getstatusoutput")}

# Functions that take raw SQL.
RAW_SQL_FUNCTIONS = {"text", "literal_column", "exec_driver_sql", "SQL"}
EXECUTE_METHODS = {"execute", "executemany", "executescript", "execute_fetchall"}
# These interpolate only an index's name or condition from the schema, a savepoint name from SQLAlchemy, or
# a PRAGMA's value, which SQLite cannot bind.
ALLOWED_FUNCTIONS = {
    "_define_partial_index",
    "_index",
    "_truncate",
    "do_savepoint",
    "do_rollback_to_savepoint",
    "do_release_savepoint",
}


@cache
def _tree(path: Path) -> ast.Module:
    return ast.parse(path.read_text("utf-8"))


@cache
def _calls(tree: ast.AST) -> list[tuple[str, ast.Call]]:
    """Return every call, with the name of its enclosing function."""
    return list(_walk_calls(tree, ""))


def _walk_calls(tree: ast.AST, inside: str) -> Iterator[tuple[str, ast.Call]]:
    for node in ast.iter_child_nodes(tree):
        name = node.name if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef) else inside
        if isinstance(node, ast.Call):
            yield name, node
        yield from _walk_calls(node, name)


def _name(call: ast.Call) -> str:
    return call.func.attr if isinstance(call.func, ast.Attribute) else getattr(call.func, "id", "")


def unsafe_imports(tree: ast.AST) -> list[str]:
    """Return the imported modules that deserialize unsafely."""
    found = []
    for node in ast.walk(tree):
        if isinstance(node, ast.Import):
            found += [each.name for each in node.names]
        elif isinstance(node, ast.ImportFrom) and not node.level:
            found.append(node.module or "")
    return [name for name in found if name.partition(".")[0] in UNSAFE_MODULES]


def evaluated_strings(tree: ast.AST) -> list[int]:
    """Return the lines that execute a string as Python or in a shell."""
    found = []
    for _, call in _calls(tree):
        func = call.func
        plain = isinstance(func, ast.Name) and func.id in EVAL_FUNCTIONS
        owner = func.value.id if isinstance(func, ast.Attribute) and isinstance(func.value, ast.Name) else ""
        shell = any(word.arg == "shell" and getattr(word.value, "value", True) for word in call.keywords)
        if plain or shell or (owner, _name(call)) in SHELLS or _name(call) == "create_subprocess_shell":
            found.append(call.lineno)
    return found


def interpolated_sql(tree: ast.AST) -> list[int]:
    """Return the lines that interpolate anything but a constant into SQL."""
    imported = {
        each.asname or each.name
        for node in ast.walk(tree)
        if isinstance(node, ast.ImportFrom) and (node.module or "").startswith("sqlalchemy")
        for each in node.names
    }
    found = []
    for inside, call in _calls(tree):
        if not call.args or inside in ALLOWED_FUNCTIONS:
            continue
        expression = call.args[0]
        if _takes_raw_sql(call, imported) or (
            _name(call) in EXECUTE_METHODS and _is_interpolated(expression)
        ):
            values = {node.id for node in _parts(expression) if isinstance(node, ast.Name)}
            if any(not value.isupper() and value != "str" for value in values):
                found.append(call.lineno)
    return found


def _takes_raw_sql(call: ast.Call, imported: set[str]) -> bool:
    name = _name(call)
    if isinstance(call.func, ast.Name):
        return name in RAW_SQL_FUNCTIONS and name in imported
    owner = getattr(getattr(call.func, "value", None), "id", "")
    return name == "exec_driver_sql" or (name in RAW_SQL_FUNCTIONS and owner in ("sa", "sqlalchemy", "sql"))


def _is_interpolated(expression: ast.AST) -> bool:
    """Return whether a string is built by an f-string, formatting or concatenation, other than psycopg's quoting."""
    return any(
        isinstance(node, ast.JoinedStr)
        or (isinstance(node, ast.BinOp) and isinstance(node.op, ast.Mod | ast.Add))
        or (
            isinstance(node, ast.Call)
            and _name(node) in ("format", "join", "format_map")
            and not _is_psycopg_format(node)
        )
        for node in _parts(expression)
    )


def _is_psycopg_format(call: ast.Call) -> bool:
    """Return whether the call is psycopg's ``sql.SQL(…).format(…)``, whose template is checked separately."""
    made = getattr(call.func, "value", None)
    return isinstance(made, ast.Call) and _name(made) == "SQL"


def _parts(expression: ast.AST) -> Iterator[ast.AST]:
    """Yield the nodes of a string expression, skipping the test of a conditional."""
    yield expression
    inner = (
        [expression.body, expression.orelse]
        if isinstance(expression, ast.IfExp)
        else ast.iter_child_nodes(expression)
    )
    for node in inner:
        yield from _parts(node)


# The functions that verify a secret, by file.
SECRET_CHECKS = {
    "codemojex/bot/webhook.py": "_is_secret",
    "codemojex/local/access.py": "check",
    "codemojex/local/telegram/bot_api.py": "answer",
    "codemojex/miniapp/init_data.py": "verified_fields",
    "emq/console/server.py": "_is_token",
}


def _check_all_files(check) -> dict[str, list[object]]:
    found = {str(path.relative_to(ROOT)): check(_tree(path)) for path in FILES}
    return {path: lines for path, lines in found.items() if lines}


def test_source_imports_no_unsafe_deserializer():
    assert _check_all_files(unsafe_imports) == {}


def test_source_never_evaluates_strings_or_uses_a_shell():
    assert _check_all_files(evaluated_strings) == {}


def test_values_reach_a_statement_as_bound_parameters_only():
    assert _check_all_files(interpolated_sql) == {}


def test_secrets_are_compared_in_constant_time():
    for file, name in SECRET_CHECKS.items():
        tree = _tree(ROOT / file)
        calls = [_name(call) for inside, call in _calls(tree) if inside == name]
        assert "compare_digest" in calls, file


def test_only_one_module_creates_http_servers():
    makers = {"AppRunner", "ServerRunner", "Server", "run_app", "HTTPServer", "ThreadingHTTPServer"}
    found = {
        path.name
        for path in FILES
        if path.is_relative_to(ROOT / "codemojex")
        and makers & {_name(call) for _, call in _calls(_tree(path))}
    }
    assert found == {"http_server.py"}


def test_only_one_module_calls_echo_directly():
    makers = {"typer.echo", "typer.secho", "click.echo", "click.secho"}
    found = {
        path.name for path in FILES if makers & {ast.unparse(call.func) for _, call in _calls(_tree(path))}
    }
    assert found == {"shell.py"}


def test_bot_package_does_not_import_the_queue():
    for path in (ROOT / "codemojex/bot").rglob("*.py"):
        names = {getattr(node, "module", "") or "" for node in ast.walk(_tree(path))}
        assert not names & {"emq", "codemojex.scoring.bursts", "codemojex.upkeep.reconciler"}, path


@pytest.mark.parametrize(
    ("check", "source"),
    [
        (unsafe_imports, "import pickle"),
        (unsafe_imports, "from marshal import loads"),
        (evaluated_strings, "eval(words)"),
        (evaluated_strings, "subprocess.run(words, shell=True)"),
        (evaluated_strings, "os.system(words)"),
        (interpolated_sql, "tx.execute(f'DELETE FROM x WHERE id = {id}')"),
        (interpolated_sql, "tx.execute('DELETE FROM x WHERE id = ' + id)"),
        (interpolated_sql, "tx.execute('DELETE FROM x WHERE id = %s' % id)"),
        (interpolated_sql, "tx.execute('DELETE FROM {}'.format(name))"),
        (interpolated_sql, "from sqlalchemy import text\ntext(words)"),
        (interpolated_sql, "sa.text(f'{words}')"),
        (interpolated_sql, "connection.exec_driver_sql(words)"),
        (interpolated_sql, "connection.exec_driver_sql('BEGIN' if new else words)"),
        (interpolated_sql, "sql.SQL(words).format(sql.Identifier(name))"),
    ],
)
def test_source_checks_detect_unsafe_code(check, source):
    assert check(ast.parse(source))


@pytest.mark.parametrize(
    "source",
    [
        "tx.execute(select(x).where(x.c.id == id))",
        "tx.execute(text('SELECT :id'), {'id': id})",
        "cursor.execute(f'SET a = {LIMIT}')",
        "cursor.execute('SELECT %s', (id,))",
        "connection.exec_driver_sql('BEGIN' if new else 'END')",
        "connection.execute(sql.SQL('DROP TABLE {}').format(sql.Identifier(name)))",
    ],
)
def test_sql_check_accepts_safe_statements(source):
    assert interpolated_sql(ast.parse(source)) == []
