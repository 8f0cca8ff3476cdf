"""A game's standings, one row per player, split across messages when necessary."""

from __future__ import annotations

from datetime import datetime

from codemojex.game.scoring import HINT_COST, max_points
from codemojex.play.rooms.games import GameView
from codemojex.play.views.boards import BoardRow, BoardView
from codemojex.texts import marks
from codemojex.texts.language import Language, TextsMixin
from codemojex.texts.markup import Html, split_messages
from codemojex.texts.names import full_names

_SEPARATOR = " · "


# Thousands may play the daily puzzle, so the standings show only the top rows.
_MAX_ROWS = 100


class BoardTexts(TextsMixin):
    """The standings of one game."""

    def board(self, view: BoardView, now: datetime) -> list[Html]:
        """Render a game's standings at ``now`` (aware UTC), in as many messages as needed."""
        return board(self._language, view, now)


def board(language: Language, view: BoardView, now: datetime) -> list[Html]:
    """Render the top rows of the standings and a count of the rest, split into messages between rows."""
    lines: list[str] = [language.say("board-running" if view.game.open else "board-closed")]
    # A rank says something only beside another player's, and a trophy only if no rival did better.
    is_ranked = len(view.rows) > 1 or (view.game.winner_id is not None and not view.is_lost_duel)
    names = full_names(language, view.rows)
    lines += [
        row(language, each, view.game, names[each.player_id], placed=is_ranked)
        for each in view.rows[:_MAX_ROWS]
    ]
    if len(view.rows) > _MAX_ROWS:
        lines.append(language.say("board-more", len(view.rows) - _MAX_ROWS))
    if not view.rows:
        empty_board_text = language.say("board-nobody", places=view.game.places)
        lines.append(empty_board_text if view.game.open else language.say("board-nobody-did"))
    footer = _open_footer(language, view, now) if view.game.open else closed_footer(language, view.game)
    if footer:
        lines.append(f"\n{footer}")
    return split_messages(lines)


def row(
    language: Language,
    row: BoardRow,
    game: GameView,
    name: Html,
    *,
    short: bool = False,
    placed: bool = True,
) -> Html:
    """Render one player's rank, name, best result, hints and number of guesses.

    Args:
        short: show marks as emojis instead of words.
        placed: show the player's trophy or rank.
    """
    score = _score(language, row, game, short=short)
    details = [] if not row.hints else [_hints(language, row, game)]
    details.append(language.say("board-guesses", row.guesses))
    heading = Html(f"{_rank_label(language, row, game)} {name}") if placed else name
    return Html(_SEPARATOR.join([heading, *score, *details]))


def _deadline(language: Language, closes_at: datetime, now: datetime) -> Html:
    if closes_at <= now:
        return language.say("board-time-up")
    return language.say("board-until", time=language.deadline(closes_at, now))


def _rank_label(language: Language, row: BoardRow, game: GameView) -> Html:
    if game.winner_id == row.player_id:
        return language.say("board-winner")
    if row.rank is None:
        return language.say("board-unplaced")
    return language.say("board-rank", rank=row.rank)


def _hints(language: Language, row: BoardRow, game: GameView) -> Html:
    """Describe the point cost of a player's hints. For the winner, or in a mode without points, give their number."""
    if game.mode.spec.ranks_by_points and game.winner_id != row.player_id:
        return language.say("board-hints", cost=row.hints * HINT_COST)
    return language.say("board-hinted", hints=row.hints)


def _score(language: Language, row: BoardRow, game: GameView, *, short: bool) -> list[Html]:
    if row.exact is not None:
        if short:
            return [Html(marks.format_counts(row.exact, row.misplaced))]
        return [marks.describe_marks(language, "board", row.exact, row.misplaced)]
    return (
        []
        if row.best is None
        else [language.say("board-points", best=row.best, most=max_points(game.places))]
    )


def _open_footer(language: Language, view: BoardView, now: datetime) -> Html:
    parts = [] if view.game.closes_at is None else [_deadline(language, view.game.closes_at, now)]
    if not view.game.mode.spec.live_ranking:
        parts.append(language.say("board-blind"))
    own_row = view.mine
    if own_row is not None:
        if own_row.rank is not None and own_row.of > 1:
            parts.append(language.say("board-mine", rank=language.say("rank", own_row.rank, of=own_row.of)))
        guesses_left = max(0, view.game.guess_limit - own_row.guesses)
        parts.append(
            language.say("board-left", guesses_left) if guesses_left else language.say("board-none-left")
        )
    return Html(" ".join(parts))


def closed_footer(language: Language, game: GameView) -> Html:
    """Return the footer of a finished game: its code, and how to start a new game."""
    parts = [language.say("board-new")]
    if game.secret is not None:
        parts.insert(0, language.say("board-code", symbols="".join(game.secret)))
    return Html(" ".join(parts))
