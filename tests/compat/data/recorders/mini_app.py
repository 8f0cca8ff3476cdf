"""The scenes that are played in the Mini App."""

from __future__ import annotations

from typing import Any

from codemojex.testing.participants import Participant

from .stage import Stage, miss

IDEMPOTENCY_KEY = "recorded-guess-1"


class MiniAppScenes(Stage):
    """Games in the Mini App.

    Attributes:
        report: what a client still holds afterwards: a guess that it may send again, and the link on a group's board.
    """

    report: dict[str, Any]

    async def play_a_rivalry(self, first: Participant, second: Participant) -> None:
        """A game with notes, a hint and a review becomes a challenge. A rematch then waits for its answer."""
        app = await first.open_app()
        await app.new_game("first", "pegs")
        await self.guess(app, miss(app.played))
        await app.note(crossed_out=app.secret[0], locked=[None, app.secret[1]])
        await app.hint()
        await self.guess(app, miss(app.played, 2), app.secret)
        await app.review()

        rival = await second.open_app((await app.share())["link"])
        await self.guess(rival, miss(rival.played), rival.secret)
        assert await rival.rematch() == "started"
        await self.guess(rival, rival.secret)
        for each in (app, rival):
            await each.close()

    async def leave_games_open(self, person: Participant, member: Participant) -> None:
        """Leave a solo game with notes, a guess and notes in the group's open game, and a reminder."""
        app = await person.open_app()
        await app.client.call("PUT", "api/reminder", {"enabled": True, "time_zone": "Asia/Yerevan"})
        await app.new_game("normal", "classic")
        guess = {"game_id": app.board.id, "symbols": miss(app.played), "key": IDEMPOTENCY_KEY}
        receipt = await app.client.guess(**guess)
        await app.note(crossed_out=app.secret[:2], locked=[None, None, app.secret[3]])

        shared = await member.open_app()
        await self.guess(shared, miss(shared.played, 4))
        await shared.note(locked=[shared.secret[2]])
        for each in (app, shared):
            await each.close()
        self.report = {
            "app_guess": {"name": person.name, "request": guess, "receipt": receipt},
            "app_link": {"name": member.name, "link": member.chat.app_link},
        }
