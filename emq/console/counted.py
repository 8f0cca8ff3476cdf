"""Carries the jobs that a button has counted from its page to its action, so that the action changes no other job."""

from __future__ import annotations

import hashlib
from collections.abc import Sequence

MAX_FORM_IDS = 10_000
"""A form carries this many ids itself, so any process can perform its action. For more, it carries their hash."""

MAX_CHARS = 30_000_000
"""How much of the longer lists is remembered: about two million ids."""

_MIN_LISTS = 3  # the buttons of one page are remembered whatever their size
_HASH_PREFIX = "hash-"


class CountedJobs:
    """Converts lists of ids to form fields and back. It remembers the latest lists that are too long for a form."""

    def __init__(self) -> None:
        self._lists: dict[str, str] = {}

    def to_field(self, ids: Sequence[str]) -> str:
        """Return the value of the form field that stands for these ids."""
        joined = " ".join(ids)
        if len(ids) <= MAX_FORM_IDS:
            return joined
        key = _hash(joined)
        self._lists.pop(key, None)
        self._lists[key] = joined
        while len(self._lists) > _MIN_LISTS and sum(map(len, self._lists.values())) > MAX_CHARS:
            del self._lists[next(iter(self._lists))]
        return key

    def from_field(self, field: str, current_ids: Sequence[str]) -> set[str] | None:
        """Return the ids that a field stands for, or None if they are unknown.

        A long list that another process has counted is known only if it still equals ``current_ids``.
        """
        if not field.startswith(_HASH_PREFIX):
            return set(field.split()) or None
        if field in self._lists:
            return set(self._lists[field].split())
        return set(current_ids) if _hash(" ".join(current_ids)) == field else None


def _hash(joined: str) -> str:
    return _HASH_PREFIX + hashlib.blake2s(joined.encode(), digest_size=12).hexdigest()
