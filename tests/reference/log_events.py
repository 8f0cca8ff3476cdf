"""The log event reference, from the logging calls in the source."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache

from tests.reference.log_advice import ADVICE
from tests.reference.log_wordings import WORDINGS
from tests.reference.markdown import ROOT, code, page, table

INTRO = """\
Every log event has a stable key. Search and alert on the key, because messages may be reworded.

- The game logs the key as `event_key` and the message as `event`, with the fields listed here. Some repeating failures
  are logged only at the 1st, 2nd, 4th, 8th … occurrence.
- emq uses the `logging` module and sets `record.event_key`. Its events appear in the game's log too.
  The `emq` command prints the message without the key, so search this page for a few of the message's words.
  `…` stands for a value, such as a name, a number or an error."""

LEVELS = {"debug": "debug", "info": "info", "warning": "warning", "error": "error", "exception": "error"}
NOT_FIELDS = ("event_key", "extra", "exc_info")


@dataclass(frozen=True, slots=True)
class LogCall:
    """A call that logs an event. ``key`` is None if it is missing, and empty if a helper passes it on."""

    location: str
    key: str | None
    level: str
    message: str
    fields: tuple[str, ...]


@cache
def log_calls(package: str) -> list[LogCall]:
    """Return the calls on a logger, and those to ``OutageLog`` and ``_warn*`` helpers that take an ``event_key``."""
    found = []
    for path in sorted((ROOT / package).rglob("*.py")):
        source = path.read_text("utf-8")
        if "log." not in source and "OutageLog" not in source:
            continue
        for call in (node for node in ast.walk(ast.parse(source)) if isinstance(node, ast.Call)):
            if level := _level(call):
                location = f"{path.relative_to(ROOT)}:{call.lineno}"
                found.append(LogCall(location, _key(call), level, _message(call), tuple(_fields(call))))
    return found


def _level(call: ast.Call) -> str | None:
    if isinstance(call.func, ast.Attribute) and call.func.attr in LEVELS:
        return LEVELS[call.func.attr] if re.search(r"(\b|_)log$", ast.unparse(call.func.value)) else None
    has_key = any(each.arg == "event_key" for each in call.keywords)
    return "warning" if has_key and re.search("_warn|OutageLog", ast.unparse(call.func)) else None


def _key(call: ast.Call) -> str | None:
    values = {each.arg: each.value for each in call.keywords}
    if isinstance(extra := values.get("extra"), ast.Dict):
        values = {
            getattr(key, "value", None): value for key, value in zip(extra.keys, extra.values, strict=True)
        }
    if "event_key" not in values:
        return None
    return values["event_key"].value if isinstance(values["event_key"], ast.Constant) else ""


def _message(call: ast.Call) -> str:
    message = call.args[0].value if isinstance(call.args[0], ast.Constant) else ""
    return re.sub(r"(%[.\d]*[a-z]\s?)*%[.\d]*[a-z]", "…", message)


def _fields(call: ast.Call) -> Iterator[str]:
    if ast.unparse(call.func) == "OutageLog":
        counts = (ast.literal_eval(each.value) for each in call.keywords if each.arg == "count_field")
        yield from ("error", next(counts, "times"))
        return
    for keyword in call.keywords:
        if keyword.arg is None and isinstance(keyword.value, ast.Call):  # such as **named(guess=...)
            yield from _fields(keyword.value)
        elif keyword.arg is not None and keyword.arg not in NOT_FIELDS:
            yield keyword.arg


def _rows(package: str) -> Iterator[tuple[str, ...]]:
    events = {call.key: call for call in log_calls(package) if call.key}
    for key, call in sorted(events.items()):
        fields = f" ({code(*call.fields)})" if call.fields else ""
        message = " **or** ".join(WORDINGS.get(key, [call.message]))
        yield code(key), call.level, message + fields, ADVICE.get(key, "")


def render() -> str:
    return page(
        "Log events",
        "the logging calls and tests/reference/log_advice.py",
        INTRO,
        "## codemojex",
        table(("Key", "Level", "Message (fields)", "What to do"), _rows("codemojex")),
        "## emq",
        table(("Key", "Level", "Message", "What to do"), _rows("emq")),
    )
