"""Record the statements that a store executes."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from sqlalchemy import event

from codemojex.store.engine import Store


@contextmanager
def sent_by(store: Store) -> Iterator[list[tuple[str, Any]]]:
    """Yield a list that collects each (statement, parameters) executed in the block."""
    sent: list[tuple[str, Any]] = []

    def record(_connection: object, _cursor: object, statement: str, parameters: Any, *_: object) -> None:
        sent.append((statement, parameters))

    engine = store._engine
    event.listen(engine, "before_cursor_execute", record)
    try:
        yield sent
    finally:
        event.remove(engine, "before_cursor_execute", record)
