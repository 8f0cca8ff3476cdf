"""Check that a player who opens the app from a group's board or daily post belongs to that group.

The check is necessary because a link can be forwarded to anyone. Telegram's answer decides. If Telegram gives
none, the player is recognized from what the bot has seen in the group.
"""

from __future__ import annotations

import asyncio
from dataclasses import dataclass
from datetime import datetime, timedelta

from telegram import Bot

from codemojex.miniapp.auth import Launch
from codemojex.miniapp.errors import ApiError
from codemojex.miniapp.member_lookup import Answer, MemberLookup
from codemojex.play.actions.miniapp import groups
from codemojex.play.actions.runner import Runner
from codemojex.play.actions.types import Actor, ChatRef, Presence
from codemojex.texts.deep_links import parse_group_token

MEMBER_TTL = timedelta(seconds=60)
"""How long an admitted player's lookup is cached. A departure that only Telegram knows of applies after this time."""

REFUSAL_TTL = timedelta(seconds=5)
"""How long any other lookup is cached. This limits the requests to Telegram that one user can cause."""

RECOGNITION_TTL = timedelta(seconds=5)
"""How long a recognition is cached. A failed one is not cached, so the advice in its error works immediately."""

_MAX_CACHED_LOOKUPS = 20_000
_REFUSALS = {Presence.ABSENT: "not_a_member", Presence.MUTED: "muted"}

_CacheKey = tuple[str, int]


@dataclass(slots=True)
class _Lookup:
    """Telegram's answer about a player in a group.

    Attributes:
        recognized_at: when the player was last admitted although the answer did not confirm their membership.
    """

    group: ChatRef
    answer: Answer
    answered_at: datetime
    recognized_at: datetime | None = None

    def is_fresh(self, now: datetime) -> bool:
        is_admitted = self.answer.presence is Presence.PRESENT or self.recognized_at is not None
        return _is_within(MEMBER_TTL if is_admitted else REFUSAL_TTL, self.answered_at, now)


class ActorResolver:
    """Determines the `Actor` (player and chat) for a launch of the app.

    Group memberships are cached, and expire according to the game's clock.
    """

    def __init__(self, runner: Runner, bot: Bot) -> None:
        self._runner = runner
        self._bot = bot
        self._members = MemberLookup(bot)
        self._clock = runner.rules.clock
        self._cache: dict[_CacheKey, _Lookup] = {}
        self._in_flight: dict[_CacheKey, asyncio.Task[_Lookup | None]] = {}

    async def actor(self, launch: Launch) -> Actor:
        """Return the player, acting in the group whose board opened the app, or else in their private chat.

        Raises the same errors as `member`.
        """
        token = parse_group_token(launch.start_param)
        if token is None:
            return Actor.for_app(launch.person, reachable=launch.reachable)
        return await self.member(launch, token)

    async def member(self, launch: Launch, token: str) -> Actor:
        """Return the player, acting in the group that ``token`` names.

        Raises:
            ApiError: ``no_such_group``, ``not_a_member``, ``muted``, ``member_unrecognized`` or
                ``membership_unknown``.
            GameRefused, StoreError: from the action that finds the group.
        """
        player = Actor.for_app(launch.person, reachable=launch.reachable)
        lookup = await self._cached_lookup(token, player, launch)
        if lookup is None or lookup.answer.is_bot_removed:
            raise ApiError("no_such_group")
        presence = lookup.answer.presence or await self._recognize(token, player, launch, lookup)
        if presence is not Presence.PRESENT:
            unknown = "membership_unknown" if lookup.answer.is_outage else "member_unrecognized"
            raise ApiError(_REFUSALS[presence] if presence else unknown, values={"bot": self._bot.username})
        return Actor.for_app(
            launch.person, group=lookup.group, admin=lookup.answer.is_admin, reachable=launch.reachable
        )

    async def close(self) -> None:
        """Cancel the lookups in flight."""
        for task in self._in_flight.values():
            task.cancel()
        await asyncio.gather(*self._in_flight.values(), return_exceptions=True)

    async def _recognize(self, token: str, player: Actor, launch: Launch, lookup: _Lookup) -> Presence | None:
        """Return the player's presence according to the bot's own records."""
        now = self._clock()
        if lookup.recognized_at is not None and _is_within(RECOGNITION_TTL, lookup.recognized_at, now):
            return Presence.PRESENT
        found = await self._runner.run(player, groups.find, token)
        presence = None if found is None else found[1].presence_for(launch.chat_instance)
        lookup.recognized_at = now if presence is Presence.PRESENT else None
        return presence

    async def _cached_lookup(self, token: str, player: Actor, launch: Launch) -> _Lookup | None:
        key = token, player.id
        lookup = self._cache.get(key)
        if lookup is not None and lookup.is_fresh(self._clock()):
            return lookup
        if key not in self._in_flight:
            self._in_flight[key] = asyncio.create_task(self._look_up(token, player, launch))
            self._in_flight[key].add_done_callback(lambda task: self._cache_result(key, task))
        return await asyncio.shield(self._in_flight[key])  # other requests may be waiting for it too

    def _cache_result(self, key: _CacheKey, task: asyncio.Task[_Lookup | None]) -> None:
        del self._in_flight[key]
        self._cache.pop(key, None)
        if task.cancelled() or task.exception() is not None or (lookup := task.result()) is None:
            return
        self._cache[key] = lookup
        if len(self._cache) > _MAX_CACHED_LOOKUPS:
            del self._cache[next(iter(self._cache))]

    async def _look_up(self, token: str, player: Actor, launch: Launch) -> _Lookup | None:
        """Ask Telegram, and store its answer if the bot's records would have led to another result."""
        found = await self._runner.run(player, groups.find, token)
        if found is None:
            return None
        group, evidence = found
        answer = await self._members.ask(group.id, player.id)
        recorded_presence = evidence.presence_for(launch.chat_instance) or Presence.ABSENT
        if answer.presence is not None and answer.presence is not recorded_presence:
            await self._runner.run(player, groups.record_presence, group.id, answer.presence)
        return _Lookup(group, answer, self._clock())


def _is_within(ttl: timedelta, since: datetime, now: datetime) -> bool:
    """Return whether less than ``ttl`` has passed. Nothing is fresh after the clock has been set back."""
    return since <= now < since + ttl
