"""Share a result. Its link offers a solo game's code as a challenge, or offers to compare dailies."""

from __future__ import annotations

from dataclasses import dataclass

from codemojex.game.refusals import NothingToShare
from codemojex.play.actions.action import action
from codemojex.play.context import Context
from codemojex.play.context.rate_limits import RateLimitKind
from codemojex.play.daily import daily
from codemojex.play.friends import links
from codemojex.play.outbox import reports
from codemojex.play.people import players
from codemojex.play.people.players import Player
from codemojex.play.rooms import challenges, games
from codemojex.play.rooms.challenges import FinishedGame
from codemojex.play.views import scorecards
from codemojex.play.views.scorecards import Scorecard


@dataclass(frozen=True, slots=True)
class SharedResult:
    """A shareable result, which reveals no symbols.

    Attributes:
        challenge_code: lets a friend play the same secret. Only solo games have one.
        friend_token: lets a friend compare dailies with the player. Only dailies have one.
    """

    card: Scorecard
    challenge_code: str | None = None
    friend_token: str | None = None


@action()
def share(ctx: Context, game: int | str | None = None) -> SharedResult | None:
    """Return the player's result in a game, by default the one that they finished last.

    Args:
        game: a game id, or the day of a daily as YYYY-MM-DD. In a group, any member may share the group's game.

    Returns:
        None if no game was named and the player has finished none.

    Raises:
        NothingToShare: the player has not finished ``game``.
    """
    if game is None:
        return _share_latest(ctx)
    result = (
        _share_daily(ctx, game)
        if isinstance(game, str)
        else _share_game(ctx, game) or _share_watched_game(ctx, game)
    )
    if result is None:
        raise NothingToShare
    return result


@action(cost=(RateLimitKind.TAP,))
def shareable(ctx: Context) -> list[SharedResult]:
    """Return the player's last game if it was solo, and today's daily if finished. Registers no new player."""
    player = players.known_player(ctx.tx, ctx.actor.id)
    if player is None:
        return []
    finished_game = challenges.find_finished(ctx.tx, player.id)
    solo_result = (
        _build_shared_result(ctx, player, finished_game)
        if finished_game is not None and finished_game.alone
        else None
    )
    return [each for each in (solo_result, _share_daily(ctx, ctx.current_day())) if each is not None]


def _share_latest(ctx: Context) -> SharedResult | None:
    """Return the player's most recent result. A daily counts as finished at their last guess, not at midnight."""
    finished_game = challenges.find_finished(ctx.tx, ctx.actor.id)
    day = daily.last_finished(
        ctx.tx, ctx.actor.id, None if finished_game is None else finished_game.game.closed_at
    )
    if day is not None and (puzzle := _share_daily(ctx, day)) is not None:
        return puzzle
    return None if finished_game is None else _build_shared_result(ctx, ctx.player(), finished_game)


def _share_daily(ctx: Context, day: str) -> SharedResult | None:
    puzzle = daily.shareable_result(ctx.tx, ctx.actor.id, day)
    if puzzle is None:
        return None
    reports.record_interest(ctx.tx, [ctx.actor.id])
    token = links.get_or_create_token(ctx.tx, ctx.actor.id, ctx.now, ctx.rules.rng)
    return SharedResult(scorecards.daily_scorecard(puzzle, is_past=day < ctx.today), friend_token=token)


def _share_game(ctx: Context, game_id: int) -> SharedResult | None:
    finished_game = challenges.find_finished(ctx.tx, ctx.actor.id, game_id)
    return None if finished_game is None else _build_shared_result(ctx, ctx.player(), finished_game)


def _build_shared_result(ctx: Context, player: Player, finished_game: FinishedGame) -> SharedResult:
    card = scorecards.game_scorecard(ctx.tx, finished_game, player.id)
    if not finished_game.alone:
        return SharedResult(card)
    return SharedResult(
        card, challenges.get_or_create_code(ctx.tx, player, finished_game.game, ctx.now, ctx.rules.rng)
    )


def _share_watched_game(ctx: Context, game_id: int) -> SharedResult | None:
    """Return the result of a closed game in the actor's group that they watched but did not play."""
    game = None if ctx.actor.private or not games.is_valid_id(game_id) else games.game(ctx.tx, game_id)
    if game is None or game.open or game.room_id != ctx.room().id:
        return None
    card = scorecards.group_scorecard(ctx.tx, game, ctx.actor.id)
    return SharedResult(card) if card.used else None
