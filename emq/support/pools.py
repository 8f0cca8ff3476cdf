"""Measures SQLAlchemy's connection pools. This module never loads SQLAlchemy."""

from __future__ import annotations

import sys
from typing import Any


def pool_limit(pool: Any) -> int | None:
    """Return how many connections a pool lends before it makes callers wait, or ``None`` if it never does."""
    if not isinstance(pool, sys.modules["sqlalchemy.pool"].QueuePool):
        return None
    # SQLAlchemy has no public way to read `max_overflow`. Without it, only `pool_size` is certain.
    max_overflow = getattr(pool, "_max_overflow", 0)
    return None if max_overflow < 0 else int(pool.size() + max_overflow)
