"""emq's documentation lists exactly the options, defaults, subcommands and extras that exist."""

from __future__ import annotations

import inspect
import re
import subprocess
import sys
import tomllib
from dataclasses import fields
from pathlib import Path

import pytest
from typer.main import get_command

import emq
import emq.cli.main
from emq.connection.urls import parse_url
from emq.errors import MalformedUrl

ROOT = Path(__file__).parents[2]
DOCS = ROOT / "docs/emq"
CODE = re.compile(r"`([^`]+)`")


def rows(page: str, first: str) -> list[list[str]]:
    """Return the cells of the table on a page whose first column has this heading."""
    _, _, table = (DOCS / page).read_text("utf-8").partition(f"\n| {first} |")
    lines = table.partition("\n\n")[0].splitlines()[2:]
    return [[cell.strip() for cell in line.split("|")[1:-1]] for line in lines]


def defaults(page: str, first: str, column: int = 1) -> dict[str, str]:
    """Return the documented default of each name in a table."""
    documented = {name: row[column].strip("`") for row in rows(page, first) for name in CODE.findall(row[0])}
    assert len(documented) > 2
    return documented


def test_worker_options_and_flags_match_the_docs() -> None:
    options = emq.WorkerOptions()
    flags = {
        flag for row in rows("working.md", "`WorkerOptions`") for flag in re.findall(r"--[\w-]+", row[1])
    }
    command = get_command(emq.cli.main.app).commands["work"]  # type: ignore[attr-defined]
    accepted = {name for option in command.params for name in option.opts if name.startswith("--")}

    assert defaults("working.md", "`WorkerOptions`", 2) == {
        field.name: repr(getattr(options, field.name)) for field in fields(options)
    }
    assert flags == accepted - {"--url", "--until-empty", "--metrics", "--json", "--processes", "--log-level"}


def test_url_options_match_the_docs() -> None:
    with pytest.raises(MalformedUrl) as refusal:
        parse_url("redis://host?what=1")
    known = str(refusal.value).partition("valid ones are ")[2].split(", ")
    plain = parse_url("redis://host")
    by_default = {**plain.options, "max_connections": plain.max_connections}

    documented = defaults("connections.md", "Option")
    assert set(documented) == set(known)
    for name, value in by_default.items():
        assert float(documented[name]) == value, name


def test_connect_arguments_match_the_docs() -> None:
    accepted = inspect.signature(emq.connect).parameters
    assert defaults("connections.md", "Argument") == {
        name: str(one.default) for name, one in accepted.items() if name != "url"
    }


def test_subcommands_match_the_docs() -> None:
    command = get_command(emq.cli.main.app)
    documented = [name for row in rows("operating.md", "`emq`") for name in CODE.findall(row[0])]
    assert sorted(documented) == sorted(command.commands)  # type: ignore[attr-defined]


@pytest.mark.parametrize("page", ["docs/emq/deployment.md", "packaging/emq/README.md"])
def test_extras_match_the_docs(page: str) -> None:
    project = tomllib.loads((ROOT / "packaging/emq/pyproject.toml").read_text("utf-8"))["project"]
    table = (ROOT / page).read_text("utf-8").partition("| Argument | Installs |")[2].partition("\n\n")[0]
    assert set(re.findall(r"\[(\w+)\]", table)) == set(project["optional-dependencies"])


@pytest.mark.usefixtures("starts_processes")
def test_api_reference_lists_every_public_name_and_needs_no_network(tmp_path: Path) -> None:
    subprocess.run(
        [sys.executable, "-W", "error", ROOT / ".ci/api_reference.py", tmp_path], check=True, timeout=200
    )

    pages = {page.relative_to(tmp_path): page.read_text("utf-8") for page in tmp_path.rglob("*.html")}
    missing = [name for name in emq.__all__ if f'id="{name}"' not in pages[Path("emq.html")]]
    assert missing == ["metrics", "sync"]  # modules, which have pages
    assert {Path("emq/queue/metrics.html"), Path("emq/sync.html")} <= set(pages)
    assert not re.search(r"<(script|link|img)[^>]* (src|href)=.https?:", "".join(pages.values()))
