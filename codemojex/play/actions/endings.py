"""Actions that give up a game, and look up the last finished game so that players can verify its secret."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum, auto

from codemojex.game.refusals import NothingToGiveUp
from codemojex.play.actions.action import action
from codemojex.play.context import Context
from codemojex.play.lifecycle import votes
from codemojex.play.lifecycle.settlement import SettledGame
from codemojex.play.lifecycle.votes import Vote
from codemojex.play.outbox import cards, kinds, payloads
from codemojex.play.outbox.buttons import MessageDeletion
from codemojex.play.rooms import games, members
from codemojex.play.rooms.games import GameView
from codemojex.play.rooms.rooms import Room, RoomKind
from codemojex.play.views import stats


class GiveUp(Enum):
    """The result of `give_up`."""

    NEEDS_CONFIRMATION = auto()
    VOTED = auto()
    ENDED = auto()


@dataclass(frozen=True, slots=True)
class LastGame:
    """The last finished game, with its secret and nonce.

    Attributes:
        running_game: the open game that the actor plays or watches, if any.
    """

    game: GameView | None
    running_game: GameView | None


@action()
def give_up(
    ctx: Context,
    *,
    confirmed: bool = False,
    game_id: int | None = None,
    replaces: int | None = None,
    reply_to: int | None = None,
) -> GiveUp:
    """End a solo game once the player confirms, or vote to end a shared one. See `votes.give_up` for refusals.

    Args:
        game_id: refuse with `NothingToGiveUp` unless this is an open game of the actor.
        replaces: a message in the actor's chat that the vote count replaces.
        reply_to: a message in the group that the vote count replies to.
    """
    is_anonymous_admin = ctx.actor.person is None and ctx.actor.admin
    room = ctx.room() if is_anonymous_admin else _find_game_room(ctx, game_id)
    game = ctx.running(room)
    if game is None or game_id not in (None, game.id):
        raise NothingToGiveUp
    # A deletion ends a solo game, so such a game never has moves to restore.
    player = None if is_anonymous_admin else ctx.player_in(game) if room.alone else ctx.resume(game)
    if not game.takes_guesses(ctx.moved_at):
        if ctx.may_overtake_guesses(room, game):
            raise NothingToGiveUp
    elif room.alone and not confirmed:
        return GiveUp.NEEDS_CONFIRMATION
    result = votes.give_up(
        ctx.tx,
        room,
        player,
        ctx.now,
        ctx.rules.mint,
        admin=ctx.actor.admin,
        in_app=ctx.actor.in_app,
        sent_at=ctx.moved_at,
        tz=ctx.rules.tz,
    )
    if isinstance(result, SettledGame):
        ctx.announce(*result.notices)
        return GiveUp.ENDED
    _announce_vote(ctx, room, game, result, replaces, reply_to)
    return GiveUp.VOTED


@action()
def last_game(ctx: Context) -> LastGame:
    """Return the game that ended last in the group or, in a private chat, the player's last game."""
    room = ctx.room()
    if not room.alone:
        return LastGame(games.last_closed_game(ctx.tx, room), ctx.running(room))
    joined_room = members.joined_room(ctx.tx, ctx.actor.id)
    rooms = [room] if joined_room is None else [room, joined_room]
    game = stats.last_ended_game(ctx.tx, ctx.actor.id, [each.id for each in rooms])
    return LastGame(game, ctx.running(ctx.watched_room()))


def _find_game_room(ctx: Context, game_id: int | None) -> Room:
    """Return the player's private or friends' room if ``game_id`` is open there, otherwise `Context.target_room`."""
    if game_id is not None and ctx.actor.private:
        for room in (ctx.room(), members.joined_room(ctx.tx, ctx.actor.id)):
            if room is not None and (game := ctx.running(room)) is not None and game.id == game_id:
                return room
    return ctx.target_room()


def _announce_vote(
    ctx: Context, room: Room, game: GameView, vote: Vote, replaces: int | None, reply_to: int | None
) -> None:
    """Send the vote count to everyone in the game, and delete the messages that showed earlier counts."""
    player, own_chat = ctx.player(), ctx.actor.chat.id
    data = payloads.Vote(
        votes=vote.votes, needed=vote.needed, game=game.id, name=player.name, player_id=player.id
    )
    own_data = data if replaces is None else data | {"edits": replaces}
    outdated_messages = [
        message for message in votes.vote_messages(ctx.tx, game.id) if message != (own_chat, replaces)
    ]
    ctx.effects.answers += [MessageDeletion(*message) for message in outdated_messages]
    if room.kind is RoomKind.LINK:
        voter_ids = votes.voters(ctx.tx, game.id)
        for chat in members.member_chat_ids(ctx.tx, room.id):
            chat_data = (own_data if chat == own_chat else data) | {"voted": chat in voter_ids}
            ctx.write(kinds.VOTE.to(chat, chat_data, player_id=player.id, game_id=game.id))
    else:
        ctx.write(
            kinds.VOTE.to(
                own_chat,
                own_data,
                thread_id=ctx.actor.reply_thread,
                player_id=player.id,
                game_id=game.id,
                reply_to=reply_to,
            )
        )
        ctx.announce(*cards.refresh_games(ctx.tx, ctx.rules.mint, ctx.now, [game.id]))
