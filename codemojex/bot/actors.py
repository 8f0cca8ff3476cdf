"""Translate the sender and chat of an update into an `Actor`."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime

from telegram import Update

from codemojex.bot.raw_updates import RawUpdate, private_chat_topic
from codemojex.play.context import Actor
from codemojex.play.people.players import Person
from codemojex.play.rooms.rooms import ChatRef

AdminIds = Mapping[int, frozenset[int]]
"""The ids of each group's admins, by chat id."""


def sender_id(update: Update) -> int | None:
    """Return the id of the sender, or of the chat they post as; None if the update has no sender."""
    message = update.message
    if message is not None and message.sender_chat is not None:
        return message.sender_chat.id
    user = update.effective_user
    return None if user is None else user.id


def sent_at(update: Update, now: datetime) -> datetime:
    """Return the timestamp of a new message, or ``now`` for any other update."""
    return now if update.message is None else update.message.date


def actor_from_update(raw: RawUpdate, update: Update, admins: AdminIds, post_id: int = 0) -> Actor:
    """Build the `Actor` from an update's sender and chat. An update without a chat counts as private."""
    user, chat, message = update.effective_user, update.effective_chat, update.message
    person = None
    if user is not None and (message is None or message.sender_chat is None):
        person = Person(user.id, user.first_name, user.last_name, user.username, user.language_code)
    if chat is None:
        if person is None:
            raise TypeError("the update must have a chat or a sender; check the handler's filter")
        return Actor.in_private(person)
    sender = sender_id(update)
    chat_ref = ChatRef(chat.id, chat.type, chat.effective_name, private_chat_topic(raw)[1] or _topic(update))
    # Only an admin can post as the group itself.
    is_admin = chat.id < 0 and (sender == chat.id or sender in admins.get(chat.id, ()))
    return Actor(sender or chat.id, chat_ref, person, is_admin, post_id)


def _topic(update: Update) -> int | None:
    """Return a message's forum topic id. Return None for General, since replies there must have no topic id."""
    message = update.message or update.edited_message
    return message.message_thread_id if message is not None and message.is_topic_message else None
