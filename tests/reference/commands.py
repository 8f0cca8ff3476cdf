"""The command reference, from the Typer applications."""

from __future__ import annotations

import inspect
from collections.abc import Iterator
from enum import EnumType
from pathlib import Path
from typing import Any

import typer
from typer.main import get_command

from codemojex.cli.main import app as codemojex_app
from emq.cli.main import app as emq_app
from tests.reference.markdown import code, page

INTRO = """\
Add `-h` or `--help` to any command to see its help. Commands exit with 0 on success, 1 on an error and 2 on a usage
error.

- [`codemojex`](#codemojex) runs and administers the game. It reads the [settings](settings.md).
- [`emq`](#emq) manages any queue. Its `--url` defaults to `REDIS_URL`, then to `redis://127.0.0.1:6379`."""

# Described once for each program, and otherwise shown only in usage lines.
SHARED = ("--json", "--url", "--yes", "queue")
BUILT_IN = ("--help", "--install-completion", "--show-completion")


def render() -> str:
    return page("Commands", "the commands' help", INTRO, *_program(codemojex_app), *_program(emq_app))


def _program(app: typer.Typer) -> Iterator[str]:
    root = get_command(app)
    commands = list(_leaves(root, [root.name]))
    shared: dict[str, str] = {}
    for _, command in commands:
        for parameter in _parameters(command):
            if parameter.opts[0] in SHARED:
                shared.setdefault(parameter.opts[0], _describe(parameter))
    yield f"## {root.name}"
    yield "\n".join([*map(_describe, _parameters(root)), *shared.values()])
    for path, command in commands:
        parameters = _parameters(command)
        yield f"### {' '.join(path)}"
        yield code(" ".join([*path, *map(_usage, parameters)]))
        yield " ".join(inspect.cleandoc(command.help).split())
        own = [_describe(each) for each in parameters if each.help]
        if own := [line for line in own if line not in shared.values()]:
            yield "\n".join(own)


def _leaves(command: Any, path: list[str]) -> Iterator[tuple[list[str], Any]]:
    """Yield every runnable command with its path, in the order of `--help`."""
    if not hasattr(command, "commands"):
        yield path, command
        return
    for name in command.list_commands(typer.Context(command)):
        if not command.commands[name].hidden:
            yield from _leaves(command.commands[name], [*path, name])


def _parameters(command: Any) -> list[Any]:
    return [each for each in command.params if not each.hidden and each.opts[0] not in BUILT_IN]


def _placeholder(parameter: Any) -> str:
    kind = parameter.type_descriptor.annotation
    if isinstance(kind, EnumType):
        return "|".join(choice.value for choice in kind)
    if parameter.param_type_name == "argument":
        name = parameter.metavar or parameter.name.upper()
        return name.removesuffix("...") + "..." if parameter.nargs == -1 else name
    if parameter.metavar:
        return parameter.metavar
    return "N" if kind in (int, float) else parameter.opts[0].lstrip("-").upper()


def _spelling(parameter: Any, names: list[str]) -> str:
    if parameter.param_type_name == "argument":
        return _placeholder(parameter)
    flags = "/".join([*names, *parameter.secondary_opts])
    return flags if parameter.is_flag else f"{flags} {_placeholder(parameter)}"


def _usage(parameter: Any) -> str:
    spelling = _spelling(parameter, parameter.opts[:1])
    return spelling if parameter.required or spelling.startswith("[") else f"[{spelling}]"


def _describe(parameter: Any) -> str:
    line = f"- {code(_spelling(parameter, parameter.opts))}: {parameter.help}"
    default = parameter.show_default if isinstance(parameter.show_default, str) else parameter.default
    if (
        parameter.show_default
        and isinstance(default, str | int | float | Path)
        and default
        and default is not True
    ):
        line += f" Default: `{default}`."
    return line
