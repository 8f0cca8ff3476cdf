"""Runs a release's tests of emq's public API, with the working tree's emq in place of its own."""

import ast
import pkgutil
import re
import shutil
from contextlib import suppress
from functools import cache

import emq
from tests.compat.probes.python_api import MODULES, NAMES
from tests.compat.release_tests.running import new_failures, unpack
from tests.compat.release_tests.selection import RELEASED, Api, adapt
from tests.support.releases import ROOT

DJANGO_PROJECT = "tests/emq/django/project"  # another test runs its tests in a process of their own

# The outbox's tests need a database. The release's own fixture is in a plugin that needs its codemojex.
DATABASE_FIXTURE = """
@pytest.fixture
def empty_database_url(request, tmp_path):
    if getattr(request, "param", None) == "postgres":
        pytest.skip("only SQLite is available to a release's tests")
    return f"sqlite:///{tmp_path}/empty.sqlite3"
"""


def check(release, folder, options):
    """Return the ids of the tests that fail, apart from known conflicts."""
    # Some known conflicts wait forever, hence the short timeout.
    return new_failures(release, folder, "--timeout=30", *options, *prepare(release, folder), source=folder)


def prepare(release, folder):
    """Fill ``folder`` with the release's adapted tests and the current emq. Return the test files to run."""
    unpack(release, folder)
    names = {*exported(folder / "emq/__init__.py"), *emq.__all__}
    names.update(*(listed for module, listed in NAMES.items() if module.startswith("emq.")))
    api = Api(frozenset(MODULES), frozenset(names), locate)
    (folder / "emq").rename(folder / RELEASED)
    (folder / "lua").rename(folder / RELEASED / "lua")
    shutil.rmtree(folder / "codemojex")
    for name in ("emq", "lua"):
        shutil.copytree(ROOT / name, folder / name)

    files, kept_count, removed_count = [], 0, 0
    for path in sorted([*folder.glob("tests/*.py"), *folder.glob("tests/emq/**/*.py")]):
        source, kept, removed = adapt(path.read_text("utf-8"), api)
        path.write_text(source, "utf-8")
        if path.is_relative_to(folder / "tests/emq"):
            kept_count, removed_count = kept_count + len(kept), removed_count + len(removed)
            if kept and not path.is_relative_to(folder / DJANGO_PROJECT):
                files.append(str(path.relative_to(folder)))
    with (folder / "tests/conftest.py").open("a", encoding="utf-8") as conftest:
        conftest.write(DATABASE_FIXTURE)
    print(
        f"{release}: {kept_count} test functions use only the public API; {removed_count} do not.",
        flush=True,
    )
    return files


def exported(path):
    """Return the ``__all__`` of a module, without importing it."""
    for statement in ast.parse(path.read_text("utf-8")).body:
        match statement:
            case ast.Assign([ast.Name("__all__")], names):
                return ast.literal_eval(names)
    return []


@cache
def locate(module, name):
    """Return ``module`` if it still has this name, or else the module of emq that it has moved to, if that is clear."""
    with suppress(ImportError, AttributeError):
        pkgutil.resolve_name(f"{module}.{name}")
        return module
    definition = re.compile(rf"^( *class |(async )?def )?{name}\b *[(:=]", re.MULTILINE)
    found = [path for path in ROOT.glob("emq/**/*.py") if definition.search(path.read_text("utf-8"))]
    found = [path for path in found if module.endswith(f".{path.stem}")] or found
    return ".".join(found[0].relative_to(ROOT).with_suffix("").parts) if len(found) == 1 else None
