"""`Selection`: a filter for jobs, by task, lane, error and time."""

from __future__ import annotations

import re
from dataclasses import dataclass

from ..connection.transport import Transport
from ..keys import Keyspace
from .labels import Label, read_labels
from .lane_names import lane_id

_KIND_CHARS = 300
_VALUE = re.compile(r"""(?<!\w)(?:'[^']*'|"[^"]*")|(?<= )[^\s\d@/'"]*+[\d@/][^\s'"]*""")
_CODE = re.compile(
    r"""(?: \b(?:http(?:/[\d.]+)?|status|errno|(?:win)?error|exit|signal|sqlstate)(?:[ _]?code)? [ :='"(]{1,4}
          | \b(?:returncode|(?:return|response|with)[ _]code) [ :='"]{1,4}
          | \bcode [ :='"]{1,4} (?=-?\d{1,3}\b)  # a longer one may be a postal code
          | (?:^(?!KeyError)[\w.]+:|\b(?:returned|responded|replied|answered|response|got|with)) [ ]\[? (?=[45]\d\d\b)
          | :[ ]\( (?=\d{3,4},)  # the arguments of an SMTP or MySQL error
        ) (-?\d\w{0,4}) (?![\w@/-])""",
    re.IGNORECASE | re.VERBOSE,
)


def error_kind(reason: str) -> str:
    """Return an error message without the values that differ between jobs.

    Those values are numbers, ids, addresses, paths and quoted text. Without them, errors that have the same cause
    compare as equal. Status, error and exit codes are kept, because they distinguish one cause from another.
    """
    head = reason[:_KIND_CHARS]
    codes = [*_CODE.finditer(head)]

    def mask(value: re.Match[str]) -> str:
        return " ".join(code[1] for code in codes if value.start() <= code.start(1) < value.end()) or "…"

    return _VALUE.sub(mask, head) or "…"


@dataclass(frozen=True, slots=True)
class Selection:
    """A filter that matches the jobs of a task, of a lane, or of both. An empty ``task`` or ``lane`` matches any.

    If ``kind`` is given, a job's error must have that :func:`error_kind`. If ``until_ms`` is given, the job must have
    been dead-lettered by that time. ``lane`` is a lane's name or its group id.
    """

    task: str = ""
    kind: str = ""
    until_ms: int | None = None
    lane: str = ""

    def __contains__(self, job: Label) -> bool:
        return (
            (not self.task or job.task == self.task)
            and (not self.lane or job.group == lane_id(self.lane))
            and (self.until_ms is None or job.died_ms <= self.until_ms)
            and (not self.kind or error_kind(job.reason) == self.kind)
        )


async def matching_ids(
    conn: Transport, keys: Keyspace, ids: list[str], selection: Selection | None
) -> list[str]:
    """Return those of these ids whose jobs match, in input order. If ``selection`` is ``None``, every job matches."""
    if selection is None:
        return ids
    return [job.id for job in await read_labels(conn, keys, ids) if job in selection]
