"""Collect side effects during a transaction, such as jobs to enqueue, and dispatch them after it commits."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from codemojex.play.admission.guesses import GuessJob
from codemojex.play.outbox.buttons import Answer
from codemojex.play.outbox.outbox import NoticeRef


@dataclass(slots=True)
class Effects:
    """The side effects to run after a transaction commits.

    Attributes:
        guesses: admitted guesses, to be enqueued.
        notices: messages in the outbox, to be delivered.
        answers: best-effort calls that bypass the outbox, such as deleting an outdated message.
        requests: true if a privacy request or a question to the coach was stored.
    """

    guesses: list[GuessJob] = field(default_factory=list)
    notices: list[NoticeRef] = field(default_factory=list)
    answers: list[Answer] = field(default_factory=list)
    requests: bool = False

    def add(self, other: Effects) -> None:
        """Append the effects of ``other``."""
        self.guesses += other.guesses
        self.notices += other.notices
        self.answers += other.answers
        self.requests |= other.requests


@dataclass(frozen=True, slots=True)
class AfterCommit:
    """The callbacks that run `Effects`, one for each field. They must not block or raise.

    Attributes:
        reread: searches the database for work that was committed without its effects being dispatched.
    """

    guesses: Callable[[Sequence[GuessJob]], None]
    notices: Callable[[Sequence[NoticeRef]], None]
    answers: Callable[[Sequence[Answer]], None]
    reread: Callable[[], None]
    requests: Callable[[], None]

    def dispatch(self, effects: Effects) -> None:
        """Pass the effects of a committed transaction to the callbacks."""
        self.guesses(effects.guesses)
        self.notices(effects.notices)
        self.answers(effects.answers)
        if effects.requests:
            self.requests()
