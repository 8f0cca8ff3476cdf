"""Extract the shell commands from the pages of the operator's manual."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path

from markdown_it import MarkdownIt

from codemojex.cli.main import _cached_command, app

ROOT = Path(__file__).parents[2]
PAGES = [
    ROOT / "README.md",
    *sorted((ROOT / "docs/operating").rglob("*.md")),
    ROOT / "docs/reference/operations.md",
    ROOT / "docs/reference/releases.md",
]
PROGRAM = _cached_command(app)

_SHELL_LANGUAGES = ("sh", "bash", "shell", "console")
_ASSIGNMENT = re.compile(r"[A-Z_]+=.*", re.DOTALL)
_LOOP = re.compile(r"\bfor (\w+) in ([^;\n]+)[;\n]\s*do\b(.*?)\bdone\b", re.DOTALL)
_HERE_DOCUMENT = re.compile(r"<<-?\s*['\"]?(\w+)['\"]?([^\n]*)\n.*?^\s*\1$", re.DOTALL | re.MULTILINE)
_CRON_SCHEDULE = re.compile(r"[\d*/,-]+|@\w+")


@dataclass(frozen=True)
class Command:
    """One simple command.

    Attributes:
        location: the page, and the first line of the command's block or paragraph.
        in_script: whether it is in a shell block, as opposed to the text or another kind of block.
        comment: the last comment above it that has a line of its own.
    """

    location: str
    heading: str
    in_script: bool
    words: tuple[str, ...]
    variables: dict[str, str] = field(default_factory=dict)
    input_file: str | None = None
    comment: str = ""

    def __str__(self) -> str:
        return f"{self.location}: `{' '.join(self.words)}`"

    @property
    def arguments(self) -> tuple[str, ...] | None:
        """The arguments that `codemojex` receives, also through sudo, cron or a container; None for other programs."""
        words = self.words
        if _is_codemojex(words[0]):
            return words[1:]
        if not self.in_script and words[0] in PROGRAM.commands and any(w.startswith("--") for w in words):
            return words  # a short form in the text, such as `doctor --json`
        if words[:3] == ("docker", "compose", "run") and "--entrypoint" not in words:
            service = next(word for word in words[3:] if not word.startswith("-"))
            return words[words.index(service) + 1 :]
        is_wrapper = words[0] in ("sudo", "env", "ssh", "docker", "kubectl") or _CRON_SCHEDULE.fullmatch(
            words[0]
        )
        if is_wrapper and not {"systemctl", "journalctl"} & set(words):
            for index in range(1, len(words) - 1):
                before, word, after = words[index - 1 : index + 2]
                is_name = before in ("-u", "-o", "-g", "-n", "-t", "--name") or _is_codemojex(after)
                if _is_codemojex(word) and not is_name and re.fullmatch(r"[a-z]+|--env-file.*", after):
                    return words[index + 1 :]
        return None


@cache
def commands_of(page: Path) -> list[Command]:
    """Return a page's commands in order. From the text, only those that run `codemojex` are included."""
    name = page.relative_to(ROOT).as_posix()
    return list(commands_in(page.read_text("utf-8"), name))


def commands_in(markdown: str, name: str) -> Iterator[Command]:
    """Yield the commands of a Markdown text."""
    heading, line, previous_type = "", 0, ""
    for token in MarkdownIt().parse(markdown):
        line = token.map[0] + 1 if token.map else line
        if previous_type == "heading_open":
            heading = token.content
        previous_type = token.type
        if token.type == "fence" and token.info.strip() in _SHELL_LANGUAGES:
            yield from _split(token.content, f"{name}:{line}", heading, in_script=True)
            continue
        spans = [child.content for child in token.children or () if child.type == "code_inline"]
        for span in token.content.splitlines() if token.type in ("fence", "code_block") else spans:
            if re.search(r"codemojex |^[a-z]+ .*--", span):
                # Brackets mark the optional parts of a synopsis.
                found = _split(re.sub(r"[\[\]]", "", span), f"{name}:{line}", heading, in_script=False)
                yield from (command for command in found if command.arguments)


def _is_codemojex(word: str) -> bool:
    return re.fullmatch(r"(.*/bin/)?codemojex", word) is not None


def _split(script: str, location: str, heading: str, *, in_script: bool) -> Iterator[Command]:
    script = _HERE_DOCUMENT.sub(r"\2", script.replace("\\\n", " "))
    script = re.sub(r"\$\([^)]*\)", "SUBSTITUTION", _LOOP.sub(_unroll, script))
    comment = ""
    for line in map(str.strip, script.splitlines()):
        comment = line.lstrip("# ") if line.startswith("#") else comment
        for words in _simple_commands(line.removeprefix("$ "), location, in_script):
            variables, input_file = {}, None
            while words and _ASSIGNMENT.fullmatch(words[0]):
                name, _, variables[name] = words.pop(0).partition("=")
            while redirection := next((word for word in words if re.fullmatch(r"&?[<>]+&?", word)), None):
                index = words.index(redirection)
                input_file = "".join(words[index + 1 : index + 2]) if redirection == "<" else input_file
                del words[index : index + 2]
            if words:
                yield Command(location, heading, in_script, tuple(words), variables, input_file, comment)


def _unroll(loop: re.Match[str]) -> str:
    return "\n".join(re.sub(rf"\$\{{?{loop[1]}\b\}}?", value, loop[3]) for value in loop[2].split())


def _simple_commands(line: str, location: str, in_script: bool) -> list[list[str]]:
    lexer = shlex.shlex(re.sub(r" [12]>", " >", line), posix=True, punctuation_chars=True)
    lexer.whitespace_split = True
    commands: list[list[str]] = [[]]
    try:
        for word in lexer:
            if word in ("&&", "||", "|", ";", "&"):
                commands.append([])
            else:
                commands[-1].append(word)
    except ValueError as error:
        if in_script or line.startswith("codemojex "):
            raise AssertionError(f"{location}: cannot read `{line}` as a shell command: {error}") from None
        return []
    return commands
