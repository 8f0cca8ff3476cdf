"""Read and update a settings file.

The syntax is python-dotenv's. This module uses its parser directly, because `dotenv_values` has no line numbers and
skips lines that it cannot parse. Messages never quote the file, since any line may contain a secret.
"""

from __future__ import annotations

import contextlib
import io
import os
import pwd
import re
import stat
import tempfile
import unicodedata
from collections import ChainMap
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path

import webencodings
from dotenv.parser import Binding, parse_stream
from dotenv.variables import Variable, parse_variables

from codemojex import durability
from codemojex.config.comments import is_comment
from codemojex.config.emojis import without_emoji_joiners

MAX_BYTES = 2**20
_SIZE_LIMIT_TEXT = f"{MAX_BYTES // 2**20} MiB"

_NEWLINE = re.compile(r"\r\n?|\n")
_UNQUOTED_NUMBER_SIGN = re.compile(r"[^=]+=#")
_UNQUOTED_VALUE = re.compile(r"""[^=]+=(?!\s*['"])(.*?)(?:\s#|$)""", re.MULTILINE)
_SAVE_AS_UTF8 = "save the file as UTF-8"

WRONG_ENCODING = (
    "must be in UTF-8, or in UTF-16 with a byte order mark, but it has NUL characters, as UTF-32 and unmarked "
    "UTF-16 do; save it as UTF-8"
)


class EnvFileError(Exception):
    """A settings file cannot be read or written."""


@dataclass(frozen=True, slots=True)
class Entry:
    """One assignment.

    Attributes:
        value: the value, with ``${NAME}`` references expanded.
        bad_reference_line: the line of a ``${NAME}`` that could not be resolved, in this value or in one that it uses.
        is_comment: whether the value is empty because a comment directly follows the equals sign.
    """

    name: str
    line: int
    value: str = ""
    bad_reference_line: int | None = None
    is_comment: bool = False


class EnvFile:
    """The parsed contents of a settings file. ``entries`` has the last assignment of each upper-cased name.

    Args:
        only: skip each invalid statement that mentions none of these names, so that an alert about it can be sent.

    Raises:
        EnvFileError: a line is invalid. Every line is checked, because an invalid one may have been meant to set
            any name, and a stray quote swallows the lines after it.
    """

    def __init__(self, path: Path, text: str, only: Iterable[str] | None = None) -> None:
        self.path = path.absolute()
        self._is_needed = re.compile("|".join(only or ()), re.IGNORECASE).search
        self._newline = "\r\n" if "\r\n" in text else "\n"
        self._bindings = list(parse_stream(io.StringIO(_NEWLINE.sub("\n", text))))
        self.entries: dict[str, Entry] = {}
        for entry in {entry.name: entry for entry in self._assignments()}.values():
            # If a name is assigned in both lower and upper case, an empty `name=` does not override `NAME=value`.
            if entry.value or entry.name.upper() not in self.entries:
                self.entries[entry.name.upper()] = entry

    @classmethod
    def read(cls, path: Path) -> EnvFile:
        """Read a file in UTF-8, or in UTF-16 with a byte order mark.

        Raises:
            EnvFileError: the file is missing, unreadable or too large, or has an invalid line.
        """
        return cls(path, read_text(path))

    def locate(self, name: str) -> str:
        """Return the file and line that set ``name``, for a message."""
        return f"{self.path}, line {self.entries[name].line}"

    def describe_bad_reference(self, name: str) -> str | None:
        """Return an error message if the value of ``name`` depends on a ``${NAME}`` that could not be resolved."""
        if (line := self.entries[name].bad_reference_line) is None:
            return None
        return (
            f"{self.path}, line {line}: {name}: each ${{NAME}} that it uses must be a variable that the environment or "
            "an earlier line sets, and must not be nested. Set the variable, write the value itself, or write "
            "${NAME:-} if it may be unset."
        )

    def require_separate_lines(self, names: Iterable[str]) -> None:
        """Check that no unquoted value hides an assignment to one of ``names``, as in ``A=1 NAME=2``.

        Raises:
            EnvFileError: a line has a second assignment, which python-dotenv reads as part of the first value.
        """
        assignment = re.compile(rf"\s(?:{'|'.join(names)})\s*=", re.IGNORECASE)
        for binding in self._bindings:
            line, statement = _locate_statement(binding)
            value = binding.value and self._is_needed(statement) and _UNQUOTED_VALUE.match(statement)
            if value and assignment.search(value[1]):
                raise EnvFileError(
                    f"{self.path}, line {line}: each setting must be on its own line; split the line, or put the "
                    "value in quotes if it is all one value."
                )

    def update(self, values: Mapping[str, str]) -> None:
        """Write ``values`` and keep all other lines. The file is replaced atomically, in UTF-8.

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
        assigned_names: set[str] = set()
        bad_reference_lines: dict[str, int | None] = {}
        size = 0
        for binding in self._bindings:
            line, statement = _locate_statement(binding)
            if problem := _problem(binding, assigned_names):
                if not self._is_needed(statement):
                    continue
                raise EnvFileError(f"{self.path}, line {line}: {problem}.")
            # A name without an equals sign, as in a shell's `export NAME`, must not erase an earlier assignment.
            if binding.key is None or binding.value is None:
                continue
            value, bad_line = "", None
            for atom in parse_variables(binding.value):
                if isinstance(atom, Variable) and not bad_line:
                    bad_line = bad_reference_lines.get(atom.name) if _can_resolve(atom, variables) else line
                part = atom.resolve(variables)
                if (size := size + len(part)) > MAX_BYTES:
                    raise EnvFileError(
                        f"{self.path}, line {line}: the values expand to more than {_SIZE_LIMIT_TEXT}."
                    )
                value += part
            variables[binding.key], bad_reference_lines[binding.key] = value, bad_line
            assigned_names.add(binding.key.upper())
            if _UNQUOTED_NUMBER_SIGN.match(statement) and is_comment(binding.key.upper(), value):
                yield Entry(binding.key, line, is_comment=True)
            else:
                yield Entry(binding.key, line, value, bad_reference_line=bad_line)


def read_text(path: Path) -> str:
    """Return the text of a settings file, or raise ``EnvFileError``."""
    path = path.absolute()
    try:
        with path.open("rb") as file:
            data = file.read(MAX_BYTES + 1)
    except OSError as error:
        raise EnvFileError(f"Cannot read the settings file {path}: {error.strerror}.") from None
    if len(data) > MAX_BYTES:
        raise EnvFileError(f"The settings file {path} must be at most {_SIZE_LIMIT_TEXT}.")
    return _decode(path, data)


def _locate_statement(binding: Binding) -> tuple[int, str]:
    """Return a statement's first line number and its text, without the blank lines that the parser includes."""
    text = binding.original.string
    statement = text.lstrip()
    return binding.original.line + text.count("\n") - statement.count("\n"), statement


def _can_resolve(reference: Variable, variables: Mapping[str, str]) -> bool:
    """Return False where python-dotenv would silently drop an unset variable, or misread a nested reference."""
    return reference.name in variables if reference.default is None else "${" not in reference.default


def _problem(binding: Binding, assigned_names: set[str]) -> str | None:
    """Return why a statement is invalid, with the remedy, or None if it is valid."""
    if "\0" in binding.original.string:
        return f"the file {WRONG_ENCODING}"
    if binding.error:
        return f"the line must be NAME=value, with matching quotes, or a # comment; correct it, and {_SAVE_AS_UTF8}"
    if binding.key and not (binding.key.isascii() and binding.key.isidentifier()):
        return (
            "the line must be NAME=value, with only A-Z, a-z, 0-9 and _ in the name. If it looks right, it has "
            f"invisible characters or another encoding; retype it, and {_SAVE_AS_UTF8}"
        )
    if binding.key and binding.value is None and binding.key.upper() not in assigned_names:
        return "the line must be NAME=value, but it has no equals sign; add one, or delete the line"
    value = without_emoji_joiners(binding.value or "").strip()
    if "\n" in value:
        return "the value must be on one line; close its quote, and use single quotes around backslashes"
    categories = set(map(unicodedata.category, value.replace("\t", "")))
    if "Cs" in categories:  # the surrogates that `_decode` puts in the place of undecodable bytes
        return f"the value has characters in an unknown encoding; {_SAVE_AS_UTF8}"
    if categories & {"Cc", "Cf", "Zl", "Zp"}:
        return "the value has invisible characters; retype it, and use single quotes around backslashes"
    return None


def _decode(path: Path, data: bytes) -> str:
    """Decode a file. Bytes of a legacy code page become surrogates, so that `update` preserves them in comments."""
    try:
        text: str = webencodings.decode(data, "utf-8", "surrogateescape")[0]
    except UnicodeDecodeError as error:  # only invalid UTF-16 has bytes that cannot be escaped
        line = len(_NEWLINE.split(error.object[: error.start].decode(error.encoding, "replace")))
        raise EnvFileError(f"{path}, line {line}: the line is not valid UTF-16; {_SAVE_AS_UTF8}.") from None
    return text


def _quote(value: str) -> str:
    if re.fullmatch(r"[\w@%+=:,./~?&-]*", value, re.ASCII):
        return value
    # python-dotenv expands ${NAME} even in single quotes, so write that dollar sign as ${:-$}, which expands to "$".
    escaped_value = value.replace("\\", "\\\\").replace("'", "\\'").replace("${", "${:-$}{")
    return f"'{escaped_value}'"


def private_mode(status: os.stat_result) -> int:
    """Return a file's mode without the access of other users.

    The group keeps its access if someone has chosen that, because a service's account may depend on it. A file that
    everyone can read, and that has its owner's own group, only reflects the umask. That group loses its access too:
    on macOS, it holds every user of the machine.
    """
    mode = stat.S_IMODE(status.st_mode) & ~stat.S_IRWXO
    with contextlib.suppress(KeyError):  # in a container, the owner may have no account
        if status.st_mode & stat.S_IROTH and status.st_gid == pwd.getpwuid(status.st_uid).pw_gid:
            return mode & ~stat.S_IRWXG
    return mode


def replace_settings_file(path: Path, data: bytes) -> None:
    """Replace a file atomically, with access only for its owner and, as far as `private_mode` allows, for its group.

    If root does so, the file keeps its owner, which may be a service.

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
                durability.sync(file.fileno())
            with contextlib.suppress(FileNotFoundError, PermissionError):
                status = path.stat()
                os.chown(temp_path, status.st_uid, status.st_gid)
                temp_path.chmod(0o600 | private_mode(status) & stat.S_IRWXG)
            temp_path.replace(path)
    except OSError as error:
        raise EnvFileError(f"Cannot write the settings file {path}: {error.strerror}.") from None
