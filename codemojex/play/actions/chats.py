"""Record chat events: a user first contacts or blocks the bot, the bot joins or leaves a group, a group migrates."""

from __future__ import annotations

from codemojex.game.refusals import NotYourGame
from codemojex.play.actions.action import action
from codemojex.play.context import Context
from codemojex.play.lifecycle import migration
from codemojex.play.outbox import addressees, once
from codemojex.play.people import languages, players
from codemojex.play.rooms import rooms
from codemojex.store import monitor_state


def register(ctx: Context) -> None:
    """Store the player and their private chat, so that hints and the coach can reach them.

    This precedes an action in that chat and is not one itself, so the action finds both rows in the session's cache.
    """
    ctx.check_access()
    ctx.register()
    ctx.room()


@action(private_only=True)
def allow_messages(ctx: Context) -> None:
    """Store the private chat of a registered player who has allowed the bot to message them."""
    ctx.room()


@action(private_only=True)
def set_reachable(ctx: Context, *, reachable: bool) -> None:
    """Record that the player has blocked or unblocked the bot. An unknown user is not registered."""
    if reachable:
        ctx.find_player()
    else:
        players.mark_unreachable(ctx.tx, ctx.actor.id, ctx.now)


@action()
def bot_in_group(ctx: Context, *, added: bool, sees_all: bool) -> str | None:
    """Record that the actor added the bot to a group, or changed its rights there.

    Returns:
        The language to greet the group in, or None if the bot was already there or the chat is private.
        A group that becomes a supergroup looks like a new chat, and is not greeted again.
    """
    if ctx.actor.private:
        return None
    chat, person, language = ctx.actor.chat, ctx.actor.person, None
    is_new_group = not rooms.is_bot_in_group(ctx.tx, chat.id)
    if is_new_group:  # even if not `added`: the bot may have joined before this database was created
        rooms.upsert_group(ctx.tx, chat, ctx.now)
    if is_new_group and added:
        languages.adopt_language(ctx.tx, chat.id, None if person is None else person.language)
        language = addressees.languages_by_chat(ctx.tx, [chat.id])[chat.id]
    rooms.set_sees_all(ctx.tx, chat.id, sees_all)
    return language


@action()
def accept_alerts(ctx: Context, payload: str) -> None:
    """Offer this chat to a waiting `codemojex alerts`, if ``payload`` is from the link that it printed."""
    if payload.isascii() and payload.isidentifier():  # PostgreSQL rejects some other characters
        monitor_state.accept_invitation(ctx.tx, payload, ctx.actor.chat.id)


@action()
def bot_removed(ctx: Context) -> None:
    """Record that the bot is no longer in the group."""
    rooms.mark_unreachable(ctx.tx, ctx.actor.chat.id, ctx.now)


@action()
def bot_sees_all(ctx: Context) -> bool:
    """Return whether the bot is known to receive every message in the group."""
    return rooms.sees_all(ctx.tx, ctx.actor.chat.id)


@action()
def migrate(ctx: Context, old_id: int, new_id: int) -> None:
    """Move a group's data to its new supergroup id. Idempotent; private chat ids are ignored.

    Raises:
        NotYourGame: the actor is in neither of the two chats.
    """
    if old_id >= 0 or new_id >= 0:
        return
    if ctx.actor.chat.id not in (old_id, new_id):
        raise NotYourGame
    moved_chat = migration.move_chat(ctx.tx, old_id, new_id, ctx.now, ctx.rules.mint, ctx.rules.tz)
    if moved_chat is not None:
        ctx.announce(*moved_chat.notices)


@action()
def record_first_warning(ctx: Context, subject: str) -> bool:
    """Record a warning to the actor about ``subject`` in this chat, and return whether it is the first one."""
    return once.record_if_new(ctx.tx, ctx.actor.chat.id, once.subject_for(subject, ctx.actor.id), ctx.now)
