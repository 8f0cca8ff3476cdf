"""Track inline queries until the bot answers them, and cache the answers as Telegram does."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from codemojex.local.telegram.model import Raw
from codemojex.local.telegram.refusals import bad_request


@dataclass(frozen=True, slots=True)
class InlineResult:
    """One result of an inline query.

    Attributes:
        content: the fields of the message that is sent when the result is chosen.
    """

    id: str
    title: str
    description: str
    content: Raw


@dataclass(frozen=True, slots=True)
class InlineAnswer:
    """The bot's answer to an inline query.

    Attributes:
        query_id: the id of the query that the bot answered.
        text: the text typed after the bot's username.
        button: the label and start parameter of the button above the results.
    """

    query_id: str
    text: str
    results: Sequence[InlineResult]
    next_offset: str = ""
    button: tuple[str, str] | None = None

    def result(self, id: str) -> InlineResult | None:
        """Return the result with this id, or None."""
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
    """Pending inline queries and the cache of their answers.

    Args:
        now: returns the time in Unix seconds.
    """

    def __init__(self, now: Callable[[], int]) -> None:
        self._now = now
        self._pending: dict[str, _Query] = {}
        self._cache: dict[tuple[int | None, str, str], tuple[int, InlineAnswer]] = {}
        self.answers: dict[str, InlineAnswer] = {}
        """Every answer given, by query id."""

    def cached_answer(self, person_id: int, text: str, offset: str) -> InlineAnswer | None:
        """Return the cached answer that Telegram would show without asking the bot, if any."""
        for owner_id in (person_id, None):
            expires_at, answer = self._cache.get((owner_id, text, offset), (0, None))
            if answer is not None and self._now() < expires_at:
                return answer
        return None

    async def ask(
        self, query_id: str, person_id: int, text: str, offset: str, within_s: float
    ) -> InlineAnswer:
        """Wait for the bot's answer. An answer that arrives after the timeout is refused.

        Raises:
            TimeoutError: the bot did not answer within ``within_s``.
        """
        answer: asyncio.Future[InlineAnswer] = asyncio.get_running_loop().create_future()
        self._pending[query_id] = _Query(person_id, text, offset, answer)
        try:
            async with asyncio.timeout(within_s):
                return await answer
        finally:
            self._pending.pop(query_id, None)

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
        """Deliver the bot's answer to a pending query, and cache it.

        Raises:
            Refusal: 400: the query is unknown, already answered or timed out.
        """
        query = self._pending.pop(query_id, None)
        if query is None:
            raise bad_request("query is too old and response timeout expired or query ID is invalid")
        answer = InlineAnswer(query_id, query.text, results, next_offset, button)
        owner_id = query.person_id if personal else None
        self._cache[owner_id, query.text, query.offset] = self._now() + cache_s, answer
        self.answers[query_id] = answer
        query.answer.set_result(answer)
