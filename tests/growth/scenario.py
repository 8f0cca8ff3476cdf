"""What is measured. New commands and sweep steps are included automatically.

A new action, API route or component fails the test until a scene here exercises it.
"""

from __future__ import annotations

import secrets
from collections.abc import Awaitable, Callable
from datetime import timedelta
from functools import partial

from bench.population import CODE, NEAR_MISS
from codemojex.bot.handlers import command_table
from codemojex.local.miniapp_client import MiniAppClient
from codemojex.monitoring.console.health import Snapshot
from codemojex.monitoring.prober import Prober
from codemojex.monitoring.queries import reports
from codemojex.play.views.leaderboards import Period
from codemojex.texts.deep_links import ALERTS_PREFIX, challenge_payload, daily_payload, game_payload
from codemojex.texts.steps import PLAY_AND_JOIN_COMMAND
from tests.growth.stage import Stage

Scene = Callable[[Stage], Awaitable[None]]
SCENES: list[Scene] = []

_CODE_NAMES = "apple banana grapes strawberry cherries"
_FRIEND_TOKEN = "SELECT token FROM friend_links WHERE player_id = :player"
_ROOM_CODE = (
    "SELECT code FROM rooms JOIN members ON room_id = id WHERE player_id = :player AND left_at IS NULL"
)
_CHALLENGE_CODE = "SELECT code FROM challenges WHERE player_id = :player"


def scene(function: Scene) -> Scene:
    SCENES.append(function)
    return function


async def play(stage: Stage) -> None:
    """Play every scene, in the order of this file."""
    for each in SCENES:
        stage.scene = each.__name__.replace("_", " ")
        await each(stage)


async def _now(change: Callable[[], None]) -> None:
    change()


async def _guess_in_app(stage: Stage, app: MiniAppClient, game_id: int, code: str) -> None:
    key = {"Idempotency-Key": secrets.token_urlsafe(12)}
    await stage.call(app, f"POST api/games/{game_id}/guesses", {"symbols": list(code)}, **key)


@scene
async def idle(stage: Stage) -> None:
    await _sweep(stage)
    prober = Prober(stage.game.app.watched)
    await stage.cycle("metrics", prober.metrics)
    await prober.close()
    read = stage.game.app.store.read
    await stage.cycle("console, health", partial(read, Snapshot.read))
    await stage.cycle("console, games", partial(read, partial(reports.open_games, limit=10)))


async def _sweep(stage: Stage) -> None:
    for step, _ in stage.game.app.sweeper._steps:
        await stage.cycle(step.__qualname__, partial(step, stage.game.clock()))


@scene
async def daily_in_chat(stage: Stage) -> None:
    ada = await stage.game.person("Ada")
    await stage.say(ada, "/start", "/daily", NEAR_MISS)
    for command in command_table():
        if command.name not in ("new", "leave"):  # these leave the daily
            await stage.say(ada, f"/{command.name}")
    await stage.say(ada, "/leave", "/daily", "/pin 1 🍎", "/unpin")
    for key in range(len(CODE)):
        await stage.tap(ada, rf"g:\d+:{key}:\d+")
    await stage.tap(ada, r"g:\d+:submit:\d+")
    game_id = await stage.last_game_id(ada)
    await stage.say(ada, "/daily", "/board", "/share", "/share picture", "/stats", "/coach", "/friends")
    await stage.say(ada, f"/start {game_payload(game_id)}", f"/stats game {game_id}")
    await stage.do("inline query", ada.asks_inline())
    await stage.say(ada, "/daily remind usual", "/daily zone Berlin", "/daily clock 12:01", "/daily remind")
    await stage.say(ada, "/daily remind off", "/daily remind 12:10")


@scene
async def daily_in_app(stage: Stage) -> None:
    app = stage.app(await stage.game.person("Bo"))
    game_id = (await stage.call(app, "POST api/daily"))["game"]["id"]
    await stage.watch(app, game_id, partial(_guess_in_app, stage, app, game_id, NEAR_MISS))
    await stage.call(app, f"PUT api/games/{game_id}/hints/1")
    await stage.call(app, f"PUT api/games/{game_id}/notes", {"crossed_out": [CODE[0]]})
    await stage.call(app, "GET api/session")
    await _guess_in_app(stage, app, game_id, CODE)
    for request in (
        "GET api/games/{}",
        "POST api/games/{}/share",
        "POST api/games/{}/review",
        "GET api/friends",
    ):
        await stage.call(app, request.format(game_id))
    await stage.call(app, "GET api/stats")


@scene
async def settled_daily(stage: Stage) -> None:
    player = await stage.generated_player("SELECT min(player_id) FROM finishes WHERE rank = 2 AND cracked")
    game_id = await stage.value("SELECT game_id FROM finishes WHERE rank = 2 AND cracked")
    await stage.say(
        player, "/stats games", f"/stats game {game_id}", f"/share {game_id}", f"/coach {game_id}"
    )
    await stage.say(player, "/verify", f"/start {game_payload(game_id)}", "/privacy export")
    app = stage.app(player)
    await stage.call(app, f"GET api/games/{game_id}")
    await stage.call(app, f"POST api/games/{game_id}/share")
    await stage.say(player, "/privacy forget no", "/privacy forget yes")

    async def merge_decisions() -> None:
        stage.game.app.watched.decision_keeper.wake()  # as each backup does

    await stage.cycle("merge the deletions and bans", merge_decisions)


@scene
async def leaderboards(stage: Stage) -> None:
    """This player has few points, and a rating in the lower half of the table."""
    player = await stage.generated_player(
        "SELECT min(player_id) FROM points JOIN seasons USING (scope, period, player_id) "
        "WHERE period = 'all' AND rating < 1500 AND points + unsettled_points < 200 AND player_id % 2 = 0"
    )
    for period in Period:
        await stage.say(player, f"/top {period}")
    await stage.call(stage.app(player), "GET api/leaderboard?period=month")
    await stage.say(player, "/stats")


@scene
async def friends(stage: Stage) -> None:
    host = await stage.generated_player(
        "SELECT min(id) FROM players WHERE id IN (SELECT player_id FROM friend_links) AND daily IS NOT NULL "
        "AND id NOT IN (SELECT player_id FROM days)"
    )
    await stage.say(host, "/friends invite new")
    token = await stage.value(_FRIEND_TOKEN, player=host.id)
    await stage.say(
        await stage.game.person("Ada"), f"/start {daily_payload(token)}", f"/friends accept {token}"
    )
    app = stage.app(await stage.game.person("Bo"))
    await stage.call(app, f"GET api/friend-links/{token}")
    results = (await stage.call(app, "POST api/friends", {"token": token}))["friends"]["results"]
    await stage.say(host, CODE, "/friends")
    key = next(row["key"] for row in results if not row["you"])
    await stage.call(app, f"DELETE api/friends/{key}")
    await stage.call(app, "POST api/friends", {"key": key})
    await stage.call(app, "PUT api/friend-link")
    await stage.call(app, "POST api/friend-link")


@scene
async def solo_and_duel_in_chat(stage: Stage) -> None:
    cy, di = await stage.game.person("Cy"), await stage.game.person("Di")
    await stage.say(cy, "/new ?", "/new", "/hint", "/coach yes", f"{NEAR_MISS}🍍", f"/guess {NEAR_MISS}")
    await stage.do("edit", cy.edits(CODE))
    await stage.say(cy, "/giveup yes", "/new", NEAR_MISS)
    await stage.tap(cy, r"g:\d+:hint:\d+")
    await stage.say(cy, "/giveup yes", "/new", _CODE_NAMES, "/share")
    await stage.say(di, f"/start {challenge_payload(await stage.value(_CHALLENGE_CODE, player=cy.id))}", CODE)
    duel_id = await stage.last_game_id(di)
    await stage.say(cy, f"/friends rival {duel_id}", "/rivals", f"/rematch {duel_id}", CODE)
    await stage.say(cy, f"/start {ALERTS_PREFIX}link", "/settings mode", "/settings mode pegs")
    await stage.do("block", cy.blocks())
    await stage.do("unblock", cy.unblocks())
    await stage.do("allow messages", cy.person.allow_messages())


@scene
async def solo_and_duel_in_app(stage: Stage) -> None:
    ed = await stage.game.person("Ed")
    app, rival = stage.app(ed), stage.app(await stage.game.person("Flo"))
    game_id = (await stage.call(app, "POST api/games", {}))["game"]["id"]
    await _guess_in_app(stage, app, game_id, CODE)
    await stage.call(app, f"POST api/games/{game_id}/share")
    code = await stage.value(_CHALLENGE_CODE, player=ed.id)
    duel_id = (await stage.call(rival, f"POST api/challenges/{code}"))["game"]["id"]
    await _guess_in_app(stage, rival, duel_id, NEAR_MISS)
    await stage.call(rival, f"POST api/games/{duel_id}/give-up")
    await stage.call(rival, f"GET api/friends?game={duel_id}")
    await stage.call(rival, f"POST api/games/{duel_id}/rematch")
    await stage.call(app, "GET api/settings")
    await stage.call(app, "PUT api/settings", {"named": True})
    await stage.call(app, "PUT api/reminder", {"enabled": True, "time": "20:00"})
    await ed.person.allow_messages()
    await stage.game.rest()
    await stage.execute("UPDATE players SET unreachable_at = seen_at WHERE id = :player", player=ed.id)
    await stage.call(stage.app(ed), "GET api/session")


@scene
async def room(stage: Stage) -> None:
    gus, hal, ivy = [await stage.game.person(name) for name in ("Gus", "Hal", "Ivy")]
    await stage.say(gus, "/invite", "/invite new", "/invite 5")
    code, app = await stage.value(_ROOM_CODE, player=gus.id), stage.app(ivy)
    await stage.say(hal, f"/join {code}")
    await stage.call(app, f"POST api/rooms/{code}/members")
    await stage.say(gus, "/invite start", NEAR_MISS)
    await stage.say(hal, CODE, "/leave")
    await stage.call(app, "POST api/room/games", {})
    await stage.call(app, "DELETE api/room")
    await stage.call(app, "PUT api/room")


@scene
async def group(stage: Stage) -> None:
    chat = await stage.do("add the bot", stage.game.group("Club", "Kim", "Lou", admins=["Jo"]))
    await stage.do("promote the bot", _now(chat.group.promote_bot))
    await stage.say(chat.jo, "/new", NEAR_MISS, f"try {NEAR_MISS[::-1]}", "/settings daily 12:10")
    for command in command_table():
        await stage.say(chat.kim, f"/{command.name}")
    await stage.execute("DELETE FROM sightings WHERE chat_id = :chat", chat=chat.id)
    await stage.call(stage.app(chat.lou, chat.app_link), "GET api/session")
    await stage.do("turn the page", chat.kim.forges(f"g:{await stage.last_game_id(chat.jo)}:page:1"))
    await stage.say(chat.kim, CODE, "/top", "/board")
    await stage.say(chat.jo, "/new 5", NEAR_MISS)

    stage.scene = "due work"  # this game's clock, the group's daily post and Ada's reminder
    stage.game.clock.forward(timedelta(minutes=15))
    await _sweep(stage)

    stage.scene = "group"
    await stage.tap(chat.kim, PLAY_AND_JOIN_COMMAND)
    await stage.do("tap an earlier release's Play", chat.lou.forges("/daily"))
    await stage.tap(chat.kim, "/daily join")
    await stage.tap(chat.lou, "/daily join")
    await stage.say(chat.jo, "/daily")
    await stage.say(chat.jo.alone, "/start " + chat.app_link.partition("startapp=")[2])
    await stage.tap(chat.jo, "/daily post")
    link = chat.messages[-1].keyboard[-1][0]["url"]
    for each in (link.replace("_join_", "_"), link):
        await stage.call(stage.app(chat.jo, each), "POST api/daily")
    await stage.do("reply to the post", chat.jo.replies(f"/guess {NEAR_MISS}"))
    await stage.say(chat.kim.alone, "/daily", CODE)

    stage.scene = "contest"  # yesterday is counted again with two of its players, and Lou's membership lapses
    room_id = await stage.value("SELECT id FROM rooms WHERE chat_id = :chat", chat=chat.id)
    for statement in (
        "INSERT INTO contestants SELECT :room, player_id, day, finished_at FROM days ORDER BY day, player_id LIMIT 2",
        "UPDATE contests SET open_day = (SELECT min(day) FROM days) WHERE room_id = :room",
        "UPDATE contestants SET seen_at = '2020-01-01 00:00:00' WHERE room_id = :room AND player_id = :lou",
    ):
        await stage.execute(statement, room=room_id, lou=chat.lou.id)
    await _sweep(stage)
    kim = {
        "kim": chat.kim.id,
        "at": f"{stage.game.clock() - timedelta(days=24, seconds=2):%Y-%m-%d %H:%M:%S}.000000",
    }
    await stage.execute("UPDATE contestants SET seen_at = :at WHERE player_id = :kim", **kim)
    await stage.cycle("renew a membership", stage.game.app.watched.bot.renewer.once)
    assert await stage.value("SELECT seen_at > :at FROM contestants WHERE player_id = :kim", **kim)
    await stage.say(chat.kim, "/top")
    await stage.say(chat.kim.alone, f"/daily leave {chat.id}")

    stage.scene = "group"
    supergroup = await stage.do("become a supergroup", chat.upgrades())
    await stage.do("remove the bot", _now(supergroup.group.remove_bot))
