"""Sample messages of `games.ftl`."""

from __future__ import annotations

from datetime import timedelta

from codemojex.game.hints import RevealedSymbol
from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode
from codemojex.play.lifecycle.votes import Vote
from codemojex.play.rooms.games import EndReason, GameOptions, GameView
from codemojex.play.rooms.rooms import RoomKind
from codemojex.play.views.cards import CardView
from codemojex.texts import Texts
from codemojex.texts.markup import Html
from tests.texts import makers

HINTS = (RevealedSymbol("🍌", None), RevealedSymbol("🍎", 3))
PINS = (None, "🍌", None, None, None, "🍎")


def samples(texts: Texts, name: str) -> list[Html]:
    games = [makers.game(mode, level, minutes=90) for mode in Mode for level in Level]
    ends = [
        makers.ended(reason=str(cause), you_won=False, winner=name, room=kind, day="2026-11-29", best=480)
        for cause in EndReason
        for kind in RoomKind
    ]
    ends.append(makers.ended(reason="gave_up", you_won=False, by_operator=True))
    crowd = [makers.row(name, n, rank=n + 1, best=600 - n, hints=2) for n in range(100)]
    feed = [makers.line(name, n) for n in range(50)]
    together = {"player_id": None, "players": crowd, "vote": Vote(2, 9), "pages": 3, "page": 2}
    timed = [makers.game(mode, minutes=90) for mode in Mode] + [makers.game(closed=True, winner_id=5)]
    return [
        *(texts.card(each, makers.NOON).text for game in games for each in _cards(game, name)),
        *(texts.game_replaced(), texts.next_level_queued(Level.HARD)),
        *(texts.levels(GameOptions(mode=mode)) for mode in Mode),
        *(texts.pinned(pins) for pins in (PINS, makers.SECRET)),
        *(show(pins) for show in (texts.pinned, texts.unpinned) for pins in (PINS, (None,) * 6)),
        *(texts.hint("🍎", left) for left in (0, 1)),
        *(texts.hint("🍎", 1, Mode.PEGS, in_group=each) for each in (False, True)),
        *(texts.give_up_prompt(), *texts.give_up_buttons(), texts.given_up(), texts.give_up_cancelled()),
        texts.confirm_guess(makers.SECRET)[0],
        texts.hint("🍎", 1, position=3),
        texts.card(makers.card(timed[0], hints=HINTS, day="2026-11-29"), makers.NOON).text,
        texts.notice("hint", {"symbol": "🍎", "position": 3, "left": 1, "in_group": True, "group": name}),
        texts.hint_in_private(),
        *(texts.hint_needs_start(bot) for bot in ("codemojex_bot", None)),
        *(texts.vote(votes, 30) for votes in (0, 1, 21)),
        *(texts.notice("result", data) for data in (makers.result(), makers.pegs(), makers.blind())),
        texts.notice("late", makers.result(late=True)),
        *(texts.notice("safe", {"guesses": guesses}) for guesses in (1, 2, 21)),
        *(texts.notice("ended", data) for data in ends),
        texts.notice("ended", makers.ended()),
        texts.notice("ended", makers.ended(room="daily", day="2026-11-29")),
        texts.notice("hint", {"symbol": "🍎", "number": 1, "left": 1}),
        texts.notice("vote", {"votes": 2, "needed": 3, "name": name, "player_id": 5, "game": 7}),
        *(texts.card(makers.card(game, *feed, **together), makers.NOON).text for game in timed),
        texts.card(
            makers.card(timed[0], player_id=None), makers.NOON + timedelta(hours=2), sees_all=True
        ).text,
    ]


def _cards(game: GameView, name: str) -> list[CardView]:
    crowd = [makers.row(name, n, rank=n + 1, exact=1, misplaced=2) for n in range(30)]
    guesses = [makers.line(name, n, exact=1, misplaced=2) for n in range(1, 51)]
    return [
        makers.card(game, pins=PINS, draft="🍇🍓", code="K7QP3M"),
        makers.card(game, day="2026-11-29"),
        *(makers.card(game, *guesses[:n], learning=True, challenge=True) for n in range(3)),
        *(
            makers.card(game, *guesses[:n], players=crowd, day=day)
            for n in (1, 12)
            for day in (None, "2026-11-29")
        ),
        makers.card(game, *guesses, code="K7QP3M", players=crowd, used=game.guess_limit, playing=False),
    ]
