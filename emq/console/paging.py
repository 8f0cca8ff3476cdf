"""Pagination for long lists, using an offset in the query string."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import TypeVar
from urllib.parse import urlencode

from .markup import Html, tag

ROWS_PER_PAGE = 100

_MAX_OFFSET_DIGITS = 12

T = TypeVar("T")


@dataclass(frozen=True, slots=True)
class Pager:
    """The pagination state of one list on a page.

    Attributes:
        query: the request's query string.
        parameter: the query parameter that holds this list's offset.
    """

    query: Mapping[str, str]
    parameter: str = "offset"

    @property
    def offset(self) -> int:
        """The number of rows to skip; 0 if the parameter is missing or malformed."""
        value = self.query.get(self.parameter, "")
        return int(value) if value.isdecimal() and len(value) <= _MAX_OFFSET_DIGITS else 0

    @property
    def end(self) -> int:
        """The offset of the next page."""
        return self.offset + ROWS_PER_PAGE

    def rows(self, items: Sequence[T]) -> Sequence[T]:
        """Return the items on this page."""
        return items[self.offset : self.end]

    def links(self, count: int, *, exact: bool = True, from_end: bool = False) -> Html | None:
        """Render the row range and the links to adjacent pages. Return None if the list fits on one page.

        Args:
            count: the length of the list, or a lower bound if not ``exact``.
            from_end: paginate from the end, as for a log: the first page shows the newest lines.
        """
        if not self.offset and count <= ROWS_PER_PAGE:
            return None
        first, last, back_label, forward_label = self.offset + 1, min(self.end, count), "Previous", "Next"
        if from_end:
            first, last = count - last + 1, count - self.offset
            back_label, forward_label = "Newer lines", "Older lines"
        position = f"{first:,} to {last:,}" + (f" of {count:,}" if exact else "")
        return tag(
            "nav",
            self._link(back_label, max(0, min(self.offset, count) - ROWS_PER_PAGE)) if self.offset else None,
            tag("span", position if self.offset < count else "This page is past the end of the list."),
            self._link(forward_label, self.end) if self.end < count else None,
            class_="pager",
            aria_label="Pagination",
        )

    def _link(self, label: str, offset: int) -> Html:
        query = {name: value for name, value in self.query.items() if name not in ("said", "wait")}
        return tag("a", label, href="?" + urlencode({**query, self.parameter: offset}), class_="button")
