"""The API requests that take Ada out of her room. Each function prepares one, and returns its path."""

from __future__ import annotations

from tests.flows.steps import crack


async def challenge(game, api):
    cy = await game.person("Cy")
    await cy.says("/new")
    await crack(cy)
    link = (await api.ok(cy, "POST", f"api/games/{cy.chat.played.id}/share"))["link"]
    return f"api/challenges/{link.rpartition('=c_')[2]}"


async def rematch(game, api):
    ada = await game.person("Ada")
    duel = (await api.ok(ada, "POST", await challenge(game, api)))["game"]
    await game.rest()
    await crack(ada)
    return f"api/games/{duel['id']}/rematch"


async def another_room(game, api):
    code = (await api.ok(await game.person("Cy"), "PUT", "api/room"))["room"]["code"]
    return f"api/rooms/{code}/members"
