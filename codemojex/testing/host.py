"""A protocol for the part of `Game` that chats and participants use. Importing `Game` there would be circular."""

from __future__ import annotations

from typing import Protocol

from codemojex.local.telegram import LocalTelegram
from codemojex.process.wiring import App
from codemojex.testing.facts import StoredGame, StoredGuess
from codemojex.testing.transcript import Transcript
from codemojex.testing.whereabouts import Whereabouts


class Host(Protocol):
    """A running system under test. See `Game` for the meaning of each member."""

    telegram: LocalTelegram
    app: App
    transcript: Transcript

    @property
    def games(self) -> list[StoredGame]: ...

    @property
    def whereabouts(self) -> Whereabouts: ...

    async def rest(self) -> None: ...

    async def guesses_of(self, played: StoredGame) -> list[StoredGuess]: ...

    def name_of(self, id: int) -> str: ...
