"""Store a daily's players and their guesses directly, which takes far less CPU time than serving them would."""

from __future__ import annotations

import itertools
from collections.abc import Sequence
from datetime import UTC, datetime

from sqlalchemy import Connection

import emq
from codemojex.game.calendar import local_day
from codemojex.local.telegram import LocalTelegram
from codemojex.play.admission.guesses import Guesses, GuessJob, Limits, Receipt, Source, Submission
from codemojex.play.daily import contestants, contests, daily
from codemojex.play.outbox import cards
from codemojex.play.people import players
from codemojex.play.people.players import Person
from codemojex.play.rooms import rooms
from codemojex.play.rooms.games import GameView
from codemojex.play.rooms.rooms import ChatRef

FINISH_EVERY = 5
"""One guess in this many is the code."""

MEMBER_EVERY = 5
"""One finisher in this many is a member of a group's contest."""

GROUP_SIZE = 5


class Players:
    """Adds new people to a daily.

    Attributes:
        wrong_guesses: as many different wrong guesses as a player may send without a pause.
    """

    def __init__(self, telegram: LocalTelegram, game: GameView, code: Sequence[str]) -> None:
        self.game = game
        self._telegram, self._code = telegram, "".join(code)
        self.wrong_guesses = list(itertools.islice(itertools.permutations(code), 1, 1 + Limits().burst))

    def join(self, tx: Connection, count: int) -> list[int]:
        """Return the ids of new people who have opened the daily."""
        now = datetime.now(UTC)
        ids = [self._telegram.person("Player", language_code="en", known=True).id for _ in range(count)]
        players.upsert_all(tx, [Person(id, "Player", language="en") for id in ids], now, ids)
        daily.route_all(tx, ids, local_day(now, "UTC"))
        cards.get_or_create_composers(tx, [(self.game.id, id) for id in ids])
        return ids

    def guess_in_chat(self, tx: Connection, count: int) -> list[GuessJob]:
        """Admit one wrong guess each from new people. Each result needs a message."""
        return self._admit(tx, dict.fromkeys(self.join(tx, count), "".join(self.wrong_guesses[0])))

    def guess_in_app(self, tx: Connection, count: int) -> list[GuessJob]:
        """Admit one guess each from new people, of whom some finish, and some of those are in groups."""
        ids = self.join(tx, count)
        finishers = ids[::FINISH_EVERY]
        members = finishers[::MEMBER_EVERY]
        for start in range(0, len(members), GROUP_SIZE):
            self._form_group(tx, members[start : start + GROUP_SIZE])
        guesses = dict.fromkeys(ids, "".join(self.wrong_guesses[0])) | dict.fromkeys(finishers, self._code)
        return self._admit(tx, guesses, in_app=True)

    def _form_group(self, tx: Connection, member_ids: Sequence[int]) -> None:
        now = datetime.now(UTC)
        group = self._telegram.group(
            "Friends", [self._telegram.person("Player", id) for id in member_ids], known=True
        )
        room = rooms.enter(tx, ChatRef(group.id, "group", "Friends"), now)
        contests.activate(tx, room.id, now, "UTC")
        for id in member_ids:
            contestants.join(tx, room.id, id, local_day(now, "UTC"), now)

    def _admit(self, tx: Connection, guesses: dict[int, str], *, in_app: bool = False) -> list[GuessJob]:
        now = datetime.now(UTC)
        submissions = [
            Submission(self.game.id, id, symbols, Source(id, -1, now, in_app=in_app))
            for id, symbols in guesses.items()
        ]
        results = Guesses(tx, now, emq.mint, Limits(per_second=0)).submit_many(submissions)
        return [result.item for result in results if isinstance(result, Receipt)]
