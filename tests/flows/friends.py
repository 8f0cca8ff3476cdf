"""Steps that make people friends, and the reports that they then receive."""

from __future__ import annotations

import re
from datetime import timedelta

from tests.flows.dailies import crack_daily
from tests.support.wording import message_text

STOP = "/settings friends off"


async def link_of(player):
    await player.says("/friends invite")
    return payload_in(player.last)


def payload_in(text):
    return re.search(r"\?start(?:app)?=(\w+)", text)[1]


def add_button(name):
    return message_text("friends-button-add", name=name)


async def accept(player, payload, sender_name):
    await player.starts(payload)
    await player.presses(add_button(sender_name))


async def registered(game, *names):
    players = [await game.person(name) for name in names]
    for player in players:
        await player.starts()
    return players


async def friends_of_ada(game, *names):
    ada, *others = await registered(game, "Ada", *names)
    link = await link_of(ada)
    for other in others:
        await accept(other, link, "Ada")
    return ada, *others


def reports_of(player):
    return [message for message in player.chat.messages if message.callback_data(STOP)]


async def shared_daily(game, *names, guesses=6):
    """Return Ada's link, Ada, who has finished today's daily, and other players."""
    ada, *others = await registered(game, "Ada", *names)
    await crack_daily(game, ada, guesses)
    return await link_of(ada), ada, *others


async def friends_on_their_second_day(game, *names):
    players = await friends_of_ada(game, *names)
    game.clock.forward(timedelta(days=1))
    await game.sweep()
    return players
