"""Factories for the games, boards and notices that the texts render."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from typing import Any

from codemojex.game.keyboards import Level, keyboard
from codemojex.game.modes import Mode
from codemojex.game.secret import commitment
from codemojex.local.telegram.entities import parse_html
from codemojex.play.rooms.games import EndReason, GameState, GameView
from codemojex.play.rooms.rooms import RoomKind
from codemojex.play.views.boards import BoardRow, BoardView, FeedLine, ViewerStanding
from codemojex.play.views.cards import CardView

SECRET = ("🍎", "🍌", "🍇", "🍓", "🍒", "🍍")
NEAR = ("🍌", "🍎", "🍇", "🍓", "🍒", "🍍")
NONCE = "0123456789abcdef" * 2
COMMITMENT = commitment(SECRET, NONCE)
NOON = datetime(2026, 11, 29, 12, 0, tzinfo=UTC)


def game(
    mode: Mode = Mode.CLASSIC,
    level: Level = Level.HARD,
    *,
    closed: bool = False,
    minutes: int | None = None,
    winner_id: int | None = None,
) -> GameView:
    return GameView(
        id=1,
        room_id=1,
        mode=mode,
        level=level,
        theme="fruit",
        keyboard=keyboard("fruit", level),
        commitment=COMMITMENT,
        guess_limit=12,
        state=GameState.CLOSED if closed else GameState.OPEN,
        opened_by=5,
        opened_at=NOON,
        closes_at=None if minutes is None else NOON + timedelta(minutes=minutes),
        closed_at=NOON if closed else None,
        closed_reason=EndReason.CRACKED if winner_id else None,
        winner_id=winner_id,
        secret=SECRET if closed else None,
        nonce=NONCE if closed else None,
    )


def row(name: str, player_id: int = 5, **changes: Any) -> BoardRow:
    values = {"rank": 1, "best": 480, "exact": None, "misplaced": None, "guesses": 3} | changes
    return BoardRow(player_id=player_id, name=name, **values)


def line(name: str, ordinal: int = 1, player_id: int = 5, **changes: Any) -> FeedLine:
    """Return one guess in the feed of a classic game."""
    fields = {
        "symbols": "".join(NEAR),
        "total": 420,
        "exact": None,
        "misplaced": None,
        "late": False,
    } | changes
    return FeedLine(name=name, player_id=player_id, ordinal=ordinal, **fields)


def card(game: GameView, *guesses: FeedLine, player_id: int | None = 5, **changes: Any) -> CardView:
    """Return a player's private card, or a group's card if ``player_id`` is None."""
    kind = RoomKind.GROUP if player_id is None else RoomKind.PRIVATE
    fields = {"guesses": guesses, "used": len(guesses), "playing": game.open} | changes
    return CardView(game, kind, player_id, **fields)


def board(game: GameView, *rows: BoardRow, mine: ViewerStanding | None = None) -> BoardView:
    return BoardView(game, rows, mine)


def result(**changes: Any) -> dict[str, Any]:
    """Return the notice data for the first guess of a solo classic game."""
    return {
        "symbols": list(NEAR),
        "total": 560,
        "percent": 93,
        "exact": None,
        "misplaced": None,
        "best": 560,
        "new_best": False,
        "rank": 1,
        "of": 1,
        "number": 1,
        "limit": 12,
        "mode": "classic",
        "late": False,
    } | changes


def pegs(**changes: Any) -> dict[str, Any]:
    hidden = dict.fromkeys(("total", "percent", "best", "new_best", "rank", "of"))
    return result(mode="pegs", exact=4, misplaced=1, **hidden) | changes


def blind(**changes: Any) -> dict[str, Any]:
    return pegs(mode="blind", exact=None, misplaced=None) | changes


def ended(**changes: Any) -> dict[str, Any]:
    """Return the notice data for the end of a game that the reader won."""
    return {
        "reason": "cracked",
        "winner": "Ada",
        "winner_id": 5,
        "you_won": True,
        "secret": list(SECRET),
        "nonce": NONCE,
        "commitment": COMMITMENT,
        "guesses": 2,
        "best": 600,
        "mode": "classic",
        "level": "normal",
    } | changes


def finished(**changes: Any) -> dict[str, Any]:
    """Return the data of a ``daily_done`` notice for a Saturday."""
    midnight = int((NOON + timedelta(hours=12)).timestamp())
    return {
        "day": "2026-11-28",
        "limit": 8,
        "guesses": [[1, 2], [6, 0]],
        "places": 6,
        "cracked": True,
        "streak": 3,
        "best_streak": 7,
        "code": "".join(SECRET),
        "hints": 0,
        "players": 1200,
        "ahead": 16,
        "reminded": False,
        "kept": True,
        "today": "2026-11-28",
        "days": "x-xl*x",
        "now": midnight - (7 * 60 + 12) * 60,
        "next_at": midnight,
    } | changes


def visible_text(markup: str) -> str:
    """Return the text that Telegram displays for ``markup``. Raises if Telegram would reject it."""
    return parse_html(markup, lambda _: None)[0]
