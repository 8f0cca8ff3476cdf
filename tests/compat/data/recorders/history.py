"""Play several months of games, stop with work in flight, and write down what the bot reported.

Usage: history.py DATABASE_URL REDIS_URL REPORT_FILE

Every release receives the same messages. A release that lacks a feature refuses the command, and play continues.
"""

from __future__ import annotations

import asyncio
import json
import re
import sys
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import TYPE_CHECKING, Any

import emq
from codemojex.settings import Settings

try:
    from codemojex.testing.setup import Servers, Setup, running_game
except ImportError:  # 80f80da
    from codemojex.testing.table import Servers, Setup
    from codemojex.testing.table import dealt as running_game

if TYPE_CHECKING:
    from codemojex.testing.facts import StoredGame
    from codemojex.testing.game import Game
    from codemojex.testing.participants import Participant

END = datetime(2026, 6, 11, 10, tzinfo=UTC)
QUEUE = "cm"
PLAYERS = {"Ada": 7001, "Bo": 7002, "Вера": 7003, "Dee": 7004, "Eli": 7005, "Fay": 7006}

# Days before END. Consecutive days make streaks. Where a release has retention, it expires only the first day,
# so the data has both 130 complete days and the totals of expired games.
DAYS_AGO = (150, 130, 129, 128, 95, 60, 20, 3, 1, 0)
RETENTION = {"games_kept_days": 140, "notices_kept_days": 140}

MODES = ("classic", "pegs", "blind")
LEVELS = ("easy", "normal", "hard")


def miss(played: StoredGame, shift: int = 1) -> str:
    """Return a valid, wrong guess: the secret, rotated."""
    return played.secret[shift:] + played.secret[:shift]


class History:
    """The scenes of the recording."""

    def __init__(self, game: Game) -> None:
        self.game = game

    async def play(self) -> dict[str, Any]:
        """Play every scene and return the report."""
        await self.meet()
        for number, days_ago in enumerate(DAYS_AGO):
            if number:
                step = END - timedelta(days=days_ago) - self.game.clock()
                await self.game.pass_time(seconds=step.total_seconds())
            await self.play_daily()
            await self.play_ordinary_games(number)
            if days_ago == 130:
                await self.end_games_without_a_winner()
                await self.play_with_friends()
                await self.share_a_code()
                await self.play_every_level()
        await self.choose_preferences()
        await self.leave_games_open()
        report = await self.report()
        await self.game.ends_well()
        return report

    async def meet(self) -> None:
        self.people = [
            await self.game.person(name, id=id, language="en" if name.isascii() else "ru")
            for name, id in PLAYERS.items()
        ]
        self.ada, self.bo, self.vera, self.dee, self.eli, self.fay = self.people
        for person in self.people:
            await person.starts()
        self.group = await self.game.group("Club", "Bo", "Вера", admins=["Ada"])
        forum = await self.game.group("Forum", "Eli", admins=["Bo"], forum=True)
        self.topic = await forum.opens_topic("Games")

    @property
    def daily(self) -> StoredGame:
        return next(each for each in self.game.games if each.kind == "daily" and each.open)

    async def try_new(self, person: Participant, options: str) -> StoredGame | None:
        """Open a game; return None if this release does not offer it."""
        last = max((each.id for each in self.game.games), default=0)
        await person.says(f"/new {options}")
        return next((each for each in self.game.games if each.id > last), None)

    async def new(self, person: Participant, options: str) -> StoredGame:
        played = await self.try_new(person, options)
        assert played is not None, person.last
        return played

    async def play_daily(self) -> None:
        for misses, person in enumerate((self.ada, self.vera)):
            await person.says("/daily")
            await person.guesses(*[miss(self.daily)] * misses, self.daily.secret)
            await person.says("/leave")

    async def play_ordinary_games(self, number: int) -> None:
        solo = await self.new(self.ada, f"{LEVELS[number % 3]} {MODES[number % 2]}")
        await self.ada.guesses(miss(solo))
        if number % 3 == 1:
            await self.ada.says("/hint")
        await self.ada.guesses(solo.secret)

        shared = await self.new(self.group.ada, f"normal {MODES[number % 3]} animals 5")
        await self.group["Вера"].guesses(miss(shared))
        await self.group["Bo" if number % 2 else "Ada"].guesses(shared.secret)
        await self.game.pass_time(minutes=6)  # a blind game ends on its clock

    async def end_games_without_a_winner(self) -> None:
        abandoned = await self.new(self.dee, "hard classic")
        await self.dee.guesses(miss(abandoned))
        await self.dee.says("/giveup")
        if self.dee.chat.played.open:
            await self.dee.says("/giveup yes")

        lost = await self.new(self.eli, "normal pegs")
        for symbols in (lost.secret, lost.secret[::-1], lost.secret[::2] + lost.secret[1::2]):
            for shift in range(1, 5):
                await self.eli.guesses(symbols[shift:] + symbols[:shift])

        expired = await self.new(self.topic.bo, "easy classic 5")
        await self.topic.eli.guesses(miss(expired))
        await self.game.pass_time(minutes=6)

    async def play_with_friends(self) -> None:
        await self.bo.says("/invite")
        code = re.findall(r"start=r_(\w+)", json.dumps(self.bo.chat.messages[-1].raw))[0]
        await self.fay.says(f"/join {code}")
        played = await self.new(self.bo, "normal classic")
        await self.fay.guesses(miss(played))
        await self.bo.guesses(played.secret)
        await self.bo.says("/leave")
        await self.fay.says("/privacy forget yes")
        self.people.remove(self.fay)

    async def share_a_code(self) -> None:
        played = await self.new(self.bo, "normal pegs")
        await self.bo.guesses(played.secret)
        await self.bo.says("/coach", "/share")
        if challenge := re.search(r"start=(c_\w+)", json.dumps([each.raw for each in self.bo.chat.messages])):
            await self.vera.starts(challenge[1])
            await self.vera.guesses(self.vera.chat.secret)

    async def play_every_level(self) -> None:
        for options in ("first pegs", "expert classic food", "normal blind"):
            if played := await self.try_new(self.bo, f"{options} 5"):
                await self.bo.guesses(miss(played), played.secret)
                await self.game.pass_time(minutes=6)

    async def choose_preferences(self) -> None:
        await self.ada.says("/settings mode classic", "/settings name shown", "/daily remind 20:00")
        await self.vera.says("/settings language en", "/settings reader on")
        await self.dee.says("/settings mode blind", "/settings news off")
        await self.group.ada.says("/settings mode pegs", "/settings level hard", "/settings daily 18:00")

    async def leave_games_open(self) -> None:
        solo = await self.new(self.ada, "normal classic")
        await self.ada.guesses(miss(solo))
        await self.ada.says("/hint", f"/pin 1 {solo.secret[0]}")
        await self.ada.presses(solo.secret[1])  # a draft

        await self.eli.says("/daily")
        await self.eli.guesses(miss(self.daily))

        await self.new(self.bo, "easy pegs")
        if blind := await self.try_new(self.dee, "hard blind 60"):
            await self.dee.guesses(miss(blind))

        shared = await self.new(self.group.ada, "normal classic 60")
        for shift, name in enumerate(("Ada", "Bo", "Вера"), start=1):
            await self.group[name].guesses(miss(shared, shift))
        await self.group.bo.says("/giveup")  # one vote of three

    async def report(self) -> dict[str, Any]:
        players = []
        for person in self.people:
            replies = {}
            for command in ("/verify", "/stats", "/top today", "/top week", "/top all"):
                await person.says(command)
                replies[command] = person.last
            await person.says("/privacy export")
            [file] = [each for each in person.chat.messages if "document" in each.raw]
            export = json.loads(self.game.document(file))
            players.append({"name": person.name, "id": person.id, "replies": replies, "export": export})
        return {
            "token": self.game.telegram.token,  # of the local Telegram; the database is bound to it
            "players": players,
            "group": {"id": self.group.id, "title": self.group.title},
        }

    async def leave_work_in_flight(self) -> None:
        """Leave Bo's guess unscored and Eli's /verify reply unsent. The guess queue must be paused."""
        self.game.telegram.fail_next("sendMessage", self.eli.id, retry_after=1, times=1_000)
        await self.eli.person.say(None, "/verify")
        await self.bo.person.say(None, miss(self.bo.chat.played))
        await self.game.taken()


async def main(database_url: str, redis_url: str, report_file: str) -> None:
    settings = {name: days for name, days in RETENTION.items() if name in Settings.model_fields}
    setup = Setup(secret=None, dice=1, at=END - timedelta(days=DAYS_AGO[0]), settings=settings)
    async with await emq.connect(redis_url) as conn:
        guesses = emq.Admin(conn, QUEUE)
        async with running_game(setup, Servers(redis_url, QUEUE, database_url, Path.cwd())) as game:
            history = History(game)
            try:
                report = await history.play()
            finally:
                print(game.transcript)
            await guesses.pause()
            await history.leave_work_in_flight()
        await guesses.resume()
    report["stopped_at"] = game.clock().isoformat()
    Path(report_file).write_text(json.dumps(report, ensure_ascii=False, indent=1), "utf-8")


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
