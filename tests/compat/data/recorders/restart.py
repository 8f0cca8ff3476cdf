"""Restart on recorded data, and write down what the players then see.

Usage: python -m recorders.restart DATABASE_URL REDIS_URL REPORT_FILE DOWNTIME_S RESULT_FILE

The tests call the same functions with the current version and compare the results.
"""

from __future__ import annotations

import asyncio
import contextlib
import dataclasses
import json
import sys
from collections.abc import AsyncIterator
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any
from unittest import mock

import emq
from codemojex.local.telegram import LocalTelegram, Message, Options
from codemojex.testing.game import Game
from codemojex.testing.participants import Participant
from codemojex.testing.setup import Servers, Setup, running_game

from .stage import QUEUE, select

COMMANDS = ("/verify", "/stats", "/stats games", "/rivals", "/friends", "/top today", "/top week", "/top all")

_ABOVE_RECORDED_IDS = 1_000_000

_APP_GAMES = """
SELECT DISTINCT guesses.player_id, games.id, coachings.review IS NOT NULL AS reviewed, rooms.kind
FROM guesses JOIN games ON games.id = guesses.game_id JOIN rooms ON rooms.id = games.room_id
LEFT JOIN coachings ON coachings.game_id = games.id AND coachings.player_id = guesses.player_id
WHERE guesses.player_id > 0 AND (guesses.in_app OR games.state = 'open')
ORDER BY 1, 2
"""


@contextlib.asynccontextmanager
async def restarted(report: dict[str, Any], servers: Servers, downtime: timedelta) -> AsyncIterator[Game]:
    """Run the whole system with default settings, and yield it once it has finished the work in flight."""
    players = select(servers.database_url, "SELECT * FROM players WHERE id > 0 ORDER BY id")

    def same_telegram(options: Options) -> LocalTelegram:
        """Continue the recorded Telegram: same bot, same chats, later ids."""
        telegram = LocalTelegram(report["token"], options=options)
        for counter in ("update", "message"):
            telegram.world.counters.advance_past(counter, _ABOVE_RECORDED_IDS)
        people = [telegram.person(each.first_name, each.id, each.language, known=True) for each in players]
        for person, row in zip(people, players, strict=True):
            person.user = dataclasses.replace(person.user, last_name=row.last_name, username=row.username)
        telegram.group(members=people[1:], owner=people[0], known=True, **report["group"])
        for message in map(Message, report.get("messages_to_edit", ())):
            telegram.chat(message.raw["chat"]["id"]).keep(message, 1_000)
        return telegram

    async with emq.connect(servers.redis_url) as conn:
        for name in (QUEUE, f"{QUEUE}.coach"):
            await conn.queue(name).admin.resume()
    at = datetime.fromisoformat(report["stopped_at"]) + downtime
    setup = Setup(secret=None, at=at, miniapp="app_link" in report)
    with mock.patch("codemojex.testing.setup.LocalTelegram", same_telegram):
        async with running_game(setup, servers) as game:
            for player in players:
                await game.person(player.first_name, id=player.id)
            await game.sweep()  # includes retention
            yield game


async def person_with(game: Game, id: int) -> Participant:
    return await game.person(game.name_of(id))


async def chat_text(game: Game, chat_id: int) -> str:
    """Return everything that the bot has sent to a private chat since the restart."""
    return "\n\n".join((await person_with(game, chat_id)).chat.texts)


async def ask_the_api(game: Game, requests: list[dict[str, Any]]) -> list[Any]:
    """Send each request as its player, and return the responses."""
    clients, responses = {}, []
    for request in requests:
        launch = request["player_id"], request["link"]
        if launch not in clients:
            app = await (await person_with(game, request["player_id"])).open_app(request["link"])
            await app.close()
            clients[launch] = app.client
        responses.append(await clients[launch].call(request["method"], request["path"]))
    return responses


def _api_requests(report: dict[str, Any], database_url: str) -> list[dict[str, Any]]:
    """List the requests that read the open games, the games played in the Mini App, and their players."""
    requests: dict[tuple[int, str | None, str, str], None] = {}
    for player_id, game_id, reviewed, kind in select(database_url, _APP_GAMES):
        link = report["app_link"]["link"] if kind == "group" else None
        for path in ("api/session", "api/stats", "api/friends", "api/settings", f"api/games/{game_id}"):
            requests[player_id, link, "GET", path] = None
        if reviewed:
            requests[player_id, link, "POST", f"api/games/{game_id}/review"] = None
    return [dict(zip(("player_id", "link", "method", "path"), each, strict=True)) for each in requests]


async def main(
    database_url: str, redis_url: str, report_file: str, downtime_s: str, result_file: str
) -> None:
    report = json.loads(Path(report_file).read_text("utf-8"))
    pending = select(
        database_url, "SELECT id, chat_id FROM notices WHERE sent_at IS NULL AND failure IS NULL"
    )
    servers = Servers(redis_url, QUEUE, database_url, Path.cwd())
    async with restarted(report, servers, timedelta(seconds=float(downtime_s))) as game:
        delivered = select(
            database_url, "SELECT id FROM notices WHERE sent_at IS NOT NULL AND failure IS NULL"
        )
        result: dict[str, Any] = {
            "delivered": sorted({each.id for each in pending} & {each.id for each in delivered}),
            "chats": {
                id: await chat_text(game, id) for id in sorted({each.chat_id for each in pending}) if id > 0
            },
        }
        print("idle", flush=True)  # `record` now reads the tables
        await asyncio.to_thread(sys.stdin.read)

        result["requests"] = _api_requests(report, database_url)
        result["responses"] = await ask_the_api(game, result["requests"])
        result["replies"] = {}
        for player in report["players"]:
            person = await person_with(game, player["id"])
            for command in COMMANDS:
                await person.says(command)
                result["replies"].setdefault(person.name, {})[command] = person.last
        audit = await game.audit()
        assert audit.holds, audit.violations
        assert not (errors := game.log.at_least("error", "critical")), errors
    Path(result_file).write_text(json.dumps(result, ensure_ascii=False), "utf-8")


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
