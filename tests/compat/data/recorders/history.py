"""Play several months of games, crash with work in flight, and write down what the players exported.

Usage: python -m recorders.history DATABASE_URL REDIS_URL REPORT_FILE SPARE_REDIS_URL

The scenes must put a value into every column of every table; `record` fails if they do not.
"""

from __future__ import annotations

import asyncio
import dataclasses
import json
import os
import re
import socket
import sys
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any
from unittest import mock

import aiohttp
import redis.asyncio

from codemojex.local.telegram import LocalTelegram
from codemojex.play.lifecycle import daily_ending
from codemojex.testing.setup import Servers, Setup, running_game

from .in_flight import InFlight
from .mini_app import MiniAppScenes
from .stage import QUEUE, Stage, miss

END = datetime(2026, 6, 11, 10, tzinfo=UTC)
PLAYERS = {"Ada": 7001, "Bo": 7002, "Вера": 7003, "Dee": 7004, "Eli": 7005, "Fay": 7006}

# Days before END. Consecutive days make streaks. Retention expires only the first day, so the data has both 130
# complete days and the totals of expired games.
DAYS_AGO = (150, 130, 129, 128, 95, 60, 20, 3, 1, 0)
SETTINGS = {"games_kept_days": 140, "notices_kept_days": 140, "guesses_per_second": 1}

MODES = ("classic", "pegs", "blind")
LEVELS = ("easy", "normal", "hard")


class History(Stage):
    """The scenes that are over when the recording stops, and the games that they leave open."""

    async def play(self) -> dict[str, Any]:
        """Play every scene and return the report."""
        await self.meet()
        app = MiniAppScenes(self.game, self.database_url)
        for number, days_ago in enumerate(DAYS_AGO):
            if days_ago == 0:
                # The recording stops while yesterday's daily has its results, but its ending is not announced yet.
                mock.patch.object(daily_ending, "_announce", return_value=None).start()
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
            elif days_ago == 20:
                await app.play_a_rivalry(self.ada, self.vera)
                await self.ask_the_coach_in_a_topic()
                await self.lose_chats()
                await self.send_a_poison_update()
            elif days_ago == 3:
                await self.choose_preferences()
                await self.add_friends()
                await self.visit_the_group()
                await self.win_a_contest()
            elif days_ago == 1:
                await self.play_in_the_forum()
                await self.group.ada.says("/settings daily 18:00")  # counts today's post as idle again
        await self.leave_games_open()
        await app.leave_games_open(self.vera, self.group.ada)
        return await self.report() | app.report

    async def meet(self) -> None:
        self.people = [
            await self.game.person(
                name, id=id, language="en" if name.isascii() else "ru", username=f"user{id}"
            )
            for name, id in PLAYERS.items()
        ]
        self.ada, self.bo, self.vera, self.dee, self.eli, self.fay = self.people
        self.dee.person.user = dataclasses.replace(self.dee.person.user, last_name="Ó Briain")
        for person in self.people:
            await person.starts()
        self.group = await self.game.group("Club", "Bo", "Вера", admins=["Ada"])
        forum = await self.game.group("Forum", "Eli", admins=["Bo"], forum=True)
        self.topic = await forum.opens_topic("Games")

    async def kill_a_starting_bot(self, redis_url: str) -> None:
        """Leave heartbeats and a readiness check, which need a real process. There must be no games yet."""
        with socket.create_server(("127.0.0.1", 0)) as probe:
            ops = f"127.0.0.1:{probe.getsockname()[1]}"
        async with LocalTelegram(self.game.telegram.token) as telegram, aiohttp.ClientSession() as http:
            telegram.hang("getUpdates", times=1_000)
            bot = await self.start("up", TELEGRAM_API_URL=telegram.url, REDIS_URL=redis_url, OPS_LISTEN=ops)
            try:
                await self.until(lambda: self.count("heartbeats WHERE reason <> ''"))
                (await http.get(f"http://{ops}/ready")).close()
            finally:
                bot.kill()
                await bot.wait()

    async def invite_the_operator(self) -> None:
        """Leave an invitation open, as `codemojex alerts` does while it waits."""
        async with LocalTelegram(self.game.telegram.token) as telegram:
            command = await self.start("alerts", TELEGRAM_API_URL=telegram.url)
            try:
                await self.until(lambda: self.count("monitor_state"))
            finally:
                command.kill()
                await command.wait()

    async def play_daily(self) -> None:
        for misses, person in enumerate((self.ada, self.vera)):
            await person.says("/daily")
            daily = await self.daily()
            await self.guess(person, *[miss(daily)] * misses, daily.secret)
            await person.says("/leave")

    async def play_ordinary_games(self, number: int) -> None:
        solo = await self.new(self.ada, f"{LEVELS[number % 3]} {MODES[number % 2]}")
        await self.guess(self.ada, miss(solo))
        if number % 3 == 1:
            await self.ada.says("/hint")
        await self.guess(self.ada, solo.secret)

        shared = await self.new(self.group.ada, f"normal {MODES[number % 3]} animals 5")
        await self.guess(self.group["Вера"], miss(shared))
        await self.guess(self.group["Bo" if number % 2 else "Ada"], shared.secret)
        await self.game.pass_time(minutes=6)  # a blind game ends on its clock

    async def end_games_without_a_winner(self) -> None:
        abandoned = await self.new(self.dee, "hard classic")
        await self.guess(self.dee, miss(abandoned))
        await self.dee.says("/giveup", "/giveup yes")

        lost = await self.new(self.eli, "normal pegs")
        for symbols in (lost.secret, lost.secret[::-1], lost.secret[::2] + lost.secret[1::2]):
            for shift in range(1, 5):
                await self.guess(self.eli, symbols[shift:] + symbols[:shift])

        expired = await self.new(self.topic.bo, "easy classic 5")
        await self.guess(self.topic.eli, miss(expired))
        await self.game.pass_time(minutes=6)

    async def play_with_friends(self) -> None:
        await self.bo.says("/invite")
        code = re.findall(r"=r_(\w+)", json.dumps(self.bo.chat.messages[-1].raw))[0]
        await self.fay.says(f"/join {code}")
        played = await self.new(self.bo, "normal classic")
        await self.guess(self.fay, miss(played))
        await self.guess(self.bo, played.secret)
        await self.bo.says("/leave")
        await self.fay.says("/privacy forget yes")
        self.people.remove(self.fay)

    async def share_a_code(self) -> None:
        played = await self.new(self.bo, "normal pegs")
        await self.guess(self.bo, played.secret)
        await self.bo.says("/coach", "/share")
        await self.vera.starts(re.findall(r"=(c_\w+)", json.dumps(self.bo.chat.messages[-1].raw))[0])
        await self.guess(self.vera, self.vera.chat.secret)

    async def play_every_level(self) -> None:
        for options in ("first pegs", "expert classic food", "normal blind"):
            played = await self.new(self.bo, f"{options} 5")
            await self.guess(self.bo, miss(played), played.secret)
            await self.game.pass_time(minutes=6)

    async def ask_the_coach_in_a_topic(self) -> None:
        played = await self.new(self.eli, "first pegs")
        await self.guess(self.eli, miss(played), played.secret)
        self.game.telegram.allow_topics()
        await self.eli.person.say(None, "/coach", topic=self.eli.person.topic("Lessons"))
        await self.game.rest()

    async def lose_chats(self) -> None:
        """A group becomes a supergroup and removes the bot. Players block it, and the operator bans one."""
        old = await self.game.group("Old club", admins=["Dee"])
        await self.guess(old.dee, (await self.new(old.dee)).secret)
        (await old.upgrades()).group.remove_bot()

        uma, val = [await self.game.person(name, id=id) for name, id in (("Uma", 7901), ("Val", 7902))]
        await val.starts()
        played = await self.new(uma)
        async with self.game.paused():
            await self.guess(uma, miss(played))
            await self.game.taken()
            self.game.telegram.fail_next(None, uma.id, 403, times=1_000)
        self.game.telegram.fail_next(None, val.id, 403, times=1_000)
        await self.command("broadcast", "Hello", "--ru", "Привет", "--yes")
        await self.game.sweep()
        await self.command("player", "ban", str(val.id))

    async def send_a_poison_update(self) -> None:
        sender = {"id": self.dee.id, "first_name": self.dee.name, "is_bot": False}
        chat = {"id": self.dee.id, "type": "private"}
        message = {"message_id": 1, "date": "today", "chat": chat, "from": sender, "text": "/stats"}
        self.game.telegram.inject({"message": message})
        await self.game.rest()

    async def choose_preferences(self) -> None:
        await self.ada.says("/settings mode classic", "/settings name shown")
        await self.ada.says("/daily zone Europe/Berlin", "/daily remind 20:00")
        await self.bo.says("/daily zone UTC+5:30", "/daily remind usual")
        await self.eli.says("/daily remind 21:00")  # and ignores the reminders
        await self.vera.says("/settings language en", "/settings reader on")
        await self.dee.says("/settings mode blind", "/settings news off")
        await self.group.ada.says("/settings mode pegs", "/settings level hard", "/settings daily 18:00")
        await self.topic.bo.says("/settings language ru", "/settings theme food")

    async def add_friends(self) -> None:
        """Two players accept Ada's link, and she removes one. Bo's request to a rival stays unanswered."""
        await self.ada.says("/friends invite")
        [token] = re.findall(r"=daily_(\w+)", self.ada.last)
        await self.vera.starts(f"daily_{token}")
        for person in (self.vera, self.dee):
            await person.says(f"/friends accept {token}")
        await self.ada.says("/friends edit")
        await self.ada.presses(next(label for label in self.ada.chat.buttons if self.dee.name in label))
        await self.bo.says("/friends")
        await self.bo.presses(next(label for label in self.bo.chat.buttons if self.vera.name in label))

    async def visit_the_group(self) -> None:
        """Dee joins and leaves, which the bot remembers."""
        self.group.group.join(self.dee.person)
        self.group.group.leave(self.dee.person)
        await self.game.rest()

    async def play_in_the_forum(self) -> None:
        """Bo enters the daily from the group's post. In a topic, Eli's guess comes just after the winning one."""
        await self.game.pass_time(hours=9)
        await self.group.bo.presses(self.group.buttons[0])
        await self.bo.starts(self.group.bo.link.partition("=")[2])
        await self.guess(self.bo, (await self.daily()).secret)
        await self.bo.says("/leave")

        played = await self.new(self.topic.bo, "easy pegs")
        async with self.game.paused():
            await self.guess(self.topic.bo, played.secret)
            await self.guess(self.topic.eli, miss(played))

    async def win_a_contest(self) -> None:
        """Xan joins the group's contest and wins the day with a hint."""
        xan = await self.game.person("Xan", id=7904)
        self.group.group.join(xan.person)
        await self.group.add(xan).says("/daily join")
        await xan.says("/daily")
        await self.guess(xan, miss(await self.daily()))
        await xan.says("/hint")
        await self.guess(xan, (await self.daily()).secret)

    async def leave_games_open(self) -> None:
        solo = await self.new(self.ada, "normal classic")
        await self.ada.composes(miss(solo))
        await self.ada.says("/hint", f"/pin 1 {solo.secret[0]}")
        for symbol in solo.secret[1:3]:  # a draft; the hint may have placed one of the two
            await self.ada.presses(symbol)

        await self.eli.says("/daily")
        await self.guess(self.eli, miss(await self.daily()))

        await self.new(self.bo, "easy pegs")
        await self.guess(self.dee, miss(await self.new(self.dee, "hard blind 60")))
        await self.dee.edits("An edited message is refused")

        shared = await self.new(self.group.ada, "normal classic 60")
        for shift, name in enumerate(("Ada", "Bo", "Вера"), start=1):
            await self.guess(self.group[name], miss(shared, shift))
        await self.group.bo.says("/giveup")  # one vote of three
        await self.group.ada.says("/new easy animals")
        await self.group.ada.presses(self.group.buttons[-1])  # plays it after the open game

        wyn = await self.game.person("Wyn", id=7903)  # leaves a pseudonym in the open daily
        await wyn.says("/daily")
        await self.guess(wyn, miss(await self.daily()))
        await wyn.says("/privacy forget yes")

    async def report(self) -> dict[str, Any]:
        players = []
        for person in self.people:
            await person.says("/privacy export")
            [file] = [each for each in person.chat.messages if "document" in each.raw]
            export = json.loads(self.game.document(file))
            players.append({"name": person.name, "id": person.id, "export": export})
        return {
            "token": self.game.telegram.token,  # of the local Telegram; the database is bound to it
            "players": players,
            "group": {"id": self.group.id, "title": self.group.title},
        }


async def copy_queue_owners(source_url: str, target_url: str) -> None:
    """Copy the owner records, which only a real process writes."""
    async with redis.asyncio.from_url(source_url) as source, redis.asyncio.from_url(target_url) as target:
        keys = await source.keys("*:codemojex.owner")
        assert keys, "the bot has claimed no queue"
        for key in keys:
            await target.hset(key, mapping=await source.hgetall(key))


async def main(database_url: str, redis_url: str, report_file: str, spare_redis_url: str) -> None:
    setup = Setup(secret=None, dice=1, at=END - timedelta(days=DAYS_AGO[0]), settings=SETTINGS, miniapp=True)
    async with running_game(setup, Servers(redis_url, QUEUE, database_url, Path.cwd())) as game:
        history = History(game, database_url)
        try:
            await history.kill_a_starting_bot(spare_redis_url)
            await copy_queue_owners(spare_redis_url, redis_url)
            await history.invite_the_operator()
            await history.command("audit")
            report = await history.play()
            in_flight = InFlight(game, database_url)
            await in_flight.play(history.bo, history.eli, redis_url)
        finally:
            print(game.transcript, flush=True)
        report |= {"stopped_at": game.clock().isoformat(), "messages_to_edit": [in_flight.consent.raw]}
        Path(report_file).write_text(json.dumps(report, ensure_ascii=False), "utf-8")
        os._exit(0)  # a graceful stop would settle the work in flight


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
