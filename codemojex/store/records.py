"""Query results as named tuples, for code that reads many columns of many rows.

SQLAlchemy's ``Row`` finds a column only after the normal attribute lookup has raised an exception. Reading a field of
a named tuple is more than ten times as fast.
"""

from __future__ import annotations

from collections import namedtuple
from collections.abc import Callable, Iterable, Mapping
from functools import lru_cache, partial
from typing import Any

from sqlalchemy import Connection, Executable


def fetch(tx: Connection, query: Executable, parameters: Mapping[str, Any] | None = None) -> list[Any]:
    """Run a query and return its rows as named tuples."""
    result = tx.execute(query, parameters)
    return list(map(_record_maker(tuple(result.keys())), result.all()))


@lru_cache(maxsize=256)
def _record_maker(columns: tuple[str, ...]) -> Callable[[Iterable[Any]], Any]:
    return partial(tuple.__new__, namedtuple("Record", columns))
