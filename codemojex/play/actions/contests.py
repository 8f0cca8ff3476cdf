"""Actions on a group's daily post and its weekly contest. Asking for the post or tapping it ends a pause."""

from __future__ import annotations

from codemojex.play.actions.action import action
from codemojex.play.context import Context
from codemojex.play.daily import contestants, contests, posts
from codemojex.play.daily.contestants import Membership
from codemojex.play.outbox import cards
from codemojex.play.rooms.rooms import Room


@action()
def post(ctx: Context) -> None:
    """Post today's daily in the actor's group or topic, or move the post down if it is already there."""
    ctx.register()
    room = ctx.room()
    contests.activate(ctx.tx, room.id, ctx.now, ctx.rules.tz)
    _publish(ctx, room, requested=True)


@action()
def is_post(ctx: Context, message_id: int) -> bool:
    """Return whether a message in the actor's group is a daily post."""
    return posts.find(ctx.tx, ctx.actor.chat.id, message_id) is not None


@action()
def enter_post(ctx: Context, message_id: int | None = None) -> None:
    """List the player on the post ``message_id`` if it is open, and on today's if Play opens today's puzzle.

    Does nothing if the message is not a post. Without a message, it uses the posts of the actor's group or topic.
    """
    player = ctx.register()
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
    for card_id in sorted(post_ids):
        if posts.enter(ctx.tx, card_id, player.id, ctx.now):
            ctx.announce(cards.refresh(ctx.tx, ctx.rules.mint, ctx.now, card_id))


@action()
def join(ctx: Context, message_id: int) -> None:
    """Join the contest of the post ``message_id``, or else of the actor's group or topic."""
    player = ctx.register()
    # A tap on a message that the bot can no longer access does not name its topic.
    pressed = posts.find(ctx.tx, ctx.actor.chat.id, message_id)
    room = ctx.room() if pressed is None else pressed.room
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
def memberships(ctx: Context) -> list[Membership]:
    """Return the groups whose contests list the player."""
    return contestants.memberships(ctx.tx, ctx.player_id(), ctx.now)


def _resume(ctx: Context, room: Room) -> list[int]:
    """Record a tap, and return the card ids of the room's open posts. If there is none, today's is posted."""
    contests.activate(ctx.tx, room.id, ctx.now, ctx.rules.tz)
    return _open_posts(ctx, room)


def _open_posts(ctx: Context, room: Room, day: str | None = None) -> list[int]:
    if post_ids := contestants.open_post_ids(ctx.tx, [room.id], ctx.now, day):
        return post_ids
    _publish(ctx, room)
    return contestants.open_post_ids(ctx.tx, [room.id], ctx.now, day)


def _publish(ctx: Context, room: Room, *, requested: bool = False) -> None:
    player, rules = ctx.player(), ctx.rules
    ctx.announce(
        *posts.publish(ctx.tx, room, player, ctx.now, rules.mint, rules.rng, rules.tz, requested=requested)
    )
