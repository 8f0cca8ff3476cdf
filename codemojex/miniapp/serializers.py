"""The JSON form of games, rooms and reviews.

Every field is listed by name, so that a new attribute of a snapshot is never published by accident.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from telegram import Bot

from codemojex.game.duels import DuelResult
from codemojex.game.modes import Feedback
from codemojex.game.names import number_namesakes
from codemojex.game.secret import fingerprint
from codemojex.play.actions.miniapp.types import (
    DailyResult,
    Duel,
    Ending,
    GameSnapshot,
    RaceResult,
    Rival,
    RivalStanding,
    RoomSnapshot,
)
from codemojex.texts import coach
from codemojex.texts.deep_links import room_link
from codemojex.texts.language import Language
from codemojex.texts.markup import looks_blank, to_plain_text
from codemojex.texts.names import Listed

Json = dict[str, Any]


def game(snapshot: GameSnapshot, language: Language) -> Json:
    """Return a game as its player sees it."""
    view, vote, notes = snapshot.game, snapshot.vote, snapshot.notes
    listed = names([*snapshot.players, *snapshot.feed], language)
    return {
        "id": view.id,
        "kind": snapshot.kind,
        "level": view.level,
        "mode": view.mode,
        "theme": view.theme,
        "reveals": sorted(view.mode.spec.reveals),
        "places": view.places,
        "keys": view.keyboard.chars,
        "limit": view.guess_limit,
        "fingerprint": fingerprint(view.commitment),
        "day": snapshot.day,
        "closes_at": snapshot.closes_at,
        "playing": snapshot.playing,
        "guesses": [
            {
                "id": guess.id,
                "number": guess.number,
                "symbols": guess.symbols,
                "pending": guess.pending,
                "late": guess.late,
                **_score(guess.score),
            }
            for guess in snapshot.guesses
        ],
        "feed": [
            {"name": listed[row.player_id], "you": row.you, "symbols": row.symbols, **_score(row.score)}
            for row in snapshot.feed
        ],
        "players": [
            {
                "name": listed[row.player_id],
                "you": row.you,
                "guesses": row.guesses,
                "rank": row.rank,
                **_score(row.score),
            }
            for row in snapshot.players
        ],
        "hints": snapshot.hints,
        "hint_positions": snapshot.hint_positions,
        "hints_left": snapshot.hints_left,
        "offers_hint": snapshot.offers_hint,
        "notes": {"crossed_out": notes.crossed_out, "locked": notes.locked},
        "vote": vote and {"votes": vote.votes, "needed": vote.needed, "voted": vote.voted},
        "rival": snapshot.rival and _rival(snapshot.rival, language),
        "ending": snapshot.ending and _ending(snapshot.ending, view.winner_id, listed, language),
    }


def room(snapshot: RoomSnapshot, language: Language, bot: Bot) -> Json:
    """Return a friends' room as its member sees it."""
    listed = names(snapshot.members, language)
    return {
        "code": snapshot.code,
        "link": room_link(bot, snapshot.code, app=links_open_app(bot)),
        "owner": snapshot.owner,
        "members": [{"name": listed[member.player_id], "you": member.you} for member in snapshot.members],
        "game_id": snapshot.game_id,
        "last_race": snapshot.last_race and _race_result(snapshot.last_race, listed, language),
    }


def rivalries(standings: Sequence[RivalStanding], language: Language) -> list[Json]:
    """Return a player's rivalries as they see them."""
    listed = names((standing.rivalry.rival for standing in standings), language)
    return [_rivalry(standing, listed[standing.rivalry.rival_id]) for standing in standings]


def _rivalry(standing: RivalStanding, rival_name: str) -> Json:
    record = standing.rivalry
    return {
        "name": rival_name,
        "game_id": record.last_duel,
        "duel": _duel(Duel(standing.mine, standing.theirs, record.score)),
        "challenger": standing.challenger,
        "turn": "yours" if standing.received else "theirs" if standing.sent else None,
    }


def review(data: Mapping[str, Any], language: Language) -> Json:
    """Return the coach's review of a game, in the same words as in the chat."""
    guesses = data["guesses"]
    skill, luck = coach.skill_and_luck(guesses)
    return {
        "lesson": to_plain_text(coach.lesson(language, guesses)),
        "skill": skill,
        "luck": luck,
        "guesses": [
            {
                "symbols": list(guess["symbols"]),
                "before": guess["before"],
                "after": guess["after"],
                "skill": guess["skill"],
                "luck": guess["luck"],
                "comment": to_plain_text(coach.comment(language, guess)),
            }
            for guess in guesses
        ],
    }


def links_open_app(bot: Bot) -> bool:
    """Return whether shared links can open the app, which requires a main Mini App. Otherwise they open the chat."""
    return bool(bot.bot.has_main_web_app)


def name(text: str, language: Language) -> str:
    """Return a player's name unchanged, or a placeholder if it looks blank. Clients must display it as text."""
    return to_plain_text(language.say("api-nameless")) if looks_blank(text) else text


def names(players: Iterable[Listed], language: Language) -> dict[int, str]:
    """Return the `name` of each player in a list by id, with namesakes numbered as they are in the chat."""
    return number_namesakes(
        {each.player_id: name(each.name, language) for each in players if each.name is not None}
    )


def _score(score: Feedback) -> Json:
    return {"exact": score.exact, "misplaced": score.misplaced, "points": score.points}


def _winner(text: str | None, id: int | None, listed: Mapping[int, str], language: Language) -> str | None:
    """Name a winner as the list of players does, if they are in it."""
    return None if text is None or id is None else listed.get(id) or name(text, language)


def _race_result(race: RaceResult, listed: Mapping[int, str], language: Language) -> Json:
    winner = _winner(race.winner, race.winner_id, listed, language)
    return {"game_id": race.game_id, "winner": winner, "won": race.won}


def _rival(rival: Rival, language: Language) -> Json:
    result = rival.result
    return {
        "name": name(rival.name, language),
        "cracked": result and result.cracked,
        "guesses": result and result.guesses,
        "hints": result and result.hints,
    }


def _ending(ending: Ending, winner_id: int | None, listed: Mapping[int, str], language: Language) -> Json:
    return {
        "reason": ending.reason,
        "won": ending.won,
        "winner": _winner(ending.winner, winner_id, listed, language),
        "secret": ending.secret,
        "rating": ending.rating and {"value": ending.rating.value, "change": ending.rating.change},
        "par": ending.par,
        "streak": ending.streak,
        "next_level": ending.next_level,
        "easier_level": ending.easier_level,
        "daily": ending.daily and _daily(ending.daily),
        "duel": ending.duel and _duel(ending.duel),
        "can_review": ending.can_review,
        "can_share": ending.can_share,
        "can_rematch": ending.can_rematch,
    }


def _daily(daily: DailyResult) -> Json:
    return {
        "streak": daily.streak,
        "best_streak": daily.best_streak,
        "players": daily.players,
        "rank": daily.rank,
        "next_at": daily.next_at,
        "reminder": daily.reminder,
    }


def _duel(duel: Duel) -> Json:
    return {
        "mine": _duel_result(duel.mine),
        "theirs": _duel_result(duel.theirs),
        "score": {"wins": duel.score.won, "losses": duel.score.lost, "draws": duel.score.drawn},
    }


def _duel_result(result: DuelResult) -> Json:
    return {"cracked": result.cracked, "guesses": result.guesses, "hints": result.hints}
