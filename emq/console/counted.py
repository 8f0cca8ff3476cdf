"""Remembers which jobs a button has counted, because a form cannot carry thousands of ids."""

from __future__ import annotations

import hashlib
from collections.abc import Sequence

MAX_CHARS = 30_000_000
"""How much is remembered: about two million ids."""

MAX_LISTS = 10_000

_MIN_LISTS = 3  # the buttons of one page are remembered whatever their size


class CountedJobs:
    """The lists of ids that the console has shown most recently."""

    def __init__(self) -> None:
        self._lists: dict[str, str] = {}
        self._chars = 0

    def remember(self, ids: Sequence[str]) -> str:
        """Store a list, and return its key."""
        joined = " ".join(ids)
        key = hashlib.blake2s(joined.encode(), digest_size=12).hexdigest()
        self._chars += len(joined) - len(self._lists.pop(key, ""))
        self._lists[key] = joined
        while len(self._lists) > (_MIN_LISTS if self._chars > MAX_CHARS else MAX_LISTS):
            self._chars -= len(self._lists.pop(next(iter(self._lists))))
        return key

    def recall(self, key: str) -> set[str] | None:
        """Return the ids that were stored under ``key``, or None if they have been forgotten."""
        return set(self._lists[key].split()) if key in self._lists else None
