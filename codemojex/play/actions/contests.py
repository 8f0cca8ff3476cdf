"""Actions on a group's daily post and its weekly contest. Asking for the post or tapping it ends a pause."""

from __future__ import annotations

from collections.abc import Iterable
from functools import partial

from codemojex.game.calendar import day_end
from codemojex.play.actions.action import action
from codemojex.play.context import Context
from codemojex.play.daily import contestants, contests, posts
from codemojex.play.daily.contestants import ContestMembership, Listing
from codemojex.play.daily.posts import PostRequest
from codemojex.play.lifecycle.schedules import placeholder_player
from codemojex.play.outbox import cards
from codemojex.play.rooms import group_links
from codemojex.play.rooms.rooms import Room
from codemojex.store.pipelining import run_pipelined


@action()
def post(ctx: Context, *, by_button: bool = False) -> None:
    """Post today's daily in the actor's group or topic, or move the post down. A button leaves a fresh post alone."""
    ctx.find_player()  # a person who only asks for the post is not registered
    room = ctx.room()
    contests.activate(ctx.tx, room.id, ctx.now, ctx.rules.tz)
    _publish(ctx, room, PostRequest.FIND if by_button else PostRequest.MOVE)


@action()
def is_post(ctx: Context, message_id: int) -> bool:
    """Return whether a message in the actor's group is a daily post."""
    return posts.find(ctx.tx, ctx.actor.chat.id, message_id) is not None


@action()
def play(ctx: Context, message_id: int | None = None) -> bool:
    """Join a contest, and appear on its post as playing. Return False if the player was already a member.

    Args:
        message_id: the post whose contest to join. For any other message, it is that of the actor's group or topic.
    """
    player, room = run_pipelined(ctx.tx, ctx.register, partial(_room_of, ctx, message_id))
    is_new, _ = run_pipelined(
        ctx.tx,
        partial(contestants.join, ctx.tx, room.id, player.id, ctx.today, ctx.now),
        lambda: _enter(ctx, _resume(ctx, room, ctx.daily_day())),
    )
    return is_new


@action()
def play_once(ctx: Context, message_id: int | None = None) -> None:
    """List the player for one day, which is all that the posts of 0.7.0 and earlier releases promised.

    They appear on the post ``message_id`` if it is open, and on today's if Play opens today's puzzle. Nothing happens
    if the message is not a post. Without a message, the posts of the actor's group or topic are used.
    """
    ctx.register()
    if message_id is None:
        room = ctx.room()
        _resume(ctx, room)
        post_ids = set(contestants.open_post_ids(ctx.tx, [room.id], ctx.now, ctx.daily_day()))
    elif (pressed := posts.find(ctx.tx, ctx.actor.chat.id, message_id)) is not None:
        room = pressed.room
        post_ids = {pressed.card_id}.intersection(_resume(ctx, room))
    else:
        return
    if ctx.daily_day() == ctx.today:  # in the grace period, yesterday's post is still open too
        post_ids.update(_open_posts(ctx, room, ctx.today))
    _enter(ctx, post_ids)


@action()
def join(ctx: Context, message_id: int) -> None:
    """Join the contest of the post ``message_id``, or else of the actor's group or topic, without playing now."""
    player, room = ctx.register(), _room_of(ctx, message_id)
    post_ids = _resume(ctx, room)
    contestants.join(ctx.tx, room.id, player.id, ctx.today, ctx.now)
    ctx.announce(*cards.refresh_all(ctx.tx, ctx.rules.mint, ctx.now, post_ids))


@action()
def leave(ctx: Context, chat_id: int) -> bool:
    """Leave a group's contests, in all of its topics. Return False if the group did not list the player."""
    player_id = ctx.player_id()
    room_ids = contestants.rooms_listing(ctx.tx, player_id, chat_id)
    ctx.announce(*contestants.leave(ctx.tx, ctx.rules.mint, ctx.now, player_id, room_ids))
    return bool(room_ids)


@action(private_only=True)
def memberships(ctx: Context) -> list[ContestMembership]:
    """Return the groups whose contests list the player."""
    return contestants.memberships(ctx.tx, ctx.player_id(), ctx.now)


@action(cost=(), read_only=True)
def listing(ctx: Context, day: str) -> Listing:
    """Return the groups that list the player, who has finished the daily of ``day``, with their standings."""
    return contestants.listing(ctx.tx, ctx.actor.id, day, day_end(day, ctx.rules.tz), ctx.now)


@action(cost=(), read_only=True)
def is_left_out(ctx: Context, token: str) -> bool:
    """Return whether the token from a post's link names a group that does not list the player."""
    link = group_links.parse(ctx.rules.key, token)
    return link is not None and not contestants.rooms_listing(ctx.tx, ctx.actor.id, link[0])


def _room_of(ctx: Context, message_id: int | None) -> Room:
    # A tap on a message that the bot can no longer access does not name its topic, so the post's row decides.
    pressed = None if message_id is None else posts.find(ctx.tx, ctx.actor.chat.id, message_id)
    return ctx.room() if pressed is None else pressed.room


def _enter(ctx: Context, post_ids: Iterable[int]) -> None:
    for card_id in sorted(post_ids):
        if posts.enter(ctx.tx, card_id, ctx.actor.id, ctx.now):
            ctx.announce(cards.refresh(ctx.tx, ctx.rules.mint, ctx.now, card_id))


def _resume(ctx: Context, room: Room, day: str | None = None) -> list[int]:
    """Record a tap, and return the ids of the room's open posts, or of ``day``'s. If there is none, send today's."""
    contests.activate(ctx.tx, room.id, ctx.now, ctx.rules.tz)
    return _open_posts(ctx, room, day)


def _open_posts(ctx: Context, room: Room, day: str | None = None) -> list[int]:
    if post_ids := contestants.open_post_ids(ctx.tx, [room.id], ctx.now, day):
        return post_ids
    _publish(ctx, room)
    return contestants.open_post_ids(ctx.tx, [room.id], ctx.now, day)


def _publish(ctx: Context, room: Room, request: PostRequest | None = None) -> None:
    opener, rules = ctx.find_player() or placeholder_player(ctx.tx, ctx.now), ctx.rules
    ctx.announce(
        *posts.publish(ctx.tx, room, opener, ctx.now, rules.mint, rules.rng, rules.tz, request=request)
    )
