"""What happens to chats, and what never counts.

The bot comes into a chat, or is put out of it; a group becomes a supergroup.

What never counts: edited messages, and those of people who do not write as themselves. Each is told once.
"""

from __future__ import annotations

from telegram import Chat, ChatMember, ChatMemberRestricted, ChatMemberUpdated, Update
from telegram.ext import filters

from codemojex.bot.filters import EDITED, IN_DISGUISE, ChatMemberHandler, Handler, MessageHandler, command
from codemojex.bot.handlers.ignored import (
    _FOR_PLAYERS,
    edited,
    in_disguise,
    in_disguise_text,
)
from codemojex.bot.turn import Turn
from codemojex.play.lifecycle import migration
from codemojex.play.outbox import addressees
from codemojex.play.outbox.buttons import Removal
from codemojex.play.outbox.outbox import Draft
from codemojex.play.people import languages, players
from codemojex.play.rooms import rooms
from codemojex.play.rooms.rooms import ChatRef
from codemojex.texts import texts_in

_GROUPS = frozenset({Chat.GROUP, Chat.SUPERGROUP})


def membership(update: Update, turn: Turn) -> None:
    """The bot was blocked or let in again by a person, added to a group or removed from it."""
    change = update.my_chat_member
    if change is None:
        return
    here = _is_in(change.new_chat_member)
    if change.chat.type == Chat.PRIVATE:
        if here:
            turn.player(change.from_user)
        else:
            players.unreachable(turn.tx, change.from_user.id, turn.now)
    elif change.chat.type in _GROUPS:
        if not here:
            rooms.unreachable(turn.tx, change.chat.id, turn.now)
        else:
            if not _is_in(change.old_chat_member):
                _greet(change, turn)
            rooms.sees(turn.tx, change.chat.id, _sees_all(change))


def _greet(change: ChatMemberUpdated, turn: Turn) -> None:
    """Introduce the bot in the language of whoever added it, and say how to guess: privacy mode decides.

    Not where it was before: a group that becomes a supergroup has the bot join what is a new chat to Telegram.
    """
    chat = change.chat
    if rooms.is_in(turn.tx, chat.id):
        return
    rooms.met(turn.tx, ChatRef(chat.id, chat.type, chat.title), turn.now)
    languages.adopt_language(turn.tx, chat.id, change.from_user.language_code)
    texts = texts_in(addressees.languages_of(turn.tx, [chat.id])[chat.id])
    bot = change.get_bot()
    said = texts.greet_group(bot.username, _sees_all(change))
    turn.write(Draft(chat.id, "text", {"text": said, "markup": texts.steps("new", "settings", "help")}))


def _sees_all(change: ChatMemberUpdated) -> bool:
    """Whether the bot is shown every message of the chat from now on."""
    admin = change.new_chat_member.status == ChatMember.ADMINISTRATOR
    return admin or bool(change.get_bot().bot.can_read_all_group_messages)


def moved(update: Update, turn: Turn) -> None:
    """A group became a supergroup; both chats say so, in any order."""
    message = update.message
    if message is None:
        return
    if message.migrate_to_chat_id is not None:
        old, new = message.chat_id, message.migrate_to_chat_id
    elif message.migrate_from_chat_id is not None:
        old, new = message.migrate_from_chat_id, message.chat_id
    else:
        return
    if old >= 0 or new >= 0:
        return  # only groups move; whatever says so of a person is wrong
    found = migration.move_chat(turn.tx, old, new, turn.now, turn.rules.mint, turn.rules.tz)
    if found is not None:
        turn.noted(*found.notices)


def pinned(update: Update, turn: Turn) -> None:
    """Telegram says in a group that the bot has pinned something: that can go, the pin is in sight."""
    message = update.message
    if message is not None and message.from_user is not None and message.from_user.id == message.get_bot().id:
        turn.effects.answers.append(Removal(message.chat_id, message.message_id))


def _is_in(member: ChatMember) -> bool:
    if isinstance(member, ChatMemberRestricted):
        return member.is_member
    return member.status not in (ChatMember.LEFT, ChatMember.BANNED)


def handlers() -> list[Handler]:
    """What happens to chats, and what never counts."""
    return [
        MessageHandler(filters.UpdateType.MESSAGE & filters.StatusUpdate.MIGRATE, moved),
        MessageHandler(
            filters.UpdateType.MESSAGE & filters.ChatType.GROUPS & filters.StatusUpdate.PINNED_MESSAGE, pinned
        ),
        ChatMemberHandler(membership, ChatMemberHandler.MY_CHAT_MEMBER),
        MessageHandler(EDITED & filters.TEXT, edited),
        *(command(name, in_disguise, IN_DISGUISE) for name in _FOR_PLAYERS),
        MessageHandler(IN_DISGUISE & filters.TEXT, in_disguise_text),
    ]
