"""Read and update a settings file.

The syntax is python-dotenv's. This module uses its parser directly, because `dotenv_values` has no line numbers and
skips lines that it cannot parse. Messages never quote the file, since any line may contain a secret.
"""

from __future__ import annotations

import contextlib
import io
import os
import re
import tempfile
from collections import ChainMap
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path

from dotenv.parser import Binding, parse_stream
from dotenv.variables import parse_variables

from codemojex.config.comments import is_comment
from codemojex.config.text_files import detect_encoding

MAX_BYTES = 2**20
_SIZE_LIMIT_TEXT = f"{MAX_BYTES // 2**20} MiB"

_NEWLINE = re.compile(r"\r\n?|\n")
# Byte order marks and zero-width spaces at the start of a line, and the end-of-file mark of Windows' `copy`.
_INVISIBLE_CHARACTERS = re.compile(r"^[\ufeff\u200b]+|\x1a\Z", re.MULTILINE)
_UNDECODED_BYTES = re.compile(r"[\udc80-\udcff]")
_UNQUOTED_NUMBER_SIGN = re.compile(r"[^=]+=#")
# An assignment in any common syntax: dotenv, cmd, PowerShell, Dockerfile, YAML, JSON or a pasted table.
_ASSIGNMENT_PATTERN = re.compile(
    r"""[\s{"'-]*(?i:(?:export|setx?|env|declare\ -x)\s+"?|\$env:)?(?P<name>\w+)["']?(?:\s*[=:]|\s+[^\s\#])""",
    re.VERBOSE,
)


class EnvFileError(Exception):
    """A settings file cannot be read or written."""


@dataclass(frozen=True, slots=True)
class Entry:
    """One assignment.

    Attributes:
        value: the value, with ``${NAME}`` references expanded.
        problem: why the line is invalid; None if it is valid.
        blank_reference: whether the value consists only of ``${NAME}`` references that expanded to nothing.
        is_comment: whether the value is empty because a comment directly follows the equals sign.
    """

    name: str
    line: int
    value: str = ""
    problem: str | None = None
    blank_reference: bool = False
    is_comment: bool = False


class EnvFile:
    """The parsed contents of a settings file. ``entries`` has the last assignment of each upper-cased name."""

    def __init__(self, path: Path, text: str) -> None:
        self.path = path.absolute()
        self._newline = "\r\n" if "\r\n" in text else "\n"
        self._bindings = list(
            parse_stream(io.StringIO(_INVISIBLE_CHARACTERS.sub("", _NEWLINE.sub("\n", text))))
        )
        self.entries: dict[str, Entry] = {}
        for entry in {entry.name: entry for entry in self._assignments()}.values():
            # If a name is assigned in both lower and upper case, an empty `name=` does not override `NAME=value`.
            if entry.value or entry.problem or entry.name.upper() not in self.entries:
                self.entries[entry.name.upper()] = entry

    @classmethod
    def read(cls, path: Path) -> EnvFile:
        """Read a file in UTF-8, UTF-16 or UTF-32.

        Raises:
            EnvFileError: the file is missing, unreadable, too large or not text.
        """
        path = path.absolute()
        try:
            with path.open("rb") as file:
                data = file.read(MAX_BYTES + 1)
        except OSError as error:
            raise EnvFileError(f"Cannot read the settings file {path}: {error.strerror}.") from None
        if len(data) > MAX_BYTES:
            raise EnvFileError(f"The settings file {path} must be at most {_SIZE_LIMIT_TEXT}.")
        return cls(path, _decode(path, data))

    def locate(self, name: str) -> str:
        """Return the file and line that set ``name``, for a message."""
        return f"{self.path}, line {self.entries[name].line}"

    def check(self, names: Collection[str]) -> None:
        """Raise `EnvFileError` if the line that sets any of ``names`` is ambiguous."""
        for name, entry in self.entries.items():
            if entry.problem and name in names:
                raise EnvFileError(f"{self.locate(name)}: {name} {entry.problem}.")

    def is_other_format(self, names: Collection[str]) -> bool:
        """Return whether the file sets none of ``names`` and has lines that are not assignments."""
        return self.entries.keys().isdisjoint(names) and any(
            binding.error or (binding.key and binding.value is None) for binding in self._bindings
        )

    def update(self, values: Mapping[str, str]) -> None:
        """Write ``values`` and keep all other lines. The file is replaced atomically, as UTF-8 with mode 0600.

        Raises:
            EnvFileError: the file cannot be written.
        """
        replace_settings_file(self.path, self.with_values(values))

    def with_values(self, values: Mapping[str, str]) -> bytes:
        """Return the contents that `update` would write."""
        text, missing_values = "", dict(values)
        for binding in self._bindings:
            name, original_text = (binding.key or "").upper(), binding.original.string
            if name in values:
                prefix = original_text[: original_text.index(binding.key or "")].removesuffix("'")
                text += f"{prefix}{name}={_quote(values[name])}\n"
                missing_values.pop(name, None)
            else:
                text += original_text
        if text and not text.endswith("\n"):
            text += "\n"
        text += "".join(f"{name}={_quote(value)}\n" for name, value in missing_values.items())
        return text.replace("\n", self._newline).encode("utf-8", "surrogateescape")

    def _assignments(self) -> Iterator[Entry]:
        variables = ChainMap[str, str]({}, os.environ)
        size = 0
        for binding in self._bindings:
            first_line_number, lines = _statement_lines(binding)
            value = ""
            for atom in parse_variables(binding.value or ""):
                part = atom.resolve(variables)
                if (size := size + len(part)) > MAX_BYTES:
                    raise EnvFileError(
                        f"{self.path}, line {first_line_number}: the values expand to more than {_SIZE_LIMIT_TEXT}."
                    )
                value += part
            if binding.key:
                variables[binding.key] = value
            if (
                binding.key
                and _UNQUOTED_NUMBER_SIGN.match(lines[0])
                and is_comment(binding.key.upper(), value)
            ):
                yield Entry(binding.key, first_line_number, is_comment=True)
            elif binding.key and binding.key.isidentifier():
                raw = binding.value or ""
                yield Entry(
                    binding.key,
                    first_line_number,
                    value,
                    _value_problem(raw),
                    blank_reference=bool(raw and not value),
                )
            elif match := _ASSIGNMENT_PATTERN.match(lines[0]):
                yield Entry(
                    match["name"],
                    first_line_number,
                    problem="must be written as NAME=value, with matching quotes",
                )
            for number, line in enumerate(lines[1:], first_line_number + 1):
                if match := _ASSIGNMENT_PATTERN.match(line):
                    yield Entry(
                        match["name"], number, problem=f"is inside a quote opened on line {first_line_number}"
                    )


def _statement_lines(binding: Binding) -> tuple[int, list[str]]:
    """Return a statement's first line number and its lines, without the blank lines that the parser includes."""
    text = binding.original.string
    statement = text.lstrip()
    return binding.original.line + text.count("\n") - statement.count("\n"), statement.split("\n")


def _value_problem(value: str) -> str | None:
    if _UNDECODED_BYTES.search(value):
        return "has characters in an unknown encoding; save the file as UTF-8"
    if "\n" in value.strip():
        return "contains a line break; close the quote, and use single quotes around backslashes"
    if "${{" in value:
        return "contains a hosting provider's ${{...}} placeholder; replace it with the value"
    return None


def _decode(path: Path, data: bytes) -> str:
    """Decode a file. Bytes of a legacy code page are kept as surrogates: they are harmless in comments."""
    encoding = detect_encoding(data)
    if encoding == "utf-8":
        text = data.decode(encoding, "surrogateescape")
        error_offset = text.find("\0")  # a null byte means that PowerShell's >> appended UTF-16 text
    else:
        text = data.decode(encoding, "replace")
        utf8_match = re.search(rb"[A-Z_]{6}=", data)  # detect UTF-8 text that another shell appended
        error_offset = (
            len(data[: utf8_match.start()].decode(encoding, "replace")) if utf8_match else text.find("\ufffd")
        )
    if error_offset >= 0:
        line = len(_NEWLINE.findall(text, 0, error_offset)) + 1
        raise EnvFileError(
            f"{path}, line {line}: binary data or mixed encodings; settings must be UTF-8 text."
        )
    return text


def _quote(value: str) -> str:
    if re.fullmatch(r"[\w@%+=:,./~?&-]*", value, re.ASCII):
        return value
    # python-dotenv expands ${NAME} even in single quotes, so write that dollar sign as ${:-$}, which expands to "$".
    escaped_value = value.replace("\\", "\\\\").replace("'", "\\'").replace("${", "${:-$}{")
    return f"'{escaped_value}'"


def replace_settings_file(path: Path, data: bytes) -> None:
    """Replace a file atomically, with mode 0600. If root does so, the file keeps its owner, which may be a service.

    Raises:
        EnvFileError: the file cannot be written.
    """
    path = path.resolve()
    if path.exists() and not path.is_file():
        raise EnvFileError(f"Cannot write the settings file {path}: it is not a regular file.")
    try:
        with tempfile.TemporaryDirectory(dir=path.parent, prefix=path.name) as folder:
            temp_path = Path(folder, path.name)
            temp_path.touch(mode=0o600)
            with temp_path.open("wb") as file:
                file.write(data)
                file.flush()
                os.fsync(file.fileno())
            with contextlib.suppress(FileNotFoundError, PermissionError):
                os.chown(temp_path, path.stat().st_uid, path.stat().st_gid)
            temp_path.replace(path)
    except OSError as error:
        raise EnvFileError(f"Cannot write the settings file {path}: {error.strerror}.") from None
