"""emq's documentation lists exactly the names, options, defaults, subcommands and extras that exist."""

from __future__ import annotations

import inspect
import re
import shlex
import tomllib
from dataclasses import fields
from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest
import yaml
from typer.main import get_command

import emq
import emq.cli.main
from emq.connection.urls import parse_url
from emq.errors import MalformedUrl

ROOT = Path(__file__).parents[2]
DOCS = ROOT / "docs/emq"
CODE = re.compile(r"`([^`]+)`")
NAME = re.compile(r"\bemq\.(\w+)")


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


def evaluate(expression: str) -> Any:
    """Return the value of a documented default."""
    return eval(expression, {"timedelta": timedelta, "exponential": emq.exponential})  # noqa: S307


def blocks(page: Path, language: str) -> list[str]:
    """Return a page's code blocks in one language."""
    return re.findall(rf"```{language}\n(.*?)```", page.read_text("utf-8"), re.DOTALL)


def read_guide() -> str:
    """Return the text of emq's pages. A mention in the changelog does not count as documentation."""
    return "".join(page.read_text("utf-8") for page in DOCS.glob("*.md") if page.name != "changelog.md")


def core_names() -> list[str]:
    """Return the core API, as the quickstart lists it."""
    return [name for _, names in rows("README.md", "To") for name in NAME.findall(names)]


def parse_work(words: list[str]) -> dict[str, Any]:
    """Return the arguments of an ``emq work`` command line, without running it."""
    command = get_command(emq.cli.main.app).commands["work"]  # type: ignore[attr-defined]
    return dict(command.make_context("work", words[words.index("work") + 1 :]).params)


def test_quickstart_docstring_and_exports_agree_on_the_core_api() -> None:
    in_docstring = re.findall(r"^- (.+): (.+)", emq.__doc__ or "", re.MULTILINE)
    core = core_names()

    assert in_docstring == [(use[1:].partition("]")[0], names) for use, names in rows("README.md", "To")]
    assert emq.__all__[: len(core)] == core


def test_examples_use_only_the_core_api() -> None:
    pages = {*DOCS.glob("*.md"), ROOT / "packaging/emq/README.md"} - {DOCS / "low-level.md"}
    programs = [block for page in pages for block in blocks(page, "python")]
    programs += [file.read_text("utf-8") for file in (ROOT / "examples").glob("*_app.py")]

    used = set(NAME.findall("".join(programs))) & set(emq.__all__)
    assert {"App", "SyncJob"} <= used <= set(core_names())


def test_worker_options_match_the_docs() -> None:
    options = emq.WorkerOptions()
    documented = {name: evaluate(text) for name, text in defaults("low-level.md", "`WorkerOptions`").items()}

    assert set(documented) == {field.name for field in fields(options)}
    assert repr(emq.WorkerOptions(**documented)) == repr(options)


def test_worker_flags_match_the_docs() -> None:
    command = get_command(emq.cli.main.app).commands["work"]  # type: ignore[attr-defined]
    accepted = {name for option in command.params for name in option.opts if name.startswith("--")}
    reference = (ROOT / "docs/reference/commands.md").read_text("utf-8")
    usage = reference.partition("### emq work\n\n")[2].partition("\n")[0]
    by_default, guide = parse_work(["work", "letters:app"]), read_guide()

    assert set(re.findall(r"--[\w-]+", usage)) == accepted
    assert f"up to {by_default['attempts']} attempts" in guide
    assert f"a {by_default['lease']:g}-second lease" in guide
    assert f"a grace period of {by_default['grace']:g} seconds" in guide


def test_url_options_match_the_docs() -> None:
    with pytest.raises(MalformedUrl) as refusal:
        parse_url("redis://host?what=1")
    known = str(refusal.value).partition("valid ones are ")[2].split(", ")
    plain = parse_url("redis://host")
    by_default = {**plain.options, "max_connections": plain.max_connections}

    documented = defaults("deployment.md", "Option")
    assert set(documented) == set(known)
    for name, value in by_default.items():
        assert float(documented[name]) == value, name


def test_connect_arguments_match_the_docs() -> None:
    accepted = inspect.signature(emq.connect).parameters
    documented = {name: evaluate(text) for name, text in defaults("low-level.md", "`emq.connect`").items()}
    documented["within_s"] /= timedelta(seconds=1)
    documented["remember_ms"] /= timedelta(milliseconds=1)

    assert documented == {name: one.default for name, one in accepted.items() if name != "url"}


@pytest.mark.slow
def test_deployment_commands_are_valid_and_get_time_to_shut_down() -> None:
    page = DOCS / "deployment.md"
    commands, (unit,) = [parse_work(shlex.split(block)) for block in blocks(page, "sh")], blocks(page, "ini")
    (manifest,) = [block for block in blocks(page, "yaml") if "containers:" in block]
    service, pod = dict(re.findall(r"^(\w+)=(.+)", unit, re.MULTILINE)), yaml.safe_load(manifest)
    (container,) = pod["containers"]
    in_pod = parse_work(container["command"])

    assert ["mail", "reports"] in [[*(command["queues"] or ())] for command in commands]
    (minutes,) = re.findall(r"attempts=1, timeout=timedelta\(minutes=(\d+)\)", page.read_text("utf-8"))
    for stop_timeout, words in (
        (int(service["TimeoutStopSec"]), shlex.split(service["ExecStart"])),
        (pod["terminationGracePeriodSeconds"], container["command"]),
    ):
        assert "--grace" not in words  # it would interrupt that task
        assert stop_timeout >= 60 * int(minutes) + parse_work(words)["grace"] + 10
    for probe in ("startupProbe", "livenessProbe"):
        request = container[probe]["httpGet"]
        assert (request["path"], f"0.0.0.0:{request['port']}") == ("/live", in_pod["liveness"])


def test_subcommands_match_the_docs() -> None:
    commands = set(get_command(emq.cli.main.app).commands)  # type: ignore[attr-defined]
    reference = (ROOT / "docs/reference/commands.md").read_text("utf-8")
    guide = read_guide()

    assert set(re.findall(r"^### emq (\w+)", reference, re.MULTILINE)) == commands
    assert {"work"} < set(re.findall(r"`emq (\w+)", guide)) <= commands


def test_extras_match_the_docs() -> None:
    project = tomllib.loads((ROOT / "packaging/emq/pyproject.toml").read_text("utf-8"))["project"]
    page = (DOCS / "deployment.md").read_text("utf-8")
    table = page.partition("| Argument | Installs |")[2].partition("\n\n")[0]
    assert set(re.findall(r"\[(\w+)\]", table)) == set(project["optional-dependencies"])
