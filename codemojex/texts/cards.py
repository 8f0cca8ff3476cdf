"""A game's card: one message with the whole game and its keyboard, edited as the game proceeds.

A one-line header is followed by the guesses and their marks. The emoji names, the legend and the commitment are
in a collapsed section.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import date, datetime, timedelta
from typing import Any

from codemojex.game.keyboards import Level
from codemojex.game.modes import MARKS
from codemojex.game.pins import no_pins
from codemojex.game.scoring import crack, percent
from codemojex.game.tutorial import Told
from codemojex.play.outbox.buttons import key_rows, page_row
from codemojex.play.rooms.games import GameView
from codemojex.play.views.boards import BoardRow, FeedLine
from codemojex.play.views.cards import CardView
from codemojex.texts import boards, daily, symbols
from codemojex.texts.buttons import menu
from codemojex.texts.language import Language, Topic, blocks, rows
from codemojex.texts.marks import counts, in_words
from codemojex.texts.markup import Html, fits, folded, looks_blank, plain, short
from codemojex.texts.results import bar
from codemojex.texts.tutorial import guide, skip

PAGE = 12
"""Guesses on a group's card; more only to tell more."""
MAX_FEED = 50
"""Guesses that always fit, whatever the players are called."""

_MOST_ROWS = 30
_CELLS = 5
_DOT = " · "


@dataclass(frozen=True, slots=True)
class CardMessage:
    """A card as Telegram takes it: its text, and its ``reply_markup`` or None."""

    text: Html
    keys: dict[str, Any] | None


class CardTexts(Topic):
    """What a game looks like while it is on, and when it is over."""

    def card(self, view: CardView, now: datetime, *, sees_all: bool = False) -> CardMessage:
        """One message within the limits, and its buttons.

        Args:
            now: aware UTC, for the clock.
            sees_all: in a group emojis alone are a guess, since the bot is shown every message there.
        """
        text = _everybodys(self._language, view, now, sees_all) if view.shared else self._own(view, now)
        return CardMessage(text, _keys(self._language, view))

    def _own(self, view: CardView, now: datetime) -> Html:
        """The card in a player's own chat."""
        say = self._language.say
        head = _head(self._language, view, now) if view.used or not view.playing else self._opening(view)
        about = [_legend(self._language, view.game), *symbols.names(self._language, view.game.keyboard.chars)]
        fold = folded(rows(*about, say("new-seal", commitment=view.game.commitment)))
        told = [line(self._language, each, view.game) for each in view.guesses[-MAX_FEED:]]
        if told and not _ends(view):
            told.append(answer(self._language, view))
        tip = _tip(self._language, view)
        others = any(row.player_id != view.player_id for row in view.players)
        company = [rows(*_standings(self._language, view))] if others else []
        draft = (
            [symbols.composer_line(self._language, view.draft, view.pins or no_pins(view.game.places))]
            if view.playing
            else []
        )
        # A quote stands apart by itself.
        return rows(head, fold, blocks(rows(*told), *company, *tip, *draft))

    def _opening(self, view: CardView) -> Html:
        """What the game is, as long as nobody has guessed."""
        game, say = view.game, self._language.say
        about = [say("new-guesses", game.guess_limit), say(f"new-{game.mode}")]
        if game.closes_at is not None:
            about.append(say("new-minutes", max(1, round((game.closes_at - game.opened_at) / _MINUTE))))
        title = say("new-title", places=game.places)
        if view.day is not None:
            title = daily.title(self._language, date.fromisoformat(view.day), game.places)
            about.append(say("daily-now"))
        room = [] if view.code is None else [say("new-room", code=view.code)]
        return rows(title, *room, " ".join(about))


_MINUTE = timedelta(minutes=1)


def _head(language: Language, view: CardView, now: datetime) -> Html:
    """The one line above the guesses: which game, how many guesses are left, how much time.

    The code stands in the message that tells the end; that of a day is not sent to everybody who has its card.
    """
    game = view.game
    if game.secret is not None:
        over = view.day is None or _is_told(view)
        return language.say("ended-over" if over else "card-over", symbols="".join(game.secret))
    if view.day is not None:
        title = language.say("card-day", day=language.day(date.fromisoformat(view.day)))
    elif view.code is not None:
        title = language.say("card-room", code=view.code)
    else:
        title = language.say("card-title")
    said = [title]
    if not view.shared:
        left = game.guess_limit - view.used
        said.append(language.say("result-left", left) if left > 0 else language.say("result-none-left"))
    if game.closes_at is not None:
        said.append(_clock(language, game.closes_at - now))
    return Html(_DOT.join(said))


def _is_told(view: CardView) -> bool:
    """Whether the player of a day's puzzle was in the middle of it, and is told its end by a message."""
    return 0 < view.used < view.game.guess_limit and not any(map(_cracks, view.guesses))


def _clock(language: Language, left: timedelta) -> Html:
    # Begun minutes count: a game of fifteen has fifteen left until the first is over.
    return language.say("card-minutes", max(0, -(-left // _MINUTE)))


def _legend(language: Language, game: GameView) -> Html:
    return language.say(f"card-legend-{game.mode}")


def line(language: Language, guess: FeedLine, game: GameView) -> Html:
    """One guess with its marks, without anything that Telegram makes an entity of."""
    marks = _marks(language, guess, game)
    return Html(f"{guess.symbols} {marks}" if marks else guess.symbols)


def _marks(language: Language, guess: FeedLine, game: GameView) -> str:
    """Shapes that tell nothing of the places: pegs, or points with a small bar."""
    places = len(guess.symbols)
    if guess.late:
        return language.say("card-late")
    if _cracks(guess):
        return "🎉"
    if guess.exact is not None:
        return counts(guess.exact, guess.misplaced)
    if guess.total is not None:
        return f"{bar(guess.total, places, _CELLS)} {guess.total}"
    return ""


def _cracks(guess: FeedLine) -> bool:
    places = len(guess.symbols)
    return guess.exact == places or guess.total == crack(places)


def _ends(view: CardView) -> bool:
    """Whether the newest guess is the crack that the message below celebrates."""
    newest = view.guesses[-1]
    return not view.playing and not newest.late and _cracks(newest)


def answer(language: Language, view: CardView) -> Html:
    """The newest guess in words, for whoever cannot read the marks yet."""
    *earlier, newest = view.guesses
    game = view.game
    if newest.late:
        return language.say("result-late", symbols=newest.symbols)
    if _cracks(newest):
        return language.say("result-crack")
    if newest.exact is not None:
        return in_words(language, "card", newest.exact, newest.misplaced)
    if newest.total is None:
        return language.say("card-blind")
    earned = {"most": crack(game.places), "percent": percent(newest.total, game.places)}
    said = [language.say("card-classic", total=newest.total, **earned)]
    best = max((each.total or 0 for each in earlier if not each.late), default=0)
    if newest.total > best and earlier:
        said.append(language.say("result-best-now"))
    elif best:
        said.append(language.say("result-best", best=best))
    return Html(_DOT.join(said))


def _tip(language: Language, view: CardView) -> list[Html]:
    """What a newcomer may learn from their last answer, at the first level."""
    game = view.game
    if not view.learning or not view.playing or (game.level, game.mode.spec.reveals) != (Level.FIRST, MARKS):
        return []
    answers = [Told(each.symbols, each.exact or 0, each.misplaced or 0) for each in view.guesses]
    said = guide(language, game.keyboard.chars, game.places, answers)
    return [] if said is None else [said]


def _standings(language: Language, view: CardView) -> list[Html]:
    """How everybody stands, never what they guessed."""
    return [_standing(language, row, view.game) for row in view.players[:_MOST_ROWS]]


def _standing(language: Language, row: BoardRow, game: GameView) -> Html:
    return boards.row(language, row, game, name=small(language, row.name, row.player_id), short=True)


def small(language: Language, name: str | None, player_id: int) -> Html:
    """A name where many stand: short, and nothing in it becomes a link."""
    if name is None or looks_blank(name):
        return language.name(None, player_id)
    return short(name)


def _everybodys(language: Language, view: CardView, now: datetime, sees_all: bool) -> Html:
    """The card of a group. The guesses come first: of the players' rows what does not fit is counted."""
    game = view.game
    head = [_head(language, view, now)]
    if view.vote is not None:
        said = language.say("vote", view.vote.votes, needed=view.vote.needed)
        head.append(Html(f"🏳️ {said} {language.say('vote-how')}"))
    told = rows(*(_named(language, each, game) for each in view.guesses[-MAX_FEED:]))
    ways = "live-how-sees-all" if sees_all else "live-how"
    how = [language.say(ways, places=game.places)] if game.open else []
    each = [language.say("live-each", game.guess_limit)] if game.open else []
    about = [*each, _legend(language, game)]
    fold = folded(rows(*about, language.say("new-seal", commitment=game.commitment)))
    ranked = _standings(language, view)
    # Rows are dropped only where the limits leave no room: as a rule the loop ends at once.
    for shown in range(len(ranked), -1, -1):
        left_out = len(view.players) - shown
        more = [language.say("board-more", left_out)] if left_out else []
        text = blocks(rows(*head), rows(*ranked[:shown], *more), told, rows(*how, fold))
        if fits(text):
            break
    return text


def _named(language: Language, guess: FeedLine, game: GameView) -> Html:
    # No dot in between: marks end with dots.
    return Html(f"{line(language, guess, game)} – {small(language, guess.name, guess.player_id)}")


def _keys(language: Language, view: CardView) -> dict[str, Any] | None:
    """The symbols to guess with, and the way to earlier guesses."""
    pages = [(plain(language.say("card-earlier")), view.page + 1)] if view.page < view.pages else []
    pages += [(plain(language.say("card-later")), view.page - 1)] if view.page > 1 else []
    keyboard: list[Any] = []
    if view.playing:
        version = None if view.shared else view.version
        keyboard += key_rows(view.game.id, view.game.keyboard, version)["inline_keyboard"]
    if _tip(language, view):
        keyboard += menu([skip(language)])["inline_keyboard"]
    if pages:
        keyboard.append(page_row(view.game.id, *pages))
    return {"inline_keyboard": keyboard} if keyboard else None
