"""Keep a background loop running through outages, without flooding the log."""

from __future__ import annotations

from typing import TYPE_CHECKING

from codemojex.concurrency.retry import should_log

if TYPE_CHECKING:
    from structlog.typing import FilteringBoundLogger


class OutageLog:
    """A reusable context manager that suppresses ``errors`` and logs only the 1st, 2nd, 4th … consecutive failure.

    A block that raises nothing resets the count. Any other exception propagates.

    Args:
        message, event_key: the text and key of the warning. Pass literals, because the documentation of log events is
            generated from them.
        log: the caller's logger.
        errors: the exceptions to suppress. The warning has the exception's text in its ``error`` field.
        count_field: the name of the field that holds the number of consecutive failures.
    """

    def __init__(
        self,
        message: str,
        *,
        event_key: str,
        log: FilteringBoundLogger,
        errors: type[Exception] | tuple[type[Exception], ...],
        count_field: str = "times",
    ) -> None:
        self._message = message
        self._event_key = event_key
        self._log = log
        self._errors = errors
        self._count_field = count_field
        self._failures = 0

    def __enter__(self) -> None:
        pass

    def __exit__(self, error_type: object, error: BaseException | None, traceback: object) -> bool:
        if error is None:
            self._failures = 0
        if not isinstance(error, self._errors):
            return False
        self._failures += 1
        if should_log(self._failures):
            count_fields = {self._count_field: self._failures}
            self._log.warning(self._message, event_key=self._event_key, error=str(error), **count_fields)
        return True
