"""Defines `Call`, the argument of every route handler: an authenticated request and the shared services."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import ParamSpec, TypeVar

from aiohttp import web
from telegram import Bot

from codemojex.miniapp.auth import Launch
from codemojex.miniapp.bodies import Body, parse_body
from codemojex.miniapp.errors import ApiError
from codemojex.miniapp.groups import ActorResolver
from codemojex.miniapp.push.hub import Hub
from codemojex.miniapp.stats import MiniAppStats
from codemojex.play.actions.action import Action
from codemojex.play.actions.runner import Runner
from codemojex.play.actions.types import Actor
from codemojex.texts.language import Language

_P = ParamSpec("_P")
_R = TypeVar("_R")
_B = TypeVar("_B", bound=Body)

_MAX_ID = 2**63 - 1
CODE_PATTERN = "^[A-Za-z0-9]{1,32}$"
"""The form of a room code, a challenge code, and a friend's token or key."""


@dataclass(frozen=True, slots=True)
class Services:
    """The services that all requests share."""

    runner: Runner
    bot: Bot
    groups: ActorResolver
    hub: Hub
    stats: MiniAppStats


@dataclass(frozen=True, slots=True)
class Call:
    """An authenticated request.

    Attributes:
        actor: the player and their chat, which is the group whose link opened the app, or else their private chat.
        language: the language of the response.
        params: the path parameters, by name.
        content: the raw body.
    """

    services: Services
    request: web.BaseRequest
    launch: Launch
    actor: Actor
    language: Language
    params: Mapping[str, str]
    content: bytes

    def body(self, model: type[_B]) -> _B:
        """Return the validated body; see `parse_body`."""
        return parse_body(self.content, model)

    def number(self, name: str) -> int:
        """Return a path parameter as a positive integer; see `parse_id`."""
        return parse_id(name, self.params[name])

    def query_number(self, name: str) -> int | None:
        """Return an optional query parameter as a positive integer; see `parse_id`."""
        text = self.request.query.get(name)
        return None if text is None else parse_id(name, text)

    def confirmed_race(self) -> int | None:
        """Return the id of the race that the player has agreed to leave, after a ``leaves_race`` error."""
        return self.query_number("leave_race")

    def code(self) -> str:
        """Return the ``code`` path parameter, which identifies a room, a challenge or a friend.

        Raises:
            ApiError: the code is malformed.
        """
        if re.fullmatch(CODE_PATTERN, self.params["code"]):
            return self.params["code"]
        raise ApiError("bad_request", "code must be 1 to 32 letters or digits")

    async def run(self, action: Action[_P, _R], /, *args: _P.args, **kwargs: _P.kwargs) -> _R:
        """Run an action as `actor`."""
        return await self.services.runner.run(self.actor, action, *args, **kwargs)


def parse_id(name: str, text: str) -> int:
    """Return ``text`` as a positive integer that fits a 64-bit database column.

    Raises:
        ApiError: ``text`` is not such an integer.
    """
    if text.isascii() and text.isdigit() and len(text) < 20 and 0 < int(text) <= _MAX_ID:
        return int(text)
    raise ApiError("bad_request", f"{name} must be an integer from 1 to {_MAX_ID}")
