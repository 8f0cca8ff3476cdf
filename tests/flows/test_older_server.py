"""An operator's own Bot API server may be older than python-telegram-bot, or send a reply that cannot be read."""

from __future__ import annotations

import json

import pytest

from tests.support.wording import has_message


@pytest.mark.game(miniapp=True)
async def test_a_restricted_member_opens_the_app_on_bot_api_9(game):
    game.telegram.set_api_version(9, 0)
    group = await game.group("Fruit", "Bo", admins=["Ada"], supergroup=True)
    group.group.promote_bot()
    group.group.restrict(group.bo.person)
    await group.ada.says("/new")

    app = await group.bo.open_app()

    await app.guess(group.secret)
    assert group.winner == "Bo"


@pytest.mark.parametrize(
    ("status", "body"),
    [
        (200, {"ok": True, "result": [{"status": "creator"}]}),
        (429, {"ok": False, "error_code": 429, "description": "Wait", "parameters": {"retry_after": "long"}}),
    ],
    ids=["result", "error"],
)
async def test_an_unreadable_list_of_admins_does_not_stop_any_chat(game, status, body):
    group, cy = await game.group("Fruit", "Bo", admins=["Ada"]), await game.person("Cy")
    game.telegram.intercept(json.dumps(body), "getChatAdministrators", status=status)

    async with game.hurry():
        await group.ada.says("/settings")
        await cy.says("/ping")

    assert has_message(cy.last, "ping")
    assert has_message(group.last, "settings-of-admins")
    await group.ada.says("/settings")
    assert has_message(group.last, "settings-tap")
