"""Check that a player who opens the app from a group's board belongs to that group.

The check is necessary because the board's link can be forwarded to anyone.
"""

from __future__ import annotations

import asyncio
from dataclasses import dataclass
from datetime import datetime, timedelta

import structlog
from telegram import Bot, ChatMember, ChatMemberRestricted
from telegram.error import BadRequest, Forbidden, TelegramError

from codemojex.concurrency.retry import should_log
from codemojex.miniapp.auth import Launch
from codemojex.miniapp.errors import ApiError
from codemojex.net.bot_api import describe_error
from codemojex.play.actions.miniapp import views
from codemojex.play.actions.runner import Runner
from codemojex.play.actions.types import Actor, ChatRef
from codemojex.texts.deep_links import parse_group_token

log = structlog.get_logger(__name__)

MEMBER_TTL = timedelta(seconds=60)
"""How long a membership is cached. A member who leaves, or an admin who is demoted, keeps their access until then."""

REFUSAL_TTL = timedelta(seconds=5)
"""How long a refusal is cached, even if the user joins meanwhile. This limits the lookups that one user can cause."""

_LOOKUP_TIMEOUT_S = 3.0
_MAX_CACHED_MEMBERSHIPS = 20_000
_ADMIN_STATUSES = (ChatMember.OWNER, ChatMember.ADMINISTRATOR)
# Error texts that mean that the user is not in the group. Telegram does not document them, so the list may be
# incomplete. An unrecognized error also denies access, but is reported as a temporary failure.
_UNKNOWN_USER_ERRORS = (
    "user not found",
    "member not found",
    "participant_id_invalid",
    "user_not_participant",
)

_CacheKey = tuple[str, int]


@dataclass(frozen=True, slots=True)
class _Membership:
    """The result of a lookup. ``refusal`` is the reason of an `ApiError`, or None for a member."""

    refusal: str | None = None
    group: ChatRef | None = None
    is_admin: bool = False


class ActorResolver:
    """Determines the `Actor` (player and chat) for a launch of the app.

    Group memberships are cached, and expire according to the game's clock.
    """

    def __init__(self, runner: Runner, bot: Bot) -> None:
        self._runner = runner
        self._bot = bot
        self._clock = runner.rules.clock
        self._cache: dict[_CacheKey, tuple[datetime, _Membership]] = {}
        self._lookups: dict[_CacheKey, asyncio.Task[_Membership]] = {}
        self._failures = 0

    async def actor(self, launch: Launch) -> Actor:
        """Return the player, acting in the group that the launch names, or else in their private chat.

        Raises:
            ApiError: ``no_such_group``, ``not_a_member``, ``muted`` or ``membership_unknown``.
            GameRefused, StoreError: from the action that finds the group.
        """
        private_actor = Actor.for_app(launch.person, reachable=launch.reachable)
        token = parse_group_token(launch.start_param)
        if token is None:
            return private_actor
        membership = await self._membership(token, private_actor)
        if membership.refusal is not None:
            raise ApiError(membership.refusal)
        return Actor.for_app(
            launch.person, group=membership.group, admin=membership.is_admin, reachable=launch.reachable
        )

    async def close(self) -> None:
        """Cancel the lookups in flight."""
        for lookup in self._lookups.values():
            lookup.cancel()
        await asyncio.gather(*self._lookups.values(), return_exceptions=True)

    async def _membership(self, token: str, player: Actor) -> _Membership:
        key = token, player.id
        cache_entry, now = self._cache.get(key), self._clock()
        # An expiry more than MEMBER_TTL ahead means that the clock was set back.
        if cache_entry is not None and now < cache_entry[0] <= now + MEMBER_TTL:
            return cache_entry[1]
        if key not in self._lookups:
            self._lookups[key] = asyncio.create_task(self._look_up(token, player))
            self._lookups[key].add_done_callback(lambda lookup: self._cache_result(key, lookup))
        return await asyncio.shield(self._lookups[key])  # other requests may be waiting for it too

    def _cache_result(self, key: _CacheKey, lookup: asyncio.Task[_Membership]) -> None:
        del self._lookups[key]
        if lookup.cancelled() or lookup.exception() is not None:
            return
        membership = lookup.result()
        self._cache.pop(key, None)
        self._cache[key] = self._clock() + (REFUSAL_TTL if membership.refusal else MEMBER_TTL), membership
        if len(self._cache) > _MAX_CACHED_MEMBERSHIPS:
            del self._cache[next(iter(self._cache))]

    async def _look_up(self, token: str, player: Actor) -> _Membership:
        group = await self._runner.run(player, views.group, token)
        if group is None:
            return _Membership("no_such_group")
        try:
            async with asyncio.timeout(_LOOKUP_TIMEOUT_S):
                member = await self._bot.get_chat_member(group.id, player.id)
        except (TelegramError, TimeoutError) as error:
            return _Membership(self._refusal_for_error(error, group))
        self._failures = 0
        return _Membership(_refusal_for_member(member), group, member.status in _ADMIN_STATUSES)

    def _refusal_for_error(self, error: Exception, group: ChatRef) -> str:
        text = error.message.lower() if isinstance(error, BadRequest) else ""
        if isinstance(error, Forbidden) or "chat not found" in text:  # the bot is no longer in the group
            return "no_such_group"
        if any(phrase in text for phrase in _UNKNOWN_USER_ERRORS):
            return "not_a_member"
        self._failures += 1
        if should_log(self._failures):
            log.warning(
                "cannot check a Mini App player's group membership",
                event_key="miniapp.membership_lookup_failed",
                chat=group.id,
                error=describe_error(error),
            )
        return "membership_unknown"


def _refusal_for_member(member: ChatMember) -> str | None:
    if isinstance(member, ChatMemberRestricted):  # a user stays restricted after leaving the group
        if not member.is_member:
            return "not_a_member"
        return None if member.can_send_messages else "muted"
    return None if member.status in (*_ADMIN_STATUSES, ChatMember.MEMBER) else "not_a_member"
