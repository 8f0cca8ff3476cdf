"""Make untrusted text safe to print: a terminal must display it, not interpret it."""

from __future__ import annotations

import logging
import re

RECORD_CHARS = 100_000
"""The maximum length of a log record's message, and of its traceback."""

# Control characters except tab and newline, text direction controls, and surrogates, which cannot be encoded.
_UNSAFE_CHARS = re.compile(
    "[\x00-\x08\x0b-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\ud800-\udfff]"
)


def printable(text: str) -> str:
    r"""Return ``text`` with control characters escaped, as in ``\u001b[2J``. JSON text stays equivalent."""
    return _UNSAFE_CHARS.sub(lambda match: f"\\u{ord(match[0]):04x}", text)


class SafeFormatter(logging.Formatter):
    """Escapes control characters in every record."""

    def format(self, record: logging.LogRecord) -> str:
        """Return the formatted record, escaped."""
        return printable(super().format(record))


def sanitize_record(record: logging.LogRecord) -> bool:
    """A logging filter that escapes and shortens a record, however the application has configured logging.

    ``exc_info`` is left unchanged for error trackers. The escaped traceback goes in ``exc_text``, which standard
    formatters print instead.
    """
    message = record.getMessage()
    if (safe_text := _sanitize(message)) != message:
        record.msg, record.args = safe_text, ()
    if record.exc_info:
        traceback = logging.Formatter().formatException(record.exc_info)
        if (safe_text := _sanitize(traceback)) != traceback:
            record.exc_text = safe_text
    return True


def _sanitize(text: str) -> str:
    if len(text) > RECORD_CHARS:
        half = RECORD_CHARS // 2
        text = f"{text[:half]}… [{len(text) - RECORD_CHARS:,} characters truncated] …{text[-half:]}"
    return printable(text)
