"""Simulated groups and channels, with methods to change their members, admins and topics and to upgrade them."""

from __future__ import annotations

from codemojex.local.telegram.chat_view import SharedChatView
from codemojex.local.telegram.chats import Chat, Status
from codemojex.local.telegram.members import (
    ANONYMOUS_ADMIN_USER,
    TELEGRAM_USER,
    chat_member,
    chat_member_updated,
)
from codemojex.local.telegram.message_methods import forwarded_content
from codemojex.local.telegram.model import Message, Raw
from codemojex.local.telegram.people import Person
from codemojex.local.telegram.refusals import CannotDo
from codemojex.local.telegram.topics import Topic, open_topic
from codemojex.local.telegram.world import World

_FIRST_SUPERGROUP_ID = 1_002_000_000_000


class SharedChat(SharedChatView):
    """A chat that several people share: a group or a channel."""

    def __init__(self, world: World, chat: Chat, owner: Person) -> None:
        world.chats[chat.id] = chat
        super().__init__(world, chat.id, str(chat.raw["title"]))
        if chat.kind != "group":
            world.counters.begin(chat.box)
        self.owner = owner
        chat.members[owner.id] = Status.CREATOR

    @property
    def bot_status(self) -> Status:
        return self.chat.bot

    def status(self, person: Person) -> Status:
        """Return a person's membership status in this chat."""
        return self.chat.members.get(person.id, Status.LEFT)

    def promote(self, person: Person, by: Person | None = None) -> None:
        """Make a member an admin."""
        self._set_status(person, Status.ADMINISTRATOR, by)

    def demote(self, person: Person, by: Person | None = None) -> None:
        """Make an admin an ordinary member again."""
        self._set_status(person, Status.MEMBER, by)

    def promote_bot(self, by: Person | None = None) -> None:
        """Make the bot an admin, so that it receives every message. This is also how a bot joins a channel."""
        if self.chat.kind != "channel" and not self.chat.bot.present:
            raise CannotDo(f"the bot is not in {self.name}: add_bot() first")
        self._set_bot_status(Status.ADMINISTRATOR, by)

    def demote_bot(self, by: Person | None = None) -> None:
        """Make the bot an ordinary member again."""
        if not self.chat.bot.admin:
            raise CannotDo(f"the bot is not an admin of {self.name}")
        self._set_bot_status(Status.MEMBER, by)

    def _set_status(self, person: Person, status: Status, by: Person | None) -> None:
        chat, actor = self.chat, by or self.owner
        old_status = self.status(person)
        if old_status is Status.CREATOR:
            raise CannotDo(f"{person.name} owns {self.name}")
        if status.admin and not old_status.present:
            raise CannotDo(f"{person.name} is not in {self.name}")
        chat.members[person.id] = status
        if chat.bot.admin and old_status is not status:
            user = person.user.raw()
            old_member, new_member = (chat_member(chat, user, each) for each in (old_status, status))
            self._world.update(
                "chat_member",
                chat_member_updated(chat, actor.user.raw(), self._world.now(), old_member, new_member),
            )

    def _set_bot_status(
        self, status: Status, by: Person | None, reported_status: Status | None = None
    ) -> None:
        chat, actor = self.chat, by or self.owner
        old_status, bot = chat.bot, self._world.bot_raw
        if status is old_status:
            raise CannotDo(f"the bot's status in {self.name} is already {status}")
        chat.bot = status
        if status.present:
            chat.known = True
        old_member, new_member = (
            chat_member(chat, bot, old_status),
            chat_member(chat, bot, reported_status or status),
        )
        self._world.update(
            "my_chat_member",
            chat_member_updated(chat, actor.user.raw(), self._world.now(), old_member, new_member),
        )

    def _post_service_message(self, content: Raw, by: Person) -> Message:
        message = self._world.post(self.chat, by.user.raw(), content)
        return self._world.publish(self.chat, message, by.id)


class Group(SharedChat):
    """A group or supergroup, with topics if it is a forum."""

    successor: Group | None = None
    """The supergroup that this group was upgraded to, if any."""

    @property
    def forum(self) -> bool:
        return bool(self.chat.raw.get("is_forum"))

    def topic(self, name: str, by: Person | None = None) -> Topic:
        """Create a topic and post the service message that opens it.

        Raises:
            CannotDo: the group is not a forum.
        """
        if not self.forum:
            raise CannotDo(f"{self.name} has no topics: create it with forum=True")
        return open_topic(self._world, self, name, (by or self.owner).user)

    def forbid_media(self, forbidden: bool = True) -> None:
        """Stop the bot from sending photos and files unless it is an admin."""
        self.chat.media_forbidden = forbidden

    def restrict(self, person: Person, by: Person | None = None) -> None:
        """Give a member the status ``restricted``, with permission to send only text."""
        self._set_status(person, Status.RESTRICTED, by)

    def hide_members(self, error: str | None = "PARTICIPANT_ID_INVALID") -> None:
        """Make `getChatMember` fail for members and strangers alike, unless the bot is an admin.

        Telegram guarantees an answer only to an admin. Other bots also get ``user not found``, ``member not found``,
        ``USER_ID_INVALID`` or ``CHAT_ADMIN_REQUIRED``. `getChatAdministrators` keeps working.

        Args:
            error: the description of the 400 response. None restores the answers.
        """
        self.chat.member_error = error

    def join(self, person: Person, by: Person | None = None, *, silent: bool = False) -> None:
        """Add a person to the group.

        Args:
            by: the member who adds them. By default, they join on their own.
            silent: post no service message, as in a large group. Only an admin bot then learns of the change.
        """
        if self.status(person).present:
            raise CannotDo(f"{person.name} is in {self.name} already")
        self._set_status(person, Status.MEMBER, by or person)
        if not silent:
            self._post_service_message({"new_chat_members": [person.user.raw()]}, by or person)

    def leave(self, person: Person, by: Person | None = None, *, silent: bool = False) -> None:
        """Remove a person from the group.

        Args:
            by: the member who kicks them. By default, they leave on their own.
            silent: see `join`.
        """
        if not self.status(person).present:
            raise CannotDo(f"{person.name} is not in {self.name}")
        self._set_status(person, Status.LEFT if by is None else Status.KICKED, by or person)
        if not silent:
            self._post_service_message({"left_chat_member": person.user.raw()}, by or person)

    def settle(self, *, bot: bool, known: bool, sees_all: bool | None) -> None:
        """Set the bot's initial membership and privacy mode in a newly created group."""
        if bot and known:
            self.chat.bot, self.chat.known = Status.MEMBER, True
            self.chat.sees_all = not self._world.options.privacy
        elif bot:
            self.add_bot()
        if sees_all is not None:
            self.chat.sees_all = sees_all

    def add_bot(self, by: Person | None = None, *, admin: bool = False) -> None:
        """Add the bot to the group. It receives a ``my_chat_member`` update and a service message."""
        if self.chat.bot.present and self.chat.known:
            raise CannotDo(f"the bot is in {self.name} already")
        actor = by or self.owner
        self.chat.sees_all = not self._world.options.privacy
        self._set_bot_status(Status.ADMINISTRATOR if admin else Status.MEMBER, actor)
        self._post_service_message({"new_chat_members": [self._world.bot_raw]}, actor)

    def remove_bot(self, by: Person | None = None) -> None:
        """Remove the bot from the group. It receives an update, and later sends are refused with 403."""
        actor = by or self.owner
        self._post_service_message({"left_chat_member": self._world.bot_raw}, actor)
        # A basic group reports the status "left", although the 403 still says that the bot was kicked.
        reported_status = Status.LEFT if self.chat.kind == "group" else Status.KICKED
        self._set_bot_status(Status.KICKED, actor, reported_status)

    def upgrade(self, by: Person | None = None, *, new_first: bool = False) -> Group:
        """Upgrade the group to a supergroup: a new chat with a new id, whose message ids restart at 1.

        The bot receives a service message in each chat, and a ``my_chat_member`` update for the new one. The old chat
        accepts no more messages.

        Args:
            new_first: send the new chat's updates before the old chat's.

        Returns:
            The supergroup.

        Raises:
            CannotDo: it is a supergroup already.
        """
        if self.chat.kind != "group" or self.successor is not None:
            raise CannotDo(f"{self.name} is a supergroup already")
        old_chat, actor = self.chat, by or self.owner
        new_id = supergroup_id(self._world)
        new_chat = Chat({"id": new_id, "title": self.name, "type": "supergroup"}, bot=old_chat.bot)
        new_chat.members, new_chat.sees_all, new_chat.known = (
            dict(old_chat.members),
            old_chat.sees_all,
            old_chat.known,
        )
        new_chat.member_error = old_chat.member_error
        self.successor = Group(self._world, new_chat, self.owner)
        if new_first:
            self.successor._announce_migration(old_chat.id, actor)
        self._post_service_message({"migrate_to_chat_id": new_id}, actor)
        old_chat.migrated_to = new_id
        if not new_first:
            self.successor._announce_migration(old_chat.id, actor)
        return self.successor

    def _announce_migration(self, old_id: int, actor: Person) -> None:
        chat = self.chat
        status, chat.bot = chat.bot, Status.LEFT
        if status.present:
            self._set_bot_status(status, actor)
        content: Raw = {"sender_chat": chat.raw, "migrate_from_chat_id": old_id}
        message = self._world.post(chat, ANONYMOUS_ADMIN_USER, content)
        self._world.publish(chat, message, actor.id)


def supergroup_id(world: World) -> int:
    """Return an unused id for a supergroup or channel."""
    return -(_FIRST_SUPERGROUP_ID + world.counters.next("supergroup"))


class Channel(SharedChat):
    """A channel. Its admins post with ``await ada.say(channel, text)``."""

    discussion: Group | None = None
    """The linked discussion group, to which every post is forwarded."""

    def link(self, group: Group) -> None:
        """Make this group the channel's discussion group, to which Telegram forwards every post."""
        if group.chat.kind != "supergroup":
            raise CannotDo("only a supergroup can be linked to a channel")
        self.discussion = group
        self.chat.linked, group.chat.linked = group.id, self.id

    def thread(self, post: Message) -> Message:
        """Return the copy of a post in the discussion group. A comment is a reply to that copy.

        Raises:
            CannotDo: the post was not forwarded to a discussion group.
        """
        for message in self.discussion.messages if self.discussion else ():
            raw = message.raw
            if raw.get("is_automatic_forward") and raw["forward_origin"].get("message_id") == post.message_id:
                return message
        raise CannotDo(f"post {post.message_id} has no comments: link() a group before posting")

    def comments(self, post: Message) -> list[Message]:
        """Return the comments on a post, oldest first."""
        root = self.thread(post)
        messages = self._world.chats[root.chat_id].messages.values()
        return [each for each in messages if each.raw.get("message_thread_id") == root.message_id]

    def forward(self, post: Message, by: int) -> None:
        """Forward a new post to the linked group, as Telegram does."""
        if self.discussion is None:
            return
        group = self.discussion.chat
        content = {
            **forwarded_content(post, hidden=False),
            "sender_chat": self.chat.raw,
            "is_automatic_forward": True,
        }
        message = self._world.post(group, TELEGRAM_USER, content)
        self._world.publish(group, message, by)
