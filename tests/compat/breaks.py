"""The intended breaks of programs that follow the previous release's manual. Each has an upgrade step."""

from __future__ import annotations

from dataclasses import dataclass

GAME, EMQ = "CHANGELOG.md", "docs/emq/changelog.md"


@dataclass(frozen=True)
class Edit:
    """What a reader who follows an upgrade step changes in the examples of one page of the previous release."""

    page: str
    replacements: dict[str, str]
    error: str
    """A part of the error that the unchanged page gets, which names the remedy."""


@dataclass(frozen=True)
class Break:
    """A name or behaviour that is gone.

    Attributes:
        step: text that identifies the upgrade step in the current release's section of ``changelog``.
        edits: empty if no example of the previous release needs the step.
    """

    changelog: str
    step: str
    edits: tuple[Edit, ...] = ()


BREAKS: list[Break] = [
    Break(GAME, "If a flow of yours leaves a race after guessing in it"),
    Break(GAME, "If a flow presses Hint after another hint"),
    Break(EMQ, "If an `EmqBackend` has no `OUTBOX` option"),
    Break(EMQ, "If a GET view on SQLite with `ATOMIC_REQUESTS`"),
    Break(EMQ, "If a test under `manage.py test` must reach the configured server"),
    Break(EMQ, "If a raw batch handler raises to fail or postpone its whole batch"),
    Break(EMQ, "If an async task returns a coroutine"),
    Break(GAME, "If you run with `BACKUP_DIR=off`"),
    Break(EMQ, "If a task's program reads the worker's standard input"),
    Break(EMQ, "If `@app.task` decorates a method or a class method"),
    Break(EMQ, "If an argument has more than 200 levels"),
    Break(EMQ, "If you rely on a validator such as `AfterValidator`"),
    Break(EMQ, "If you register repeats at run time for a task with"),
]
