"""What players do while releases are mixed. To cover a new feature, add a function with `@activity`.

New commands and Mini App routes are picked up automatically. `explore_every_command` also finds new buttons.
A new kind of notice fails the test until an activity causes it, or it is listed in `NOT_CAUSED`.
"""

from __future__ import annotations

import asyncio
import re
from collections.abc import Awaitable, Callable, Sequence
from itertools import chain

from codemojex.bot.commands import Command
from codemojex.bot.handlers import command_table
from codemojex.local.telegram import Group, Message
from codemojex.miniapp.routes import ROUTES
from tests.compat.rolling.cluster import BOTS
from tests.compat.rolling.players import Crowd, Player, callback_data

Activity = Callable[[Crowd], Awaitable[None]]
ACTIVITIES: list[Activity] = []

NOT_CAUSED = {
    "safe": "needs an outage of the queue server",
    "late": "needs a guess that loses a race with the winning one",
    "remind_ask": "is written only by releases before 0.2.0",
    "coach_waits": "needs an overloaded coach",
    "coach_fails": "needs a coach that fails",
}
"""The kinds of notices that no activity causes, each with the reason."""


def activity(function: Activity) -> Activity:
    ACTIVITIES.append(function)
    return function


@activity
async def play_alone(crowd: Crowd) -> None:
    ada = await crowd.player()
    await ada.say("/new easy")
    game = await ada.game()
    await ada.tap_guess(game)
    await ada.tap(r"g:\d+:hint:.+")
    await ada.say("/coach yes")
    await ada.win()
    await ada.say("/coach")
    await ada.say("/privacy export")
    await ada.sees("a file", lambda message: "document" in message.raw)


@activity
async def challenge_and_rematch(crowd: Crowd) -> None:
    ada, bo = await asyncio.gather(crowd.player(), crowd.player())
    await ada.say("/new easy")
    await ada.win()
    await ada.say("/share")
    await bo.say(f"/start {await ada.link('c_')}")
    await bo.win()
    await ada.tap(r"/rematch \d+")
    rematch = await ada.win()
    await bo.tap(f"/rematch {rematch.id}")
    assert (await bo.win()).secret == rematch.secret


@activity
async def play_in_a_room(crowd: Crowd) -> None:
    ada, bo, cy = await asyncio.gather(crowd.player(), crowd.player(), crowd.player())
    await ada.say("/invite")
    link = await ada.link("r_")
    await bo.say(f"/start {link}")
    await cy.say(f"/start {link}")
    await cy.say("/daily")
    await ada.tap("/invite start")
    await bo.guess(await bo.game())
    await ada.win()
    await bo.say("/leave")
    await ada.say(f"/invite out {cy.id}")


@activity
async def play_in_a_group(crowd: Crowd) -> None:
    ada, bo = await asyncio.gather(crowd.player(), crowd.player())
    group = crowd.group(ada, bo)
    await ada.say("/new easy", group)
    game = await ada.game(group)
    await ada.guess(game, where=group)
    await bo.guess(game, where=group)
    await bo.say("/hint", group)
    await bo.say("/giveup", group)
    await ada.win(group)


@activity
async def play_the_daily(crowd: Crowd) -> None:
    ada = await crowd.player()
    await ada.say("/daily")
    await ada.win()
    await ada.say("/share picture")
    await ada.sees("a picture", lambda message: "photo" in message.raw)


@activity
async def compare_the_daily_with_a_friend(crowd: Crowd) -> None:
    """Each step is sent twice, so that both bots handle it."""
    ada = await crowd.player()
    await ada.say("/daily")
    await ada.win()
    for _ in BOTS:
        await ada.say("/share")
    tokens = re.findall(r"=daily_(\w+)", "\n".join(message.text for message in ada.received()))
    bo = await crowd.player()
    for _ in BOTS:
        await bo.say(f"/start daily_{tokens[0]}")
    offer = f"/friends accept {tokens[0]}"
    message = await bo.sees("an offer to compare", lambda each: offer in callback_data(each))
    for _ in BOTS:
        await bo.press(message, offer)
    await bo.guess(await bo.game())
    await bo.win()
    for _ in BOTS:
        await ada.say("/friends")
    await ada.sees("a report about the friend", lambda each: "/settings friends off" in callback_data(each))
    await ada.sees("the friend's result", lambda each: re.search(rf"{bo.name}\D+2\b", each.text))


@activity
async def join_a_contest_and_lapse(crowd: Crowd) -> None:
    """Both bots handle a tap on Join, whichever release has sent the post."""
    ada = await crowd.player()
    group = crowd.group(ada)
    await ada.say("/daily", group)
    post = await ada.sees("the post", lambda each: "/daily join" in callback_data(each), group)
    for _ in BOTS:
        await ada.press(post, "/daily join", group)
    await ada.say("/daily")
    await ada.win()
    await ada.sees("the result on the post", lambda each: ada.name in each.text, group)
    assert await crowd.observer.rows(
        "UPDATE contestants SET seen_at = now() - interval '31 days' WHERE player_id = %s RETURNING 1", ada.id
    )
    await ada.sees("the lapse", lambda each: "30 days" in each.text)


@activity
async def play_in_the_mini_app(crowd: Crowd) -> None:
    ada = await crowd.player()
    app = ada.open_app()
    game = await crowd.game((await app.call("POST", "api/games", {"level": "easy"}))["game"]["id"])
    await app.call("PUT", f"api/games/{game.id}/notes", {"crossed_out": [game.keys[0]]})
    assert (await ada.guess_in_app(app, game))["notes"]["crossed_out"] == [game.keys[0]]
    assert (await ada.guess_in_app(app, game, game.secret))["ending"]
    for route in ROUTES:
        if not route.streams:
            path = re.sub(r"\{\w+\}", "1", route.path.replace("{id}", str(game.id)))
            response = await app.send(route.method, path, {} if route.takes_body else None)
            assert response.status < 500, route.name


@activity
async def get_a_reminder(crowd: Crowd) -> None:
    ada = await crowd.player()
    await ada.say("/daily remind 6am")  # earlier than the time in DAILY_TZ, which is about noon
    seen = len(ada.received())
    await crowd.observer.rows("UPDATE reminders SET due_at = now() WHERE player_id = %s RETURNING 1", ada.id)
    await crowd.observer.until({ada.id}, "a reminder", lambda: ada.received()[seen:])


@activity
async def send_every_command(crowd: Crowd) -> None:
    ada = await crowd.player()
    for command in command_table():
        await ada.say(f"/{command.name}")


async def explore_every_command(crowd: Crowd) -> None:
    """Send each command with each of its completions, in private and in a group, and tap each kind of button."""
    tapped: set[tuple[bool, str]] = set()

    async def explore(commands: Sequence[Command], in_group: bool) -> None:
        ada = await crowd.player()
        where = crowd.group(ada) if in_group else None
        await ada.say("/new easy", where)
        await ada.guess(await ada.game(where), where=where)
        for command in commands:
            await ada.say(f"/{command.name}", where)
            for typed, groups in command.completions.items():
                for word in chain(*groups):
                    await ada.say(f"/{command.name} {typed} {word}", where)
        while button := untapped(ada, where):
            await ada.press(*button, where)

    def untapped(player: Player, where: Group | None) -> tuple[Message, str] | None:
        for message in player.received(where):
            for data in callback_data(message):
                kind = where is None, re.sub(r"\d+", "", " ".join(data.split()[:3]))
                # Forgetting a player and submitting a draft would change the guesses that the test expects.
                if kind not in tapped and data != "/privacy forget yes" and ":submit:" not in data:
                    tapped.add(kind)
                    return message, data
        return None

    table = list(command_table())
    await asyncio.gather(*(explore(table[n::6], in_group) for n in range(6) for in_group in (False, True)))
