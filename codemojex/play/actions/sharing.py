"""Share a result, and pass the code of a solo game on as a challenge."""

from __future__ import annotations

from dataclasses import dataclass

from codemojex.game.calendar import day_before
from codemojex.game.refusals import NothingToShare
from codemojex.play.actions.action import action
from codemojex.play.context import Context
from codemojex.play.context.rate_limits import Act
from codemojex.play.daily import daily
from codemojex.play.daily.daily import SharedDaily
from codemojex.play.people import players
from codemojex.play.rooms import challenges
from codemojex.play.rooms.challenges import FinishedGame


@dataclass(frozen=True, slots=True)
class Shared:
    """A result without any of its symbols.

    Attributes:
        challenge_code: lets a friend play the same secret. Only solo games have one.
    """

    result: SharedDaily | FinishedGame
    challenge_code: str | None = None


@action()
def share(ctx: Context, game_id: int | None = None) -> Shared | None:
    """Return the player's result in a game. The default is today's daily, else yesterday's, else the last game.

    Returns:
        None if no game was named and the player has finished none.

    Raises:
        NothingToShare: the player has not finished ``game_id``.
    """
    player_id = ctx.actor.id
    if game_id is None:
        for day in (ctx.today, day_before(ctx.today)):
            if (puzzle := daily.shared(ctx.tx, player_id, day)) is not None:
                return Shared(puzzle)
    finished = challenges.finished(ctx.tx, player_id, game_id)
    if finished is None:
        if game_id is not None:
            raise NothingToShare
        return None
    if not finished.alone:
        return Shared(finished)
    return Shared(finished, challenges.code_of(ctx.tx, ctx.player(), finished.game, ctx.now, ctx.rules.dice))


@action(cost=(Act.TAP,))
def shareable(ctx: Context) -> list[Shared]:
    """Return the player's last game if it was solo, and today's daily if finished. Registers no new player."""
    player = players.known_player(ctx.tx, ctx.actor.id)
    if player is None:
        return []
    found = []
    finished = challenges.finished(ctx.tx, player.id)
    if finished is not None and finished.alone:
        found.append(
            Shared(finished, challenges.code_of(ctx.tx, player, finished.game, ctx.now, ctx.rules.dice))
        )
    if (puzzle := daily.shared(ctx.tx, player.id, ctx.today)) is not None:
        found.append(Shared(puzzle))
    return found
