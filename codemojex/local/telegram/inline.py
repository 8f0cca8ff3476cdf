"""Inline queries: the queries, the bot's answers and Telegram's cache of them."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from codemojex.local.telegram.model import Raw
from codemojex.local.telegram.refusals import bad_request


@dataclass(frozen=True, slots=True)
class InlineResult:
    """One thing on offer.

    Attributes:
        content: the message that it becomes, without its keyboard's answers.
    """

    id: str
    title: str
    description: str
    content: Raw


@dataclass(frozen=True, slots=True)
class InlineAnswer:
    """Everything on offer for what was typed.

    Attributes:
        query_id: of the query that the bot answered.
        text: what was typed after the bot's name.
        button: above the results: its label, and what the private chat with the bot is started with.
    """

    query_id: str
    text: str
    results: Sequence[InlineResult]
    next_offset: str = ""
    button: tuple[str, str] | None = None

    def result(self, id: str) -> InlineResult | None:
        """The result with this id."""
        return next((each for each in self.results if each.id == id), None)


@dataclass(frozen=True, slots=True)
class PreparedMessage:
    """A message that one user can send from a Mini App.

    Attributes:
        chat_types: where it can be sent: "user", "bot", "group" or "channel".
        expires_at: Unix seconds.
    """

    user_id: int
    result: InlineResult
    chat_types: frozenset[str]
    expires_at: int


@dataclass(frozen=True, slots=True)
class _Query:
    person_id: int
    text: str
    offset: str
    answer: asyncio.Future[InlineAnswer]


class InlineQueries:
    """Queries that wait for their answer, and the answers that were given.

    Args:
        now: unix seconds.
    """

    def __init__(self, now: Callable[[], int]) -> None:
        self._now = now
        self._waiting: dict[str, _Query] = {}
        self._remembered: dict[tuple[int | None, str, str], tuple[int, InlineAnswer]] = {}
        self.answers: dict[str, InlineAnswer] = {}
        """By the id of their query."""

    def recall(self, person_id: int, text: str, offset: str) -> InlineAnswer | None:
        """What Telegram shows without asking the bot again."""
        for who in (person_id, None):
            until, answer = self._remembered.get((who, text, offset), (0, None))
            if answer is not None and self._now() < until:
                return answer
        return None

    async def ask(
        self, query_id: str, person_id: int, text: str, offset: str, within_s: float
    ) -> InlineAnswer:
        """Wait for the bot's answer; one that comes later is refused.

        Raises:
            TimeoutError: it did not come in time.
        """
        answer: asyncio.Future[InlineAnswer] = asyncio.get_running_loop().create_future()
        self._waiting[query_id] = _Query(person_id, text, offset, answer)
        try:
            async with asyncio.timeout(within_s):
                return await answer
        finally:
            self._waiting.pop(query_id, None)

    def answer(
        self,
        query_id: str,
        results: Sequence[InlineResult],
        *,
        cache_s: int,
        personal: bool,
        next_offset: str = "",
        button: tuple[str, str] | None = None,
    ) -> None:
        """The bot answers.

        Raises:
            Refusal: 400: nobody waits for that any more.
        """
        query = self._waiting.pop(query_id, None)
        if query is None:
            raise bad_request("query is too old and response timeout expired or query ID is invalid")
        given = InlineAnswer(query_id, query.text, results, next_offset, button)
        whose = query.person_id if personal else None
        self._remembered[whose, query.text, query.offset] = self._now() + cache_s, given
        self.answers[query_id] = given
        query.answer.set_result(given)
