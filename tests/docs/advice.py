"""Extract the commands that the programs' messages, the alert rules and the generated reference advise."""

from __future__ import annotations

import ast
import re
import shlex
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache

from codemojex.cli.main import _cached_command
from emq.cli.main import app
from tests.docs.manual import PROGRAM, ROOT

PROGRAMS = {"codemojex": PROGRAM, "emq": _cached_command(app)}

_NAME = r"(?:codemojex|emq|\{program\(\)\}|\{program\})"
_SUBCOMMAND = "|".join(sorted({name for program in PROGRAMS.values() for name in program.commands}))
_QUOTED = re.compile(rf"`(?:sudo )?({_NAME} [^`]+)`")
# Without backticks, a command ends with its clause. "A codemojex backup" is no command, nor is a heading.
_BARE = re.compile(
    rf"(?<![\w./>-])(?<! a )(?<!# )({_NAME} (?:{_SUBCOMMAND}|--\w+)\b.*?)(?:[.,;] |\.?$|  )",
    re.MULTILINE,
)
_PLACEHOLDER = re.compile(r"\{\{.*?\}\}|\{.*?\}|%s|\b[A-Z][A-Z_]+\b")
_EXAMPLES = {"lane": "CUS:7", "state": "dead", "command": "doctor", "'-- '": ""}
_OPTIONAL_PART_OR_INPUT = re.compile(r" \[.*| < \S+$")


@dataclass(frozen=True)
class Advice:
    """A command, as it is written in ``file``."""

    file: str
    text: str

    def __str__(self) -> str:
        return f"{self.file}: `{self.text}`"

    @property
    def words(self) -> list[str]:
        """The command line, with an example for each placeholder."""
        text = _OPTIONAL_PART_OR_INPUT.sub("", re.sub(r"^\{program\W*\}", "emq", self.text))
        return shlex.split(_PLACEHOLDER.sub(_example, text))


def _example(placeholder: re.Match[str]) -> str:
    return next((value for name, value in _EXAMPLES.items() if name in placeholder[0].lower()), "1")


def advice_in(text: str, file: str) -> list[Advice]:
    """Return the commands in a message or a page."""
    commands = [*_QUOTED.findall(text), *_BARE.findall(re.sub(r"`[^`]*`", "``", text))]
    return [Advice(file, command) for command in commands]


def messages_in(node: ast.AST) -> Iterator[str]:
    """Yield the strings of a module, except its docstrings. An f-string keeps its expressions in braces."""
    match node:
        case ast.Expr(value=ast.Constant()):
            pass
        case ast.Constant(value=str(text)):
            yield text
        case ast.JoinedStr(values=parts):
            yield "".join(
                part.value if isinstance(part, ast.Constant) else f"{{{ast.unparse(part.value)}}}"
                for part in parts
            )
            for part in parts:
                if isinstance(part, ast.FormattedValue):
                    yield from messages_in(part.value)
        case _:
            for child in ast.iter_child_nodes(node):
                yield from messages_in(child)


@cache
def all_advice() -> list[Advice]:
    """Return every advised command."""
    found = []
    for pattern in ("codemojex/**/*.py", "emq/**/*.py", "deploy/prometheus/*.yaml", "docs/reference/*.md"):
        for path in sorted(ROOT.glob(pattern)):
            file, text = path.relative_to(ROOT).as_posix(), path.read_text("utf-8")
            if path.suffix == ".py":
                found += [
                    each for message in messages_in(ast.parse(text)) for each in advice_in(message, file)
                ]
            elif path.suffix == ".yaml" or "make docs" in text[:300]:
                found += advice_in(text, file)
    return found
