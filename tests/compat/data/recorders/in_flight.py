"""The last scenes, in which Telegram accepts no message and the workers fall behind.

They leave a pending notice of each kind, unscored guesses, an unanswered coach request and unfinished privacy requests.
They have players of their own, so that the exports in the report stay valid. Once a message is being sent, the clock is
not moved, because the notifier would give up on that message.
"""

from __future__ import annotations

import re
from datetime import timedelta
from functools import partial
from unittest import mock

import redis.asyncio

import emq
from codemojex.local.telegram import Fault
from codemojex.play.lifecycle import friend_reports
from codemojex.testing.participants import Participant
from codemojex.upkeep import privacy_requests

from .stage import QUEUE, Stage, miss

NAMES = ("Gil", "Hal", "Kim", "Lev", "Mia", "Noa", "Pia", "Rex", "Sam", "Tom")
FIRST_ID = 7101
UNRANKED_GAMES = 9


class InFlight(Stage):
    """Work that the next version must finish.

    Attributes:
        consent: a delivered message that a pending notice edits.
    """

    async def play(self, guesser: Participant, recipient: Participant, redis_url: str) -> None:
        """Play every scene. The caller must then exit at once.

        Args:
            guesser: has an open game, in which a guess stays unscored.
            recipient: is playing the daily, and the reply to their /verify is being sent.
        """
        people = [await self.game.person(name, id=id) for id, name in enumerate(NAMES, FIRST_ID)]
        gil, hal, kim, lev, mia, noa, pia, rex, sam, tom = people
        for person in people:
            await person.starts()
            await person.says("/skip")
        await self.prepare(*people)

        async with emq.connect(redis_url) as conn, redis.asyncio.from_url(redis_url) as server:
            self._hurry = self.game.hurry()
            await self._hurry.__aenter__()  # never left, because the system never becomes idle again
            sending = await self.stop_delivery(rex, recipient)
            await self.finish_a_duel(hal)
            await self.race_in_a_room(kim, lev, mia, noa)
            await self.finish_the_tenth_game(pia)
            mock.patch.object(friend_reports, "_WAIT_FOR_RESULT", timedelta(0)).start()
            await mia.says(f"/friends accept {self.friend_token}")
            await self.ask_for_help(tom)
            await self.ask_for_privacy(rex, sam)
            await self.command("broadcast", "Back in 15 minutes", "--yes")
            await self.settle()

            for name in (QUEUE, f"{QUEUE}.coach"):
                await conn.queue(name).admin.pause()
            mock.patch.object(friend_reports, "any_due", return_value=False).start()
            await lev.says(f"/friends accept {self.friend_token}")  # no sweep reports this
            await gil.says("/coach")
            await guesser.guesses(miss(guesser.chat.played))
            await self.game.taken()
            await self.flood(tom)

            await server.config_set("maxmemory", 1)  # the queue now refuses jobs
            await noa.guesses(miss(self.room_game))
            await self.until(lambda: self.count("notices WHERE kind = 'safe'"))
            assert sending.hits == 1, (
                "the hanging request timed out; record again when the machine is less busy"
            )

    async def prepare(self, *people: Participant) -> None:
        """Play the parts whose messages are still delivered."""
        gil, hal, kim, lev, mia, _, pia, rex, sam, tom = people
        app = await gil.open_app()
        await app.new_game("easy")
        await self.guess(app, miss(app.played), app.secret)
        await (await hal.open_app((await app.share())["link"])).close()
        await app.close()

        await kim.says("/friends invite")
        [self.friend_token] = re.findall(r"=daily_(\w+)", kim.last)
        await kim.says("/invite")
        code = await self.room_code(kim)
        for person in (lev, mia):
            await person.says(f"/join {code}")
        await lev.says("/daily")

        for person in [pia] * UNRANKED_GAMES + [rex, sam]:
            await self.guess(person, (await self.new(person, "first")).secret)
        await rex.says(f"/daily remind {self.game.clock() + timedelta(minutes=3):%H:%M}")

        await self.new(tom, "first pegs")
        await tom.says("/coach")

    async def room_code(self, person: Participant) -> str:
        app = await person.open_app()
        await app.close()
        return str(app.session["room"]["code"])

    async def settle(self) -> None:
        """Wait until everything but delivery is done."""
        await self.game.taken()
        await self.until(lambda: not self.count("guesses WHERE scored_at IS NULL"))
        await self.until(lambda: not self.count("coachings WHERE answered_at IS NULL"))
        await self.game.sweep()

    async def stop_delivery(self, reminded: Participant, recipient: Participant) -> Fault:
        """Refuse every message from now on, except one whose request hangs."""
        telegram = self.game.telegram
        telegram.fail_next("sendMessage", reminded.id, retry_after=60, times=1_000)
        await self.game.pass_time(minutes=4)

        hanging = telegram.hang("sendMessage", recipient.id, times=1_000)
        await recipient.says("/verify")
        await self.until(lambda: hanging.hits)
        for method in ("sendMessage", "editMessageText", "sendDocument", "sendPhoto"):
            telegram.fail_next(method, retry_after=60, times=1_000_000)
        return hanging

    async def finish_a_duel(self, person: Participant) -> None:
        challenge = person.chat.played
        await person.guesses(challenge.secret)
        await self.settle()
        app = await person.open_app()
        await app.close()
        await app.client.call("POST", f"api/games/{challenge.id}/rematch")
        await person.guesses((await self.game.played())[-1].secret)
        await self.settle()

    async def race_in_a_room(self, *people: Participant) -> None:
        owner, in_daily, removed, newcomer = people
        await owner.says(f"/invite out {removed.id}")
        await self.settle()
        code = await self.room_code(owner)
        await newcomer.says(f"/join {code}", "/leave", f"/join {code}")
        played = await self.new(owner, "easy pegs")
        await in_daily.guesses((await self.daily()).secret)
        async with emq.connect(self.game.app.settings.redis_url) as conn:
            await conn.queue(QUEUE).admin.pause()
            await owner.guesses(played.secret)
            await newcomer.guesses(miss(played))  # too late
            await self.game.taken()
            await conn.queue(QUEUE).admin.resume()
        await self.settle()

        self.room_game = await self.new(owner, "normal pegs 60")
        await owner.guesses(miss(self.room_game))
        await newcomer.guesses(miss(self.room_game, 2))
        await self.settle()
        await owner.says("/giveup", "/invite 5")

    async def finish_the_tenth_game(self, person: Participant) -> None:
        played = await self.new(person, "first")
        await person.guesses(miss(played), played.secret)
        await self.settle()
        await person.says("/coach", "/share picture")

    async def ask_for_help(self, person: Participant) -> None:
        """Ask the coach before and after the first guess, and take a hint."""
        self.consent = person.chat.messages[-1]
        await person.says("/coach yes")
        await self.settle()
        await person.guesses(miss(person.chat.played))
        await self.settle()
        await person.person.press(self.consent, person.chat.buttons[0])
        await person.says("/hint")
        await self.settle()
        await person.presses(person.chat.secret[0])  # the edit that shows a draft has a priority of its own

    async def ask_for_privacy(self, exporter: Participant, forgotten: Participant) -> None:
        """Both requests wait until a file is delivered."""
        # A real export has several files only beyond 10,000 rows, which are too many to load in every test.
        small_pages = partial(privacy_requests.export, limit=3)
        with mock.patch.multiple(privacy_requests, _MAX_ROWS_PER_FILE=1, export=small_pages):
            await exporter.says("/privacy export")
            await self.until(lambda: self.count("requests WHERE files > 0"))
        await forgotten.says("/privacy export")
        await self.until(lambda: self.count(f"notices WHERE kind = 'document' AND chat_id = {forgotten.id}"))
        await self.until(lambda: not self.count(f"requests WHERE player_id = {forgotten.id}"))
        await forgotten.says("/privacy forget yes")

    async def flood(self, person: Participant) -> None:
        secret = person.chat.secret
        await person.guesses(*(secret[::-1][shift:] + secret[::-1][:shift] for shift in range(len(secret))))
        await person.guesses(miss(person.chat.played, 2), miss(person.chat.played, 3))
        await self.game.taken()
