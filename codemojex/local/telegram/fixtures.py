"""Create and look up simulated people, groups and channels."""

from __future__ import annotations

from collections.abc import Iterable

from codemojex.local.telegram.chats import Chat, Status
from codemojex.local.telegram.groups import Channel, Group, SharedChat, supergroup_id
from codemojex.local.telegram.model import Raw, User
from codemojex.local.telegram.people import Person
from codemojex.local.telegram.world import World

# These ids exceed 32 bits, as real ones do, so that code that truncates ids fails in tests and not in production.
_FIRST_PERSON_ID = 5_000_000_000
_FIRST_GROUP_ID = 4_000_000_000


class Fixtures:
    """Creates and keeps track of people, groups and channels. A base class of `LocalTelegram`."""

    def __init__(self, world: World) -> None:
        self.world = world
        self._people: dict[int, Person] = {}
        self._groups: dict[int, Group] = {}
        self._channels: dict[int, Channel] = {}

    def person(
        self,
        name: str,
        id: int | None = None,
        language_code: str | None = None,
        *,
        username: str | None = None,
        known: bool = False,
    ) -> Person:
        """Create a person with this first name, or return the existing person with this ``id``.

        Args:
            known: the person messaged the bot in an earlier run, so the bot may message them first.
        """
        if id is not None and id in self._people:
            return self._people[id]
        user_id = _FIRST_PERSON_ID + self.world.counters.next("person") if id is None else id
        person = Person(self.world, User(user_id, name, None, username, language_code))
        self._people[user_id] = person
        if known:
            self.world.open_chat(person.user.private_chat())
        return person

    def group(
        self,
        title: str,
        members: Iterable[Person] = (),
        admins: Iterable[Person] = (),
        *,
        owner: Person | None = None,
        supergroup: bool = False,
        forum: bool = False,
        privacy: bool | None = None,
        bot: bool = True,
        known: bool = False,
        id: int | None = None,
    ) -> Group:
        """Create a group with these people. The owner adds the bot, which receives the usual updates.

        Args:
            id: the id that the group had in an earlier run. By default, a new id.
            owner: the creator, who is also an admin. By default, the first of ``admins``, or else a new person.
            supergroup: create a supergroup instead of a basic group. ``forum`` implies this.
            privacy: whether the bot sees only messages addressed to it. By default, the BotFather setting.
            bot: if False, the bot is not a member until ``add_bot()`` is called.
            known: the bot joined in an earlier run, so it receives no updates about joining.
        """
        admin_list = list(admins)
        creator = owner or (admin_list[0] if admin_list else self.person(f"Owner of {title}"))
        chat_id = self._group_id(supergroup or forum) if id is None else id
        raw: Raw = {"id": chat_id, "title": title, "type": "group"}
        if supergroup or forum:
            raw["type"] = "supergroup"
        if forum:
            raw["is_forum"] = True
        chat = Chat(raw, bot=Status.LEFT, known=False)
        chat.members |= dict.fromkeys((each.id for each in members), Status.MEMBER)
        chat.members |= dict.fromkeys((each.id for each in admin_list), Status.ADMINISTRATOR)
        group = self._groups[chat.id] = Group(self.world, chat, creator)
        group.settle(bot=bot, known=known, sees_all=None if privacy is None else not privacy)
        return group

    def channel(
        self, title: str, admins: Iterable[Person] = (), *, owner: Person | None = None, bot: bool = True
    ) -> Channel:
        """Create a channel. Unless ``bot`` is False, the bot is an admin and receives every post."""
        admin_list = list(admins)
        creator = owner or (admin_list[0] if admin_list else self.person(f"Owner of {title}"))
        raw: Raw = {"id": supergroup_id(self.world), "title": title, "type": "channel"}
        chat = Chat(raw, bot=Status.LEFT, known=False)
        chat.members |= dict.fromkeys((each.id for each in admin_list), Status.ADMINISTRATOR)
        channel = self._channels[chat.id] = Channel(self.world, chat, creator)
        if bot:
            channel.promote_bot()
        return channel

    @property
    def people(self) -> dict[int, Person]:
        """All people, by id."""
        return dict(self._people)

    @property
    def groups(self) -> dict[int, Group]:
        """All groups, by id. For an upgraded group, both the old group and its supergroup are included."""
        groups: dict[int, Group] = {}
        for group in self._groups.values():
            groups[group.id] = group
            if group.successor is not None:
                groups[group.successor.id] = group.successor
        return groups

    @property
    def rooms(self) -> dict[int, SharedChat]:
        """Every group and channel, by id."""
        return {**self.groups, **self._channels}

    def _group_id(self, supergroup: bool) -> int:
        if supergroup:
            return supergroup_id(self.world)
        return -(_FIRST_GROUP_ID + self.world.counters.next("group"))
