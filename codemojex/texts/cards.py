"""A game's card, which players call the board: one message with the whole game, edited as the game proceeds.

The newest result is the last line before the draft and the keys, so it stays on screen with a phone's keyboard open.
The rules appear only before the first guess.
"""

from __future__ import annotations

from calendar import SATURDAY
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import date, datetime, timedelta
from typing import Any

from codemojex.game.scoring import max_points, percent
from codemojex.game.secret import fingerprint
from codemojex.play.rooms.games import GameView
from codemojex.play.views.boards import FeedLine
from codemojex.play.views.cards import CardView
from codemojex.texts import boards, options, scores, symbols
from codemojex.texts.card_keys import keys
from codemojex.texts.language import Language, TextsMixin, join_paragraphs, rows
from codemojex.texts.marks import describe_marks, format_counts, point_at_row
from codemojex.texts.markup import (
    Html,
    collapsed_quote,
    fits_in_message,
    to_plain_text,
)
from codemojex.texts.names import Names, name_for_list, short_names
from codemojex.texts.results import render_points_bar
from codemojex.texts.tutorial import tip
from codemojex.texts.widths import LINE_WIDTH, text_width

PAGE_SIZE = 12
"""The number of guesses on a group's card. The card shows more if that is needed to include all new results."""
MAX_FEED_LINES = 50
"""The number of guesses that always fit in one message, however long the players' names are."""

_MAX_ROWS = 30
_BAR_CELLS = 5
_SEPARATOR = " · "
_COUNTDOWN = timedelta(hours=1)  # a daily's board shows the time left from this long before it closes


@dataclass(frozen=True, slots=True)
class CardMessage:
    """A rendered card: its text, and its ``reply_markup`` or None."""

    text: Html
    keys: dict[str, Any] | None


class CardTexts(TextsMixin):
    """The board of an open or finished game."""

    def card(
        self, view: CardView, now: datetime, *, sees_all: bool = False, screen_reader: bool = False
    ) -> CardMessage:
        """Render a card within the limits of one message.

        Args:
            now: the current time in aware UTC, used to show the time left.
            sees_all: the bot receives every message in this group, so plain emojis count as a guess.
            screen_reader: put the newest result first, because a screen reader reads from the top.
        """
        language = self._language
        if view.shared:
            text = _group_card(language, view, now, sees_all)
        else:
            text = (
                _screen_reader_card(language, view, now)
                if screen_reader and view.guesses
                else _player_card(language, view, now)
            )
        return CardMessage(text, keys(language, view))

    def guess_results(self, guesses: Sequence[FeedLine], view: CardView) -> Html:
        """Render results as they appear on a group's board, for a separate message."""
        names = short_names(self._language, [*view.players, *guesses])
        return _lines_with_names(self._language, guesses, view.game, names)

    def board_moved(self) -> Html:
        """Return the text that replaces a board's old message after the board is moved."""
        return self._language.say("board-moved")


def _player_card(language: Language, view: CardView, now: datetime) -> Html:
    """Render the card in a player's private chat."""
    game = view.game
    before_first_guess = view.playing and not view.guesses
    header = [_header(language, view, now)]
    if view.shows_menu:
        header.append(_fingerprint(language, game))
    guesses = [render_guess_line(language, guess, game) for guess in view.guesses]
    if (contradiction := view.contradiction) is not None:
        guesses[contradiction.row] = point_at_row(language, guesses[contradiction.row], contradiction.row)
    del guesses[:-MAX_FEED_LINES]
    middle_lines = (
        _rules(language, view, now) if before_first_guess else [*guesses, *_explanation(language, view)]
    )
    advice = tip(language, view)
    draft = _tip_and_draft(language, view, advice)
    # With a tip or hints, omit the blank line before the draft, or the newest result would leave a small screen.
    body = (
        rows(*middle_lines, draft)
        if guesses and (view.hints or advice)
        else join_paragraphs(rows(*middle_lines), draft)
    )
    return join_paragraphs(rows(*header), _rival_standings(language, view), body)


def _screen_reader_card(language: Language, view: CardView, now: datetime) -> Html:
    """Render a player's card for a screen reader: the newest result, then the state, then the earlier guesses."""
    *earlier_guesses, latest_guess = view.guesses[-MAX_FEED_LINES:]
    result = language.say(
        "aloud-newest", len(view.guesses), result=render_guess_line(language, latest_guess, view.game)
    )
    history = [render_guess_line(language, guess, view.game) for guess in earlier_guesses]
    return join_paragraphs(
        rows(result, *_explanation(language, view._replace(learning=False))),
        _header(language, view, now),
        _fingerprint(language, view.game) if view.shows_menu else "",
        _tip_and_draft(language, view, tip(language, view)),
        rows(language.say("aloud-earlier"), *history) if history else "",
        _rival_standings(language, view),
    )


def _header(language: Language, view: CardView, now: datetime) -> Html:
    """Return the heading: which game, its level, the guesses that remain and the deadline."""
    game, say = view.game, language.say
    parts = [_title(language, view)]
    if game.secret is not None:
        # A player who gets no separate message when the daily ends is shown its code here instead.
        if view.day is not None and not _receives_ending_message(view):
            parts.append(say("card-over", symbols="".join(game.secret)))
        else:
            parts.append(say("card-cracked" if game.winner_id and view.day is None else "card-ended"))
    elif view.shared or not any(map(_is_correct, view.guesses)):
        if not view.shared:
            guesses_left = game.guess_limit - view.used
            parts.append(say("result-left", guesses_left) if guesses_left > 0 else say("result-none-left"))
        if game.closes_at is not None:
            parts.append(say("card-until", time=language.deadline(game.closes_at, now)))
    lines = _join_in_lines([*parts, *_daily_goals(language, view)])
    if view.playing and view.day_closes_at is not None and _is_counting_down(view, now):
        time_left = language.time_left(int(view.day_closes_at.timestamp()), int(now.timestamp()))
        lines.append(say("card-closes", left=time_left))
    return rows(*lines)


def _is_counting_down(view: CardView, now: datetime) -> bool:
    return view.day_closes_at is not None and view.day_closes_at - now <= _COUNTDOWN


def _join_in_lines(parts: Sequence[str]) -> list[str]:
    """Join a heading's parts, starting a new line where a phone would otherwise wrap in the middle of one."""
    lines = list(parts[:1])
    for part in parts[1:]:
        joined = f"{lines[-1]}{_SEPARATOR}{part}"
        lines[-1:] = [joined] if text_width(to_plain_text(joined)) <= LINE_WIDTH else [lines[-1], part]
    return lines


def _daily_goals(language: Language, view: CardView) -> list[Html]:
    """Return the player's streak and the friend to beat, if they have either."""
    parts = [language.say("card-streak", view.streak)] if view.streak else []
    if (friend := view.friend_to_beat) is not None:
        name = name_for_list(language, friend.contact.name, friend.contact.player_id)
        result = scores.in_words(language, friend.result.guesses, friend.result.hints)
        parts.append(language.say("card-to-beat", name=name, result=result))
    return parts


def _title(language: Language, view: CardView) -> Html:
    level = options.name(language, view.game.level)
    if view.day is not None:
        return language.say("card-day", day=language.day(date.fromisoformat(view.day)), level=level)
    if view.code is not None:
        return language.say("card-room", code=view.code, level=level)
    if view.challenge:
        return language.say("card-challenge", level=level)
    return language.say("card-title", level=level.capitalize())


def _receives_ending_message(view: CardView) -> bool:
    """Return whether the player left a daily unfinished, in which case a message announces its end."""
    return 0 < view.used < view.game.guess_limit and not any(map(_is_correct, view.guesses))


def _rules(language: Language, view: CardView, now: datetime) -> list[Html]:
    """Return the goal and the legend. For a new player, add an explanation of the mode and the emojis' names."""
    game, say = view.game, language.say
    lines = [say("new-title", places=game.places), _legend(language, game)]
    if view.day is not None and date.fromisoformat(view.day).weekday() >= SATURDAY:
        lines.insert(0, say("card-weekend"))
    if view.learning:
        lines.append(say(f"new-{game.mode}"))
        lines.append(collapsed_quote(rows(*symbols.name_rows(language, game.keyboard.chars))))
    elif view.day is not None and not _is_counting_down(view, now):
        # A new player has no other game to return to, and during the countdown there may be no time left to return.
        lines.append(say("daily-now"))
    return lines


def _legend(language: Language, game: GameView) -> Html:
    return language.say(f"card-legend-{game.mode}")


def _fingerprint(language: Language, game: GameView) -> Html:
    return language.say("card-fingerprint", fingerprint=fingerprint(game.commitment))


def _tip_and_draft(language: Language, view: CardView, advice: Html | None) -> Html:
    """Render the tutorial tip and the hints, if any, and the draft of the next guess."""
    if not view.playing:
        return Html("")
    draft = symbols.composer_line(language, view.draft, view.pins, view.fixed_slots)
    return rows(*filter(None, (advice, _hint_line(language, view), draft)))


def _hint_line(language: Language, view: CardView) -> Html:
    """List the player's hints on one line, in the order of their spots."""
    descriptions = [
        language.say("card-hint-symbol", symbol=symbol)
        if position is None
        else language.say("card-hint-spot", symbol=symbol, position=position)
        for symbol, position in sorted(view.hints, key=lambda hint: hint.position or 0)
    ]
    return Html(symbols.HINTS_PREFIX + _SEPARATOR.join(descriptions) if descriptions else "")


def render_guess_line(language: Language, guess: FeedLine, game: GameView) -> Html:
    """Return one guess with its result. The line uses no formatting entities, as Telegram allows only 100."""
    result = _result(language, guess)
    return Html(f"{guess.symbols} {result}" if result else guess.symbols)


def _result(language: Language, guess: FeedLine) -> str:
    if guess.late:
        return language.say("card-late")
    if _is_correct(guess):
        return "🎉"
    if guess.exact is not None:
        return f" {format_counts(guess.exact, guess.misplaced)}"  # a wider gap sets the marks apart from the guess
    if guess.total is not None:
        return f"{render_points_bar(guess.total, len(guess.symbols), _BAR_CELLS)} {guess.total}"
    return ""


def _is_correct(guess: FeedLine) -> bool:
    places = len(guess.symbols)
    return guess.exact == places or guess.total == max_points(places)


def _explanation(language: Language, view: CardView) -> list[Html]:
    """Explain the newest result in words, unless it is self-explanatory. Marks are explained only to new players."""
    if not view.guesses:
        return []
    *earlier_guesses, latest_guess = view.guesses
    if latest_guess.late:
        return [language.say("result-late", symbols=latest_guess.symbols)]
    if _is_correct(latest_guess):
        return [language.say("result-crack")] if view.playing else []
    if latest_guess.exact is not None:
        should_explain = view.learning and view.playing
        return (
            [describe_marks(language, "card", latest_guess.exact, latest_guess.misplaced)]
            if should_explain
            else []
        )
    if latest_guess.total is None:
        return [language.say("card-blind")]
    places = view.game.places
    values = {"most": max_points(places), "percent": percent(latest_guess.total, places)}
    parts = [language.say("card-classic", total=latest_guess.total, **values)]
    best_total = max((guess.total or 0 for guess in earlier_guesses if not guess.late), default=0)
    if latest_guess.total > best_total and earlier_guesses:
        parts.append(language.say("result-best-now"))
    elif best_total:
        parts.append(language.say("result-best", best=best_total))
    return [Html(_SEPARATOR.join(parts))]


def _rival_standings(language: Language, view: CardView) -> Html:
    """Return the standings in a friends' room, once another player has guessed."""
    has_rivals = any(row.player_id != view.player_id for row in view.players)
    return rows(*_standings(language, view, short_names(language, view.players))) if has_rivals else Html("")


def _standings(language: Language, view: CardView, names: Names) -> list[Html]:
    """Return each player's rank and best result, without their guesses."""
    return [
        boards.row(language, row, view.game, names[row.player_id], short=True)
        for row in view.players[:_MAX_ROWS]
    ]


def _group_card(language: Language, view: CardView, now: datetime, sees_all: bool) -> Html:
    """Render a group's card. If it is too long, drop rows from the standings (never guesses) and show their count."""
    game, say = view.game, language.say
    header = [_header(language, view, now)]
    if game.open and not view.guesses:
        header.append(Html(f"{say('new-title', places=game.places)} {say('live-each', game.guess_limit)}"))
    if game.open:  # always show the legend, because a new player may join at any time
        header.append(_legend(language, game))
    if view.vote is not None:
        header.append(Html(f"🏳️ {say('vote', view.vote.votes, needed=view.vote.needed)} {say('vote-how')}"))
    names = short_names(language, [*view.players, *view.guesses])
    guesses = _lines_with_names(language, view.guesses[-MAX_FEED_LINES:], game, names)
    instructions = (
        say("live-how-sees-all" if sees_all else "live-how", places=game.places) if game.open else ""
    )
    standings = _standings(language, view, names)
    for shown_count in range(len(standings), -1, -1):  # the first attempt almost always fits
        omitted_count = len(view.players) - shown_count
        overflow_lines = [say("board-more", omitted_count)] if omitted_count else []
        text = join_paragraphs(
            rows(*header), rows(*standings[:shown_count], *overflow_lines), guesses, instructions
        )
        if fits_in_message(text):
            break
    return text


def _lines_with_names(language: Language, guesses: Sequence[FeedLine], game: GameView, names: Names) -> Html:
    return rows(
        *(f"{render_guess_line(language, guess, game)} – {names[guess.player_id]}" for guess in guesses)
    )
