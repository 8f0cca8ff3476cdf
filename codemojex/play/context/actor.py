"""`Actor`: the authenticated user who makes a request, and the chat that they make it in."""

from __future__ import annotations

from dataclasses import dataclass

from codemojex.play.people.players import Person, full_name
from codemojex.play.rooms.rooms import ChatRef


@dataclass(frozen=True, slots=True)
class Actor:
    """The user who made a request, and the chat that it came from.

    The front end verifies these facts; actions decide what the user may do.

    Attributes:
        id: the person's id, or the id of the chat that an anonymous sender posts as.
        chat: a chat that the actor is a member of.
        person: None for an anonymous sender, who can watch but cannot play.
        admin: the actor is an administrator of the group.
        post_id: the channel post that the actor is commenting on, as a message in the group; 0 for none.
        in_app: the actor is in the Mini App, so their actions send them no chat messages.
        reachable: the bot may send them private messages. A Mini App user may never have allowed this.
    """

    id: int
    chat: ChatRef
    person: Person | None = None
    admin: bool = False
    post_id: int = 0
    in_app: bool = False
    reachable: bool = True

    @classmethod
    def in_private(cls, person: Person) -> Actor:
        """Return ``person`` acting in their private chat, which has their id."""
        title = full_name(person.first_name, person.last_name)
        return cls(person.id, ChatRef(person.id, "private", title), person)

    @classmethod
    def for_app(
        cls, person: Person, group: ChatRef | None = None, *, admin: bool = False, reachable: bool = False
    ) -> Actor:
        """Return ``person`` acting in the Mini App.

        Args:
            group: the group whose link opened the app, once their membership has been verified.
        """
        chat = group or cls.in_private(person).chat
        return cls(person.id, chat, person, admin, in_app=True, reachable=reachable)

    @property
    def private(self) -> bool:
        """Whether the chat is a private one."""
        return self.chat.type == "private"

    @property
    def thread_id(self) -> int:
        """The topic of the chat, or 0."""
        return self.chat.thread_id or 0

    @property
    def reply_thread(self) -> int:
        """The `NewNotice.thread_id` for replies: the negated post id in a comment thread, otherwise the topic.

        It differs from `thread_id` because a comment thread, unlike a topic, has no game of its own.
        """
        return -self.post_id or self.thread_id

    def topic_in(self, chat_id: int) -> int:
        """Return the actor's topic if ``chat_id`` is the private chat that they are writing in, otherwise 0."""
        return self.thread_id if self.private and chat_id == self.chat.id else 0
