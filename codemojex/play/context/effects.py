"""Work that must wait until a transaction has committed."""

from __future__ import annotations

from dataclasses import dataclass, field

from codemojex.play.admission.guesses import GuessJob
from codemojex.play.outbox.buttons import Answer
from codemojex.play.outbox.outbox import NoticeRef


@dataclass(slots=True)
class Effects:
    """What has to happen once the transaction is committed: guesses to queue, chats to tell, taps to answer.

    Attributes:
        requests: somebody has asked for what is done beside the game, see `play.privacy.requests`.
    """

    guesses: list[GuessJob] = field(default_factory=list)
    notices: list[NoticeRef] = field(default_factory=list)
    answers: list[Answer] = field(default_factory=list)
    requests: bool = False

    def add(self, other: Effects) -> None:
        """Append another turn's effects."""
        self.guesses += other.guesses
        self.notices += other.notices
        self.answers += other.answers
        self.requests |= other.requests
