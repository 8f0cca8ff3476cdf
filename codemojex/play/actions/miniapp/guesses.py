"""Submit guesses from the Mini App, one at a time or as a batch."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime

from codemojex.game.parsing import check_guess, without_selectors
from codemojex.game.refusals import GameRefused, GuessRefused, KeyReused
from codemojex.play.actions.action import action
from codemojex.play.actions.miniapp.access import access_refusal, context_for_seat, find_seats
from codemojex.play.admission import app_keys
from codemojex.play.admission.app_keys import AdmittedGuess
from codemojex.play.admission.guesses import Receipt, Submission
from codemojex.play.admission.senders import SenderState, senders
from codemojex.play.context import Actor, Context, Session
from codemojex.play.context.rate_limits import RateLimitKind, Refusal
from codemojex.play.daily import daily
from codemojex.play.outbox import cards
from codemojex.play.people import players
from codemojex.play.views.miniapp.seats import Seat
from codemojex.play.views.miniapp.snapshots import GameKind


@dataclass(frozen=True, slots=True)
class AppGuess:
    """A complete guess. Pins do not apply to it.

    Attributes:
        key: the client's idempotency key.
        at: when the request arrived, which decides its day and its rate limit. Defaults to the session's time.
    """

    actor: Actor
    game_id: int
    key: str
    symbols: Sequence[str]
    at: datetime | None = None


@action(cost=(RateLimitKind.GUESS,))
def submit(ctx: Context, game_id: int, key: str, symbols: Sequence[str]) -> Receipt:
    """Submit one guess. Raises the refusal that `submit_many` would return."""
    [result] = submit_many(ctx.session, [AppGuess(ctx.actor, game_id, key, symbols, ctx.at)])
    if not isinstance(result, Receipt):
        raise result
    return result


def submit_many(session: Session, guesses: Sequence[AppGuess]) -> list[Receipt | Refusal]:
    """Admit guesses in order, and add their jobs to the session's effects. The caller charges `RateLimitKind.GUESS`.

    The number of SQL statements is constant, unless a player switches to or from the daily.
    A repeated key returns its first receipt, whatever has happened to the game since. Its job is enqueued again, in
    case the process that admitted the guess died before enqueuing it.

    Returns:
        For each guess, its receipt or one of these refusals: `UnderMaintenance`, `Banned`, `NoSuchGame`,
        `NotYourGame`, `NotRegistered`, `KeyReused`, or those of `Guesses.submit`.
    """
    if not guesses:
        return []
    # The lock on the players also serializes two processes that receive the same key.
    known_senders = senders(session.tx, {each.actor.id for each in guesses}, lock=True)
    seats = find_seats(session, [(each.actor, each.game_id) for each in guesses])
    sources = [app_keys.make_source(each.actor.id, each.key, each.at or session.now) for each in guesses]
    keys = [(source.chat_id, source.message_id) for source in sources]
    admitted_guesses = app_keys.find_admitted(session.tx, set(keys))
    results: dict[int, Receipt | Refusal] = {}
    while len(results) < len(guesses):  # a key that occurs twice in the batch waits for the next iteration
        batch: dict[tuple[int, int], tuple[int, Seat, Submission]] = {}
        for index, (guess, seat, key) in enumerate(zip(guesses, seats, keys, strict=True)):
            if index in results or key in batch:
                continue
            check_result = _check_app_guess(
                session, guess, seat, admitted_guesses.get(key), guess.actor.id in known_senders
            )
            if isinstance(check_result, Seat):
                submission = Submission(
                    guess.game_id, guess.actor.id, "".join(_normalized_symbols(guess)), sources[index]
                )
                batch[key] = index, check_result, submission
            else:
                results[index] = check_result
        if not batch:
            break
        _register(session, [guesses[index].actor for index, _, _ in batch.values()], known_senders)
        outcomes = session.guesses.submit_many([submission for _, _, submission in batch.values()])
        for (key, (index, seat, submission)), outcome in zip(batch.items(), outcomes, strict=True):
            results[index] = outcome
            if isinstance(outcome, Receipt):
                admitted_guesses[key] = AdmittedGuess(replace(outcome, duplicate=True), submission.symbols)
                _update_routing(session, seat, known_senders)
    receipts = {each.id: each for each in results.values() if isinstance(each, Receipt)}
    session.effects.guesses += [receipt.item for receipt in receipts.values()]
    return [results[index] for index in range(len(guesses))]


def _normalized_symbols(guess: AppGuess) -> tuple[str, ...]:
    return tuple(map(without_selectors, guess.symbols))


def _check_app_guess(
    session: Session,
    guess: AppGuess,
    seat: Seat | GameRefused,
    original: AdmittedGuess | None,
    is_registered: bool,
) -> Seat | Receipt | Refusal:
    """Return the seat if the guess is to be submitted, and otherwise its result."""
    if original is not None:
        is_same_guess = original.receipt.game_id == guess.game_id and tuple(
            original.symbols
        ) == _normalized_symbols(guess)
        return access_refusal(session, guess.actor) or (original.receipt if is_same_guess else KeyReused())
    if isinstance(seat, Seat):
        try:
            check_guess(_normalized_symbols(guess), seat.game.keyboard)
            if not is_registered:
                context_for_seat(Context(session, guess.actor), seat).check_may_join(seat.game)
        except (GuessRefused, GameRefused) as refusal:
            return refusal
    return seat


def _register(session: Session, actors: Sequence[Actor], known_senders: Mapping[int, SenderState]) -> None:
    """Store the players who are new or have changed."""
    changed = {
        actor.id: actor.person
        for actor in actors
        if actor.person
        and known_senders.get(actor.id, SenderState()).profile != players.profile_of(actor.person)
    }
    session.register(changed.values(), [actor.id for actor in actors if actor.private and actor.reachable])


def _update_routing(session: Session, seat: Seat, known_senders: dict[int, SenderState]) -> None:
    """Route the player's chat guesses to the daily if this app game is a daily, and away from the daily if not."""
    sender = known_senders.get(seat.player_id, SenderState())
    if seat.kind is GameKind.GROUP or sender.daily == seat.day:
        return
    daily.route(session.tx, seat.player_id, seat.day)
    cards.reserve(session.tx, seat.game.id, seat.player_id)
    known_senders[seat.player_id] = replace(sender, daily=seat.day)
    session.cache.clear()
