"""Actions that add and remove friends, and compare today's daily with them. The chat and the app share them."""

from __future__ import annotations

import hmac
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

from codemojex.game.calendar import day_in_play
from codemojex.play.actions.action import action
from codemojex.play.actions.miniapp.access import require_seat
from codemojex.play.actions.touches import Touches
from codemojex.play.context import Context
from codemojex.play.context.rate_limits import RateLimitKind
from codemojex.play.daily import daily
from codemojex.play.friends import comparison, friendships, links, rivalries
from codemojex.play.friends.comparison import FriendResult
from codemojex.play.friends.friendships import AddOutcome, Contact
from codemojex.play.outbox import reports
from codemojex.play.rooms import members
from codemojex.play.views import boards
from codemojex.play.views.miniapp import profiles
from codemojex.play.views.miniapp.snapshots import GameKind

_MAX_SUGGESTIONS = 5
_KEY_LENGTH = 12


@dataclass(frozen=True, slots=True)
class FriendsView:
    """A player's friends and today's results.

    Attributes:
        results: see `comparison.compare`.
        distribution: see `comparison.distribution`; None until the player has finished today's daily.
        received, sent: the requests that wait for the player's answer, and for the other player's.
        suggestions: recent rivals and members of the player's room.
        keys: the key of every listed player, by id. Buttons and the API name players by key, which hides their ids.
    """

    day: str
    results: Sequence[FriendResult]
    distribution: Mapping[int, int] | None
    received: Sequence[Contact]
    sent: Sequence[Contact]
    suggestions: Sequence[Contact]
    keys: Mapping[int, str]

    @property
    def friends(self) -> list[Contact]:
        """The player's friends."""
        return [Contact(row.player_id, row.name) for row in self.results if not row.is_viewer]

    @property
    def contacts(self) -> list[Contact]:
        """Every other player who is listed."""
        return [*self.friends, *self.received, *self.sent, *self.suggestions]

    def find(self, key: str, contacts: Iterable[Contact]) -> Contact | None:
        """Return the one of ``contacts`` that has this key, if any."""
        return next((contact for contact in contacts if self.keys[contact.player_id] == key), None)


@dataclass(frozen=True, slots=True)
class LinkOffer:
    """What a friend link offers. ``sender`` is None if the link is invalid, is the player's own, or is a friend's."""

    is_valid: bool
    sender: Contact | None = None


@dataclass(frozen=True, slots=True)
class Addition:
    """The result of agreeing to compare with ``contact``."""

    contact: Contact
    outcome: AddOutcome


@action(cost=(RateLimitKind.TAP,), read_only=True)
def overview(ctx: Context, day: str | None = None) -> FriendsView:
    """Return the player's friends, requests and suggestions. Does not register the player.

    Args:
        day: the daily to compare; by default `Context.current_day`.
    """
    tx, player_id = ctx.tx, ctx.actor.id
    profile = profiles.read(tx, [player_id])[player_id]
    day = day or day_in_play(profile.sender.daily, ctx.at, ctx.rules.tz)
    distribution = comparison.distribution(tx, day) if daily.has_finished(tx, player_id, day) else None
    if not (profile.has_contacts or profile.has_rivals or profile.sender.is_in_room):
        return FriendsView(
            day, [], distribution, [], [], [], {}
        )  # most people in a crowd have nobody to list
    results = comparison.compare(tx, player_id, day)
    received = friendships.received_requests(tx, player_id)
    sent = friendships.sent_requests(tx, player_id)
    suggestions = [contact for contact in _acquaintances(ctx) if contact not in received][:_MAX_SUGGESTIONS]
    listed_ids = [row.player_id for row in results] + [
        each.player_id for each in (*received, *sent, *suggestions)
    ]
    return FriendsView(
        day=day,
        results=results,
        distribution=distribution,
        received=received,
        sent=sent,
        suggestions=suggestions,
        keys={id: _key(ctx, id) for id in listed_ids},
    )


@action()
def review(ctx: Context) -> FriendsView:
    """Return the `overview` because the player asked for it, which counts as an answer to their reports."""
    reports.record_interest(ctx.tx, [ctx.actor.id])
    return overview(ctx)


@action(cost=(RateLimitKind.TAP,), read_only=True)
def opponent_keys(ctx: Context, game_id: int) -> list[str]:
    """Return the keys of the player's rival in a duel, or of the other guessers in a room's game.

    Raises:
        NoSuchGame, NotYourGame: see `seats.find`.
    """
    if require_seat(ctx, game_id).kind is GameKind.ROOM:
        ids: list[int | None] = [row.player_id for row in boards.board(ctx.tx, game_id).rows]
    else:
        ids = [rivalries.find_opponent_id(ctx.tx, game_id, ctx.actor.id)]
    return [_key(ctx, id) for id in ids if id is not None and id != ctx.actor.id]


@action(cost=(RateLimitKind.TAP,), read_only=True)
def inspect_link(ctx: Context, token: str) -> LinkOffer:
    """Return what a link offers the player."""
    sender = links.find_sender(ctx.tx, token, ctx.now)
    if sender is None:
        return LinkOffer(is_valid=False)
    is_stranger = sender.player_id != ctx.actor.id and not friendships.are_friends(
        ctx.tx, ctx.actor.id, sender.player_id
    )
    return LinkOffer(is_valid=True, sender=sender if is_stranger else None)


@action()
def open_link(ctx: Context, token: str) -> LinkOffer:
    """Return what a link offers, and remember the offer so that today's result can repeat it. It adds no friend."""
    offer = inspect_link(ctx, token)
    if offer.sender is not None:
        links.remember_invitation(ctx.tx, ctx.actor.id, token, ctx.today)
    return offer


@action()
def accept_link(ctx: Context, token: str) -> Addition | None:
    """Become friends with the sender of a link. Return None if the link is invalid or is the player's own."""
    sender = _other_sender(ctx, token)
    were_friends = sender is not None and friendships.are_friends(ctx.tx, ctx.actor.id, sender.player_id)
    addition = _add(ctx, sender, invited=True)
    if addition is not None and addition.outcome is AddOutcome.FRIENDS and not were_friends:
        reports.mark_joined(ctx.tx, ctx.actor.id, addition.contact.player_id, ctx.current_day())
    return addition


@action()
def add(ctx: Context, key: str) -> Addition | None:
    """Accept a request, or send one to a suggested player. Return None if no listed player has this key."""
    view = overview(ctx)
    return _add(ctx, view.find(key, [*view.received, *view.suggestions, *view.sent, *view.friends]))


@action()
def add_rival(ctx: Context, game_id: int) -> Addition | None:
    """Agree to compare with the opponent in a challenge or a rematch. Return None if the player had none there."""
    rival_id = rivalries.find_opponent_id(ctx.tx, game_id, ctx.actor.id)
    return _add(ctx, None if rival_id is None else friendships.find_contact(ctx.tx, rival_id))


@action()
def remove(ctx: Context, key: str) -> Contact | None:
    """Remove a friend, or decline or withdraw a request. Return that player, or None if none has this key."""
    view = overview(ctx)
    contact = view.find(key, [*view.friends, *view.received, *view.sent])
    if contact is not None:
        friendships.remove(ctx.tx, ctx.player().id, contact.player_id, ctx.now)
    return contact


@action(touches=Touches.PLAYER)
def link_token(ctx: Context, *, replace: bool = False) -> str:
    """Return the token for the player's link.

    Args:
        replace: first invalidate all the links that they have shared.

    Raises:
        NotRegistered: they have never played, or were forgotten.
    """
    player = ctx.player()
    if replace:
        links.revoke_tokens(ctx.tx, player.id)
    reports.record_interest(ctx.tx, [player.id])
    return links.get_or_create_token(ctx.tx, player.id, ctx.now, ctx.rules.rng)


def _add(ctx: Context, contact: Contact | None, *, invited: bool = False) -> Addition | None:
    player = ctx.player()  # updating their row locks it
    if contact is None:
        return None
    return Addition(contact, friendships.add(ctx.tx, player.id, contact.player_id, ctx.now, invited=invited))


def _other_sender(ctx: Context, token: str) -> Contact | None:
    sender = links.find_sender(ctx.tx, token, ctx.now)
    return None if sender is None or sender.player_id == ctx.actor.id else sender


def _acquaintances(ctx: Context) -> list[Contact]:
    """Return the members of the player's room, then their recent rivals, without those already added or removed."""
    tx, player_id = ctx.tx, ctx.actor.id
    room = members.joined_room(tx, player_id)
    ids = [] if room is None else [member.player_id for member in members.current_members(tx, room.id)]
    ids += [standing.rivalry.rival_id for standing in rivalries.standings(tx, player_id, _MAX_SUGGESTIONS)]
    contacts = {
        each.player_id: each for each in friendships.undecided_among(tx, player_id, set(ids) - {player_id})
    }
    return [contacts[id] for id in dict.fromkeys(ids) if id in contacts]


def _key(ctx: Context, other_id: int) -> str:
    message = f"codemojex friend {ctx.actor.id} {other_id}".encode()
    return hmac.digest(ctx.rules.key, message, "sha256").hex()[:_KEY_LENGTH]
