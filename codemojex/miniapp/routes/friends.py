"""Routes that compare the daily with friends, and add and remove them."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Self

from aiohttp import web
from pydantic import Field, model_validator

from codemojex.miniapp import serializers
from codemojex.miniapp.bodies import Body
from codemojex.miniapp.call import CODE_PATTERN, Call
from codemojex.miniapp.responses import json_response
from codemojex.miniapp.routes.games import advice_if_left_out
from codemojex.miniapp.serializers import Json, links_open_app
from codemojex.play.actions import contests, friends
from codemojex.play.actions.types import MAX_FRIENDS, Contact
from codemojex.texts.contests import membership_lines
from codemojex.texts.deep_links import daily_link
from codemojex.texts.markup import to_plain_text


class NewFriend(Body):
    """The request body that adds a friend, given their link's token, their key in a list, or a duel with them."""

    token: str | None = Field(None, pattern=CODE_PATTERN)
    key: str | None = Field(None, pattern=CODE_PATTERN)
    game_id: int | None = Field(None, gt=0, lt=2**63)

    @model_validator(mode="after")
    def _require_one_field(self) -> Self:
        if sum(value is not None for value in (self.token, self.key, self.game_id)) != 1:
            raise ValueError("exactly one of token, key and game_id is required")
        return self


async def get_friends(call: Call) -> web.Response:
    """Return today's comparison, with the player's requests and suggestions.

    If the query names a game, also return the keys of their opponents in it.
    """
    game_id = call.query_number("game")
    opponent_keys = [] if game_id is None else await call.run(friends.opponent_keys, game_id)
    return json_response({"friends": await _load_friends(call), "opponents": opponent_keys})


async def get_inviter(call: Call) -> web.Response:
    """Return the sender of a friend link, if the player could add them.

    The name is null if the link is invalid, or if its sender is the player or already their friend.
    """
    offer = await call.run(friends.inspect_link, call.code())
    name = offer.sender and serializers.name(offer.sender.name, call.language)
    return json_response({"name": name, "valid": offer.is_valid})


async def add_friend(call: Call) -> web.Response:
    """Agree to compare with another player."""
    body = call.body(NewFriend)
    if body.token is not None:
        addition = await call.run(friends.accept_link, body.token)
    elif body.game_id is not None:
        addition = await call.run(friends.add_rival, body.game_id)
    else:
        addition = await call.run(friends.add, body.key or "")
    return json_response(
        {
            "status": "unavailable" if addition is None else addition.outcome,
            "name": addition and serializers.name(addition.contact.name, call.language),
            "friends": await _load_friends(call),
        }
    )


async def remove_friend(call: Call) -> web.Response:
    """Remove a friend, or decline or withdraw a request."""
    await call.run(friends.remove, call.code())
    return json_response({"friends": await _load_friends(call)})


async def get_link(call: Call) -> web.Response:
    """Return the player's friend link, creating it if necessary."""
    return _link_response(call, await call.run(friends.link_token))


async def replace_link(call: Call) -> web.Response:
    """Invalidate the player's friend links, and return a new one."""
    return _link_response(call, await call.run(friends.link_token, replace=True))


def _link_response(call: Call, token: str) -> web.Response:
    bot = call.services.bot
    text = to_plain_text(call.language.say("share-daily-compare"))
    return json_response({"link": daily_link(bot, token, app=links_open_app(bot)), "text": text})


async def _load_friends(call: Call) -> Json:
    view = await call.run(friends.overview)
    names = serializers.names(view.contacts, call.language)

    def contacts(players: Iterable[Contact]) -> list[Json]:
        return [{"key": view.keys[each.player_id], "name": names[each.player_id]} for each in players]

    return {
        "day": view.day,
        "limit": MAX_FRIENDS,
        "results": [
            {
                "key": None if row.is_viewer else view.keys[row.player_id],
                "name": None if row.is_viewer else names[row.player_id],
                "you": row.is_viewer,
                "progress": row.progress,
                "guesses": row.guesses or None,
                "hints": row.hints,
                "leading": row.is_leading,
                "days_won": row.days_won,
            }
            for row in view.results
        ],
        "distribution": None
        if view.distribution is None
        else [{"guesses": guesses or None, "players": count} for guesses, count in view.distribution.items()],
        "received": contacts(view.received),
        "sent": contacts(view.sent),
        "suggestions": contacts(view.suggestions),
        "contests": None if view.distribution is None else await _load_contests(call, view.day),
    }


async def _load_contests(call: Call, day: str) -> Json:
    """Return what the chat's result says about the groups of a player who has finished the daily."""
    listing = await call.run(contests.listing, day)
    lines = [to_plain_text(line) for line in membership_lines(call.language, *listing)]
    if (advice := await advice_if_left_out(call)) is not None:
        lines.insert(0, advice)
    return {"lines": lines, "can_leave": bool(listing.groups)}
