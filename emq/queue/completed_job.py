"""The record of a completed job: what it holds, and how it is stored.

A record has these lines. The server appends the lines of the log; see lua/shared/record_history.lua.

    <id> <attempts> <started ms> <run ms>
    [<lane>, <arguments>, <result>]
    <a line of the log>
"""

from __future__ import annotations

import json
import re
import unicodedata
from collections.abc import Callable
from dataclasses import dataclass
from itertools import islice
from typing import Any

from ..ids import parse

HISTORY_BYTES = 5_000_000
"""The default limit of one task's history."""

MIN_HISTORY_BYTES = 20_000
"""A history of this size has room for the largest record."""

VALUE_BYTES = 4_000
"""The most that a record keeps of a job's arguments, and of its result."""

# The characters of a string, and the items of a list or a dict, that remain after each attempt to make a value fit.
_SHORTENINGS = ((500, 200), (100, 100), (60, 20), (30, 5))
_ELLIPSIS = "…"

_dumps = json.JSONEncoder(ensure_ascii=False, separators=(",", ":"), check_circular=False).encode

_WORD_CHARACTERS = ("[0-9]", "[a-z\u00df-\u052f]")
"""Digits, and the letters of the Latin, Greek and Cyrillic alphabets. A run of either kind is one word."""


@dataclass(frozen=True, slots=True)
class CompletedJob:
    """A job in the history of its task. Times are Unix milliseconds.

    Attributes:
        lane: the name of its lane, or else the lane's group id.
        arguments, result: JSON values, as they were stored. In one that exceeds 4,000 bytes, long strings and lists
            are shortened, and end with an ellipsis. A Django task's arguments are ``args`` and ``kwargs``.
        attempts: the number of the attempt that succeeded.
        started_ms, run_ms: when that attempt began, by its worker's clock, and how long it took.
        log: the last 20 lines of its log, as far as they fit in 2,000 bytes.
    """

    id: str
    task: str
    lane: str | None
    arguments: Any
    result: Any
    attempts: int
    enqueued_ms: int
    started_ms: int
    finished_ms: int
    run_ms: int
    log: list[str]

    @property
    def cursor(self) -> str:
        """The value of ``before`` that continues a list after this job."""
        return f"{self.finished_ms}-{self.id}"


def encode_record(
    id: str, attempts: int, started_ms: int, run_ms: int, lane: str | None, arguments: object, result: object
) -> bytes:
    """Return a job's record, without its log."""
    try:
        values = _to_json([lane, arguments, result])
    except RecursionError:
        values = None
    if values is None or len(values) > VALUE_BYTES:
        values = b"[%b,%b,%b]" % (_to_json(lane), _fitted(arguments), _fitted(result))
    return b"%b %d %d %d\n%b" % (id.encode(), attempts, started_ms, run_ms, values)


def decode_record(task: str, record: bytes, finished_ms: int) -> CompletedJob | None:
    """Return the job that a record describes, or None if it cannot be read."""
    try:
        head, values, *log = record.decode(errors="replace").split("\n")
        id, attempts, started_ms, run_ms = head.split()[:4]
        lane, arguments, result = json.loads(values)[:3]
        times = parse(id).unix_ms, int(started_ms), finished_ms, int(run_ms)
        return CompletedJob(id, task, lane, arguments, result, int(attempts), *times, log)
    except (ValueError, TypeError, LookupError, RecursionError):
        return None


def text_matcher(text: str, *, is_whole: bool = False) -> Callable[[bytes], bool]:
    """Return a test of whether a record's lane, arguments, result or log contain ``text``.

    Case, the Unicode form and spaces around ``text`` make no difference. Names of parameters and fields are not
    searched, or "Tom" would match every record that has a ``customer``.

    Args:
        is_whole: whether to reject a match that is part of a longer word, number or email address.
    """
    wanted = _folded(text.strip())
    search = re.compile(_whole(wanted) if is_whole else re.escape(wanted)).search
    escaped = _dumps(wanted)[1:-1]

    def matches(record: bytes) -> bool:
        content = _folded(record.partition(b"\n")[2].decode(errors="replace"))
        if wanted not in content and escaped not in content:
            return False  # most records end here, without being parsed
        if not wanted or (job := decode_record("", record, 0)) is None:
            return True
        arguments = [*job.arguments.values()] if isinstance(job.arguments, dict) else job.arguments
        return _contains([job.lane, arguments, job.result, job.log], wanted, search)

    return matches


def _folded(text: str) -> str:
    return unicodedata.normalize("NFC", text.casefold())


def _whole(wanted: str) -> str:
    """Return a pattern for folded text that nothing continues. Scripts such as Chinese have no word boundaries."""
    before = next((f"(?<!{kind})" for kind in _WORD_CHARACTERS if re.match(kind, wanted[:1])), "")
    after = next((f"(?!{kind})" for kind in _WORD_CHARACTERS if re.match(kind, wanted[-1:])), "")
    if "@" in wanted[1:]:
        before, after = "(?<![a-z0-9_.+-])(?<![a-z]')", after and "(?![.-]?[a-z0-9])"
    return before + re.escape(wanted) + after


def _contains(value: object, wanted: str, search: Callable[[str], object]) -> bool:
    """Return whether a JSON value contains folded text. A key that could be a field's name must equal that text."""
    pending = [value]
    while pending:
        if isinstance(value := pending.pop(), dict):
            pending += [key for key in value if not key.isidentifier() or _folded(key) == wanted]
            pending += value.values()
        elif isinstance(value, list):
            pending += value
        elif value is not None and search(_folded(str(value))):
            return True
    return False


def _to_json(value: object) -> bytes:
    return _dumps(value).encode(errors="replace")


def _fitted(value: object) -> bytes:
    """Encode a value within `VALUE_BYTES`. Its parts are shortened, because cutting its end would lose later fields."""
    try:
        if len(encoded := _to_json(value)) <= VALUE_BYTES:
            return encoded
        for chars, items in _SHORTENINGS:
            if len(encoded := _to_json(_shortened(value, chars, items))) <= VALUE_BYTES:
                return encoded
    except RecursionError:
        return _to_json(_ELLIPSIS)
    # As a string, the text may double in size, because its quotes are escaped.
    return _to_json(encoded[: VALUE_BYTES // 2 - 4].decode(errors="ignore") + _ELLIPSIS)


def _shortened(value: object, chars: int, items: int) -> object:
    if isinstance(value, str):
        return value[:chars] + _ELLIPSIS if len(value) > chars else value
    if isinstance(value, list):
        kept = [_shortened(item, chars, items) for item in value[:items]]
        return [*kept, _ELLIPSIS] if len(value) > items else kept
    if isinstance(value, dict):
        # A dict keeps more of its members than a list, because each may be a different fact.
        members = {name: _shortened(item, chars, items) for name, item in islice(value.items(), 10 * items)}
        return {**members, _ELLIPSIS: None} if len(members) < len(value) else members
    return value
