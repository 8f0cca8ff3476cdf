"""Settle games: close each game exactly once, and make the earliest admitted correct guess (crack) the winner.

Settlement and admission take the same row lock, so no guess is admitted after a game closes. Unscored guesses are
scored here, so an earlier crack beats a later one that was scored first.

Games that end together are settled together, with one statement per step. In a duel, each player is sent the other's
result. A daily can have any number of players, so `daily_ending` ends it instead.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime

from sqlalchemy import Connection, select

from codemojex.game.calendar import daily_closes_at, local_day
from codemojex.game.deadlines import is_in_time, is_late_ending
from codemojex.game.duels import DuelResult
from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode
from codemojex.game.par import easier_level, harder_level
from codemojex.play.daily import streaks
from codemojex.play.lifecycle import closing, daily_ending, duels, ending_notices, schedules
from codemojex.play.lifecycle.scores import (
    result_notices,
    score_remaining,
)
from codemojex.play.outbox import cards, kinds, outbox
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.play.outbox.outbox import Mint, NoticeRef
from codemojex.play.results import seasons
from codemojex.play.results.result import Result
from codemojex.play.results.seasons import EndedGame
from codemojex.play.results.standings import Standings, standings
from codemojex.play.rooms.games import EndReason
from codemojex.play.rooms.rooms import RoomKind
from codemojex.store import changes
from codemojex.store.schema import (
    AnyRow,
    games,
    guesses,
)
from codemojex.store.statements import in_list


@dataclass(frozen=True, slots=True)
class SettledGame:
    """A game that has just ended."""

    game_id: int
    cause: EndReason
    winner_id: int | None
    notices: list[NoticeRef]


@dataclass(frozen=True, slots=True)
class SettledGames:
    """The games that have just ended, by id, and the notices written for them."""

    causes: dict[int, EndReason]
    winners: dict[int, int]
    notices: list[NoticeRef]


def settle(
    tx: Connection,
    game_id: int,
    now: datetime,
    mint: Mint,
    cause: EndReason | None = None,
    *,
    tz: str,
    app_user: int | None = None,
    excuses_delay: bool = True,
    by_operator: bool = False,
) -> SettledGame | None:
    """End a game for the reason ``cause``, or without one if the game is due to end.

    A game is due to end when it is cracked, its time limit or day is over, or its solo player has no guesses left.
    A large daily is only closed here; `daily_ending.advance` records its results.

    Args:
        tz: DAILY_TZ, which determines the end of a day and the season.
        app_user: the id of the player who ends the game from the Mini App. They are sent no chat message about it.
        excuses_delay: leave the game unrated if it times out long after its deadline.
        by_operator: tell the players that the operator ended the game, and leave it unrated unless it was cracked. The
            stored reason cannot say so, because the previous release fails to read a reason that it does not know.

    Returns:
        None if the game has no reason to end, cannot be closed yet or has already ended.
    """
    result = settle_all(
        tx,
        [game_id],
        now,
        mint,
        cause,
        tz=tz,
        app_user=app_user,
        excuses_delay=excuses_delay,
        by_operator=by_operator,
    )
    if game_id not in result.causes:
        return None
    return SettledGame(game_id, result.causes[game_id], result.winners.get(game_id), list(result.notices))


def settle_all(
    tx: Connection,
    game_ids: Collection[int],
    now: datetime,
    mint: Mint,
    cause: EndReason | None = None,
    *,
    tz: str,
    app_user: int | None = None,
    excuses_delay: bool = True,
    by_operator: bool = False,
) -> SettledGames:
    """Settle the given games that are due to end; see `settle`."""
    games = closing.lock(tx, game_ids)
    causes = {game.id: cause for game in games} if cause else _end_reasons(tx, games, now, tz)
    due_games = [game for game in games if game.id in causes]
    settled = _settle_games(
        tx,
        [game for game in due_games if game.day is None],
        causes,
        now,
        mint,
        tz,
        app_user,
        excuses_delay,
        by_operator,
    )
    for game in due_games:
        if game.day is not None:
            reason, winner_id, refs = daily_ending.close(tx, game, now, mint, tz)
            settled.notices.extend(refs)
            if reason is not None:
                settled.causes[game.id] = reason
            if winner_id is not None:
                settled.winners[game.id] = winner_id
    return settled


def _settle_games(
    tx: Connection,
    games: Sequence[AnyRow],
    causes: Mapping[int, EndReason],
    now: datetime,
    mint: Mint,
    tz: str,
    app_user: int | None,
    excuses_delay: bool,
    by_operator: bool,
) -> SettledGames:
    """Settle locked games, none of which is a daily."""
    if not games:
        return SettledGames({}, {}, [])
    batch = _close_games(tx, games, causes, now)
    continued_game_ids = _schedule_next_rounds(tx, batch, now)
    topics = ending_notices.private_topics(tx, games)
    drafts = [
        draft for game in games for draft in _final_notices(tx, batch, game, continued_game_ids, topics)
    ]
    if by_operator:
        drafts = [_credit_operator(draft) for draft in drafts]
    recorded_results = _record_results(tx, batch, now, tz, excuses_delay, by_operator)
    duel_notices = [
        draft for game in games for draft in duels.ending_notices(tx, game, batch.standings[game.id])
    ]
    drafts = _complete_endings(tx, batch, drafts, recorded_results, duel_notices, local_day(now, tz))
    drafts += recorded_results.questions + duel_notices
    refs = _announce(tx, batch, drafts, now, mint, app_user)
    return SettledGames(dict(batch.causes), dict(batch.winners), refs)


@dataclass(frozen=True, slots=True)
class _ClosedBatch:
    """The games that a settlement has closed. The mappings are by game id.

    Attributes:
        cracks: the winning guesses.
        unreported_results: the results that have no notice yet.
    """

    games: Sequence[AnyRow]
    causes: Mapping[int, EndReason]
    cracks: Mapping[int, AnyRow]
    last_guess_at: Mapping[int, datetime]
    standings: Mapping[int, Standings]
    unreported_results: Sequence[Result]
    winners: Mapping[int, int]


def _close_games(
    tx: Connection, games: Sequence[AnyRow], causes: Mapping[int, EndReason], now: datetime
) -> _ClosedBatch:
    """Score the remaining guesses, close the games, and read their final standings.

    A game with a correct guess ends as cracked, whatever reason ``causes`` gives for it.
    """
    cracks = _finish_scoring(tx, [game.id for game in games], now)
    causes = {game.id: EndReason.CRACKED if game.id in cracks else causes[game.id] for game in games}
    last_guess_at = closing.last_guess_times(tx, causes)
    closing.close(tx, causes, cracks, now, last_guess_at)
    changes.note(tx, *map(changes.game, causes), *(changes.room(game.room_id) for game in games))
    unreported_results = closing.results_without_notice(tx, causes)
    standings_by_game = standings(tx, causes, [result.id for result in unreported_results])
    closing.mark_notices_late(tx, cracks, standings_by_game)
    winners = {id: crack.player_id for id, crack in cracks.items()}
    return _ClosedBatch(games, causes, cracks, last_guess_at, standings_by_game, unreported_results, winners)


def _schedule_next_rounds(tx: Connection, batch: _ClosedBatch, now: datetime) -> Collection[int]:
    """Schedule the rounds that start automatically, and return the ids of the games that they follow."""
    games = [
        game
        for game in batch.games
        if _may_have_next_round(game, batch.causes[game.id], batch.standings[game.id])
    ]
    return schedules.schedule_next_rounds(tx, games, now)


def _final_notices(
    tx: Connection,
    batch: _ClosedBatch,
    game: AnyRow,
    continued_game_ids: Collection[int],
    topics: Mapping[tuple[int, int], int],
) -> list[NewNotice]:
    """Return a game's last notices in order: unreported results, then the endings."""
    final_standings, winner_id = batch.standings[game.id], batch.winners.get(game.id)
    winner = None if winner_id is None else final_standings.of(winner_id)
    return [
        *result_notices(
            [result for result in batch.unreported_results if result.game_id == game.id], batch.standings
        ),
        *ending_notices.for_game(
            tx,
            game,
            batch.causes[game.id],
            winner,
            final_standings,
            topics,
            has_next_round=game.id in continued_game_ids,
        ),
    ]


def _credit_operator(draft: NewNotice) -> NewNotice:
    is_ending = draft.kind == kinds.ENDED.name
    return replace(draft, data={**draft.data, "by_operator": True}) if is_ending else draft


def _record_results(
    tx: Connection, batch: _ClosedBatch, now: datetime, tz: str, excuses_delay: bool, by_operator: bool
) -> seasons.RecordedResults:
    """Store each player's result, and update their ratings, seasons and points."""
    ended_games = []
    for game in batch.games:
        cause, last_guess_at = batch.causes[game.id], batch.last_guess_at.get(game.id, now)
        ended_at = _ended_at(game, cause, last_guess_at, now)
        was_delayed = excuses_delay and cause is EndReason.CLOCK and is_late_ending(ended_at, now)
        ended_games.append(
            EndedGame(
                game,
                batch.winners.get(game.id),
                ended_at,
                max(now, last_guess_at),
                batch.standings[game.id],
                cause,
                is_excused=was_delayed or (by_operator and cause is not EndReason.CRACKED),
            )
        )
    return seasons.record(tx, ended_games, tz)


def _announce(
    tx: Connection,
    batch: _ClosedBatch,
    drafts: Sequence[NewNotice],
    now: datetime,
    mint: Mint,
    app_user: int | None,
) -> list[NoticeRef]:
    """Request the final update of the games' cards, and write the notices.

    A player who ended a game from the Mini App sees the ending there, so it is not sent to their chat.
    """
    app_endings = _ended_in_app(tx, batch.causes, batch.cracks) | {(id, app_user) for id in batch.causes}
    drafts = [replace(each, in_app=True) if _is_shown_in_app(each, app_endings) else each for each in drafts]
    refs = cards.retire(tx, mint, now, batch.causes)  # first, so that the endings appear below the cards
    return refs + outbox.write_many(tx, mint, now, drafts)


def _ended_in_app(
    tx: Connection, causes: Mapping[int, EndReason], cracks: Mapping[int, AnyRow]
) -> set[tuple[int | None, int | None]]:
    """Return (game id, player id) for each game ended by a Mini App guess that was correct or the last allowed."""
    last_guesses = list(cracks.values())
    if exhausted_ids := [id for id, cause in causes.items() if cause is EndReason.OUT_OF_GUESSES]:
        last_guesses += tx.execute(_SELECT_LAST_ALLOWED_GUESSES, {"games": exhausted_ids})
    return {(guess.game_id, guess.player_id) for guess in last_guesses if guess.in_app}


_GUESS_LIMIT = select(games.c.guess_limit).where(games.c.id == guesses.c.game_id).scalar_subquery()
_SELECT_LAST_ALLOWED_GUESSES = select(guesses.c.game_id, guesses.c.player_id, guesses.c.in_app).where(
    in_list(guesses.c.game_id, "games"), guesses.c.number == _GUESS_LIMIT
)


def _is_shown_in_app(draft: NewNotice, app_endings: Collection[tuple[int | None, int | None]]) -> bool:
    """Return whether a notice is shown only in the Mini App, because its recipient ended the game from there.

    This does not apply to the result of a guess: a guess that was made in the chat is still answered there.
    """
    return draft.guess_id is None and (draft.game_id, draft.chat_id) in app_endings


def _complete_endings(
    tx: Connection,
    batch: _ClosedBatch,
    drafts: Sequence[NewNotice],
    recorded_results: seasons.RecordedResults,
    duel_notices: Sequence[NewNotice],
    today: str,
) -> list[NewNotice]:
    """Add the recipient's rating change, streak, next steps and duel outcome to each ending in a private chat."""
    games_by_id = {game.id: game for game in batch.games if game.kind in (RoomKind.PRIVATE, RoomKind.LINK)}

    def is_personal_ending(draft: NewNotice) -> bool:
        return draft.kind == kinds.ENDED.name and draft.game_id in games_by_id

    dailies = streaks.load_daily_progress(
        tx, {draft.chat_id for draft in drafts if is_personal_ending(draft)}, today
    )
    duel_losers = duels.losers(duel_notices)

    def complete(draft: NewNotice) -> NewNotice:
        key, game, daily = (
            (draft.game_id, draft.chat_id),
            games_by_id[draft.data["game"]],
            dailies[draft.chat_id],
        )
        fields: dict[str, object] = {"streak": daily.streak, "lost_duel": key in duel_losers}
        if game.kind == RoomKind.PRIVATE:
            fields["daily_unplayed"] = not daily.has_finished_today
        if game.kind == RoomKind.PRIVATE and game.challenge_id is None and game.rematch_of is None:
            result = DuelResult(draft.data["you_won"], draft.data["guesses"], draft.data["hints"])
            fields["next_level"] = harder_level(Level(game.level), Mode(game.mode), result)
            fields["easier_level"] = easier_level(Level(game.level), result)
        return replace(draft, data={**draft.data, **recorded_results.ratings.get(key, {}), **fields})

    return [complete(draft) if is_personal_ending(draft) else draft for draft in drafts]


def _may_have_next_round(game: AnyRow, cause: EndReason, final_standings: Standings) -> bool:
    """Return whether another round may follow: the game had players, or a next game was requested."""
    return cause is not EndReason.MOVED and bool(final_standings.players or game.next)


def _ended_at(game: AnyRow, cause: EndReason, last_guess_at: datetime, closed_at: datetime) -> datetime:
    """Return when a game actually ended. A worker or a sweep may have closed it hours later.

    Args:
        last_guess_at: when the game's last guess was admitted.
    """
    if cause is EndReason.CLOCK:
        return game.closes_at or closed_at
    return last_guess_at if cause in (EndReason.CRACKED, EndReason.OUT_OF_GUESSES) else closed_at


def _end_reasons(tx: Connection, games: Sequence[AnyRow], now: datetime, tz: str) -> dict[int, EndReason]:
    """Return the reason for each game that ends automatically. Games that continue are left out."""
    ids = [game.id for game in games if game.kind != RoomKind.DAILY]
    cracks = closing.earliest_cracks(tx, ids)
    admitted_counts = closing.guess_counts(tx, [game.id for game in games if game.kind == RoomKind.PRIVATE])
    reasons = {}
    for game in games:
        if game.kind == RoomKind.DAILY:
            if daily_closes_at(game.day, tz) <= now:
                reasons[game.id] = EndReason.DAY_OVER
        elif game.id in cracks:
            reasons[game.id] = EndReason.CRACKED
        elif admitted_counts.get(game.id, 0) >= game.guess_limit:
            reasons[game.id] = EndReason.OUT_OF_GUESSES
        elif not is_in_time(game.closes_at, now):
            reasons[game.id] = EndReason.CLOCK
    return reasons


def _finish_scoring(tx: Connection, game_ids: Collection[int], now: datetime) -> dict[int, AnyRow]:
    """Score the remaining guesses, mark the late ones, and return the winning guess by game."""
    closing.lock_game_guesses(tx, game_ids)
    score_remaining(tx, game_ids, now)
    cracks = closing.earliest_cracks(tx, game_ids)
    closing.mark_late(tx, cracks)
    return cracks
