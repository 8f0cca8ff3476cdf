"""No button that the bot offers is refused, and none overwrites a result. The buttons are found by crawling."""

from __future__ import annotations

import re

import pytest

from codemojex.bot.turn import Turn
from tests.flows.crawler import Crawler

SECRET, WRONG = "🍌🍎🍇🍓", "🍎🍌🍇🍒"
# Each of these leads into a tree of its own, which is explored only from the situation that names it.
TREES = frozenset(
    {"/new", "/daily", "/help", "/rules", "/settings", "/stats", "/top", "/share", "/invite", "/board"}
)

KEYS = frozenset(f"g:#:{key}" for key in ("#:#", "#:#:x", "del:#", "clear:#", "submit:#", "last:#"))
"""These keys work the same on every board, so they are pressed only in the situations that list them."""

pytestmark = pytest.mark.game(usual="", secret=SECRET, dice=3)


def alone(*lines):
    async def play(game, name):
        person = await game.person(name)
        await person.says(*lines)
        return person

    return play


def in_group(*lines, friend=None):
    async def play(game, name):
        group = await game.group(f"Group of {name}", "Bo", admins=[name])
        await group.bo.says("/new", WRONG)
        await group[name].says(*lines)
        if friend:
            await group.bo.says(friend)
        return group[name]

    return play


def in_room(*lines, plays=True, friend_says=None):
    async def play(game, name):
        owner = await alone("/invite")(game, name)
        friend = await alone(f"/start {payload(owner)}")(game, f"Friend of {name}")
        if plays:
            await friend.says("/new", WRONG)
        await owner.says(*lines)
        if friend_says:
            await friend.says(friend_says)
        return owner

    return play


def challenged(*lines):
    async def play(game, name):
        rival = await alone("/new", WRONG, SECRET, "/share")(game, f"Rival of {name}")
        return await alone(f"/start {payload(rival)}", *lines)(game, name)

    return play


async def daily_won(game, name):
    person = await alone("/daily")(game, name)
    await person.guesses(person.chat.secret)
    return person


def payload(person):
    return re.findall(r"\?start=(\w+)", "\n".join(person.chat.texts))[-1]


SITUATIONS = {
    "start": (alone("/start"), {"/help", "/rules"}),
    "levels": (alone("/new ?"), set()),
    "new game": (alone("/new"), set()),
    "game in progress": (alone("/new", WRONG), KEYS),
    "second game refused": (alone("/new", WRONG, "/new easy"), set()),
    "coach": (alone("/new", WRONG, "/coach"), set()),
    "win": (alone("/new", WRONG, SECRET), {"/share"}),
    "blind win": (alone("/new blind", SECRET), set()),
    "given up unplayed": (alone("/new", "/giveup yes"), set()),
    "daily": (alone("/daily"), set()),
    "daily won": (daily_won, {"/share", "/daily"}),
    "challenge": (challenged(), set()),
    "challenge won": (challenged(SECRET), set()),
    "room": (in_room("/invite", plays=False), {"/invite"}),
    "room game": (in_room(WRONG), set()),
    "room vote": (in_room(WRONG, "/giveup"), set()),
    "room vote by a friend": (in_room(WRONG, friend_says="/giveup"), set()),
    "room game won": (in_room(SECRET), set()),
    "group game": (in_group(WRONG[::-1]), KEYS),
    "group game won": (in_group(SECRET), set()),
    "group vote": (in_group(WRONG[::-1], friend="/giveup"), set()),
    "group settings": (in_group(SECRET, "/settings"), {"/settings"}),
    "settings": (alone("/settings"), {"/settings", "/daily"}),
    "stats": (alone("/new", SECRET, "/stats"), {"/stats", "/top"}),
    "privacy": (alone("/privacy forget"), set()),
}


@pytest.mark.sampled(3)
@pytest.mark.parametrize("name", SITUATIONS)
async def test_no_button_is_refused_or_overwrites_a_result(game, monkeypatch, name):
    situation, explored = SITUATIONS[name]
    refusals, refuse = [], Turn.refuse
    monkeypatch.setattr(Turn, "refuse", lambda turn, why: (refusals.append(why), refuse(turn, why)))

    crawler = Crawler(game, situation, TREES - explored, refusals, pressed=set(KEYS - explored))

    await crawler.run()

    assert len(crawler.pressed - KEYS) >= 1
