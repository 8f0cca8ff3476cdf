"""The messages and terms in one language's Fluent files, each parsed when it is first needed.

Parsing a whole language takes about 0.1 s of CPU time, and a process uses few of the messages of most languages.
"""

from __future__ import annotations

import re
from collections import ChainMap
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple, cast

from fluent.syntax import FluentParser, ast

Entry = ast.Message | ast.Term

# An entry starts with its id in the first column. Its other lines are indented, or start with a brace or a bracket.
_ENTRY_ID = re.compile(r"^-?[a-zA-Z][\w-]*", re.MULTILINE | re.ASCII)


class CatalogError(ValueError):
    """A Fluent file is invalid, or one of its messages cannot be formatted."""


class _Span(NamedTuple):
    """The part of a file that holds one entry, with any comments around it."""

    file: str
    id_offset: int
    start: int
    end: int


class Entries(Mapping[str, Entry]):
    """The syntax tree of each message and term by id. A term's id starts with a hyphen.

    Reading a value raises `CatalogError` if that entry has a syntax error.
    """

    def __init__(self, sources: Mapping[str, str]) -> None:
        """Find the ids in ``sources``, which maps file names to their text.

        Raises:
            CatalogError: an id is defined twice.
        """
        self._sources = {file: text.removeprefix("\N{BYTE ORDER MARK}") for file, text in sources.items()}
        self._spans: dict[str, _Span] = {}
        self._trees: dict[str, Entry] = {}
        for file, source in self._sources.items():
            self._index(file, source)

    def __getitem__(self, id: str) -> Entry:
        if id not in self._trees:
            span = self._spans[id]
            self._trees[id] = self._parse(span.file, span.start, span.end)[0]
        return self._trees[id]

    def __contains__(self, id: object) -> bool:
        return id in self._spans

    def __iter__(self) -> Iterator[str]:
        return iter(self._spans)

    def __len__(self) -> int:
        return len(self._spans)

    def __or__(self, other: Entries) -> Mapping[str, Entry]:
        """Return the entries of both, without parsing them. Those of ``other`` take precedence."""
        return ChainMap(cast(Any, other), cast(Any, self))

    def location(self, id: str) -> str:
        """Return the file and line at which an entry is defined."""
        return self._location(self._spans[id].file, self._spans[id].id_offset)

    def _index(self, file: str, source: str) -> None:
        matches = list(_ENTRY_ID.finditer(source))
        if not matches:
            self._parse(file, 0, len(source))  # raises unless the file has only comments
            return
        boundaries = [0, *(match.start() for match in matches[1:]), len(source)]
        for match, start, end in zip(matches, boundaries, boundaries[1:], strict=False):
            id = match[0]
            if id in self._spans:
                location = self._location(file, match.start())
                raise CatalogError(f"{location}: {id} is already defined at {self.location(id)}")
            self._spans[id] = _Span(file, match.start(), start, end)

    def _parse(self, file: str, start: int, end: int) -> list[Entry]:
        text = self._sources[file][start:end]
        body = FluentParser(with_spans=False).parse(text).body
        for node in body:
            if isinstance(node, ast.Junk):
                location = self._location(file, start + text.rfind(node.content or ""))
                raise CatalogError(f"{location}: invalid Fluent syntax: {node.annotations[0].message}")
        return [node for node in body if isinstance(node, Entry)]

    def _location(self, file: str, offset: int) -> str:
        line = self._sources[file].count("\n", 0, offset) + 1
        return f"{file}:{line}"
