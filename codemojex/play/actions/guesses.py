"""Actions that parse a typed message and submit it as a guess."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from typing import NamedTuple

from sqlalchemy import Connection

from codemojex.game import words
from codemojex.game.overheard import extract_group_guess, extract_near_guess, may_contain_guess
from codemojex.game.parsing import MAX_CODE_POINTS, looks_like_guess, split_graphemes, strip_decorations
from codemojex.game.pins import Slots, merge, read_guess
from codemojex.game.refusals import Forwarded, GameOver, GuessRefused, NotAName, WrongLength
from codemojex.game.words import Reading, TextKind, Vocabulary
from codemojex.play.actions.action import action
from codemojex.play.actions.touches import Touches
from codemojex.play.admission import routing
from codemojex.play.admission.guesses import Receipt, Source
from codemojex.play.admission.phases import Phase
from codemojex.play.admission.routing import Intent
from codemojex.play.context import Context
from codemojex.play.context.rate_limits import RateLimitKind
from codemojex.play.rooms import games
from codemojex.play.rooms.games import GameView
from codemojex.play.rooms.rooms import Room
from codemojex.store.pipelining import together

# For this long after a group's game ends, emojis that fit its keyboard are treated as a late guess, not as chatter.
_LATE_GUESS_WINDOW = timedelta(seconds=10)


@dataclass(frozen=True, slots=True)
class TypedText:
    """Text that may be a guess.

    Attributes:
        message_id: the idempotency key, unique within the actor's chat.
        update_id: the update that carried the text, if any; stored for tracing.
        forwarded: the text is a forwarded message, not the actor's own.
        vocabulary: the names of symbols that the text may use.
    """

    text: str
    message_id: int
    update_id: int | None = None
    forwarded: bool = False
    vocabulary: Vocabulary = field(default_factory=lambda: Vocabulary({}))


@dataclass(frozen=True, slots=True)
class SubmittedGuess:
    """An admitted guess, with the player's pins filled in. The worker scores it later."""

    symbols: tuple[str, ...]
    receipt: Receipt


@dataclass(frozen=True, slots=True)
class NotAGuess:
    """Free text that was not submitted as a guess.

    Attributes:
        game: the player's open game, if any.
        suggestion: a complete guess found among other words, which the player can confirm.
        unknown_symbols: symbols named in the text that are not on the game's keyboard.
    """

    game: GameView | None = None
    suggestion: tuple[str, ...] | None = None
    unknown_symbols: tuple[str, ...] = ()


class _SentCode(NamedTuple):
    game_id: int
    code: str
    with_words: bool = False


@action(cost=(RateLimitKind.GUESS,), touches=Touches.GUESS)
def submit(ctx: Context, message: TypedText, game_id: int | None = None) -> SubmittedGuess:
    """Submit emojis, or their names, to the player's current game or to ``game_id``.

    Raises:
        NoGame, DayOver: the player has no current game.
        NoSuchGame, NotYourGame: the player may not play ``game_id``.
        GuessRefused: the text is not a valid guess, or `Guesses.submit` refused it.
    """
    return _submit(ctx, message, game_id)


@action(touches=Touches.GUESS)
def submit_words(ctx: Context, message: TypedText) -> SubmittedGuess | NotAGuess:
    """Submit free text if it is clearly a guess. Raises the same errors as `submit`."""
    game = ctx.running(ctx.target_room())
    if game is None:
        return NotAGuess()
    reading, keys = _parse_words(message, game, ctx.pinned(game)), game.keyboard.chars
    # A single symbol name is treated like a single emoji: as a guess that is too short.
    if (
        reading.kind is TextKind.GUESS
        or message.vocabulary.names.get(words.normalize_name(message.text.strip())) in keys
    ):
        return _submit(ctx, message)
    if reading.kind is TextKind.POSSIBLE_GUESS:
        return NotAGuess(game, suggestion=reading.symbols)
    named_symbols = () if reading.unknown_words else reading.symbols
    return NotAGuess(game, unknown_symbols=tuple(symbol for symbol in named_symbols if symbol not in keys))


@action(touches=Touches.GUESS)
def find_suggestion(ctx: Context, message: TypedText) -> tuple[str, ...] | None:
    """Return the guess that a message contains among other emojis or words, for the player to confirm."""
    game = ctx.running(ctx.target_room())
    if game is None:
        return None
    reading = _parse_words(message, game, ctx.pinned(game))
    return reading.symbols if reading.kind is TextKind.POSSIBLE_GUESS else None


@action(cost=(RateLimitKind.GUESS,), touches=Touches.GUESS)
def submit_overheard(ctx: Context, message: TypedText) -> SubmittedGuess | None:
    """Submit a group message if it is plainly a guess for the group's game. Return None for conversation.

    Raises:
        GameOver: the message is a guess for a game that has just ended.
        WrongLength: the message is plainly a guess, but one emoji short or long.
        GuessRefused: for the same reasons as in `submit`.
    """
    room = ctx.room()
    game = ctx.running(room)
    if game is None:
        if _is_late_guess(ctx, message, room):
            raise GameOver
        return None
    if len(message.text) > MAX_CODE_POINTS and looks_like_guess(message.text):
        return _submit(ctx, message)  # the refusal explains how long a guess is
    reading = extract_group_guess(message.text, game.keyboard, message.vocabulary)
    if reading is None:
        return None
    if not _is_meant_as_guess(ctx, reading.symbols, game):
        if not message.forwarded and (near_guess := extract_near_guess(message.text, game.keyboard)):
            raise WrongLength(len(near_guess), game.places)
        return None
    code = "".join(reading.symbols)
    if reading.with_words and (
        message.forwarded or _is_quote(ctx, _SentCode(game.id, code, with_words=True))
    ):
        return None
    return _submit(ctx, replace(message, text=code))


@action(cost=(), touches=Touches.GUESS)
def is_new_guess(ctx: Context, message: TypedText, sent_at: datetime) -> bool:
    """Return whether a message that cannot count, such as an edit, holds a guess that the open game does not have.

    The guess may leave out the positions that the player has pinned. In a group, it must make a valid code. In a
    private chat, the right number of symbols is enough.
    """
    is_private = ctx.actor.private
    if message.forwarded or not (is_private or may_contain_guess(message.text, message.vocabulary)):
        return False
    game = ctx.running(ctx.watched_room())
    # Telegram dates messages in whole seconds.
    if game is None or not game.takes_guesses(ctx.now) or sent_at < game.opened_at.replace(microsecond=0):
        return False
    pins = ctx.pinned(game)
    symbols: tuple[str, ...] = ()
    if (overheard := extract_group_guess(message.text, game.keyboard, message.vocabulary)) is not None:
        symbols = overheard.symbols
    elif is_private and (reading := _parse_words(message, game, pins)).kind is TextKind.GUESS:
        symbols = reading.symbols
    if not symbols or len(symbols) not in _valid_lengths(pins) or _was_admitted_with(ctx, message, symbols):
        return False
    try:
        pinned_symbols = merge(symbols, pins, game.keyboard)
    except GuessRefused:
        return is_private
    codes = {"".join(symbols), "".join(pinned_symbols)}
    if is_private:  # other players' guesses are hidden outside a group, so the answer must not depend on them
        return not any(routing.was_guessed_by(ctx.tx, ctx.actor.id, game.id, code) for code in codes)
    return not routing.already_guessed(ctx.tx, [(game.id, code) for code in codes])


def _was_admitted_with(ctx: Context, message: TypedText, symbols: tuple[str, ...]) -> bool:
    """Return whether a message was admitted as a guess with these symbols in order, whatever was pinned then."""
    remaining_symbols = iter(
        split_graphemes(routing.admitted_code(ctx.tx, ctx.actor.chat.id, message.message_id))
    )
    return all(symbol in remaining_symbols for symbol in symbols)


def _submit(ctx: Context, message: TypedText, game_id: int | None = None) -> SubmittedGuess:
    if message.forwarded:
        raise Forwarded
    if game_id is None:
        game, thread_id = ctx.current_game(), ctx.actor.reply_thread
    else:
        game, room = ctx.game(game_id)
        thread_id = ctx.actor.thread_id if ctx.actor.private else room.thread_id
    pins = ctx.pinned(game)
    symbols = read_guess(_as_emojis(message, game, pins), pins, game.keyboard)
    if not ctx.actor.private:
        # This guess is not a quote, but it must take its turn among the messages that may be.
        _is_quote(ctx, _SentCode(game.id, "".join(symbols)))
    source = Source(ctx.actor.chat.id, message.message_id, ctx.at, thread_id, message.update_id)
    receipt = ctx.session.guesses.submit(game, ctx.player_in(game), symbols, source)
    if not receipt.duplicate:
        ctx.effects.guesses.append(receipt.item)
    return SubmittedGuess(symbols, receipt)


def _is_quote(ctx: Context, sent: _SentCode) -> bool:
    """Return whether a code among words has already been guessed. Wait for the batch's guesses that decide this."""
    is_quote = together(_find_quotes, ctx.tx, sent, Phase.FIND_QUOTES)
    while is_quote is None:
        is_quote = together(_find_quotes, ctx.tx, sent, Phase.FIND_QUOTES_AGAIN)
    return is_quote


def _find_quotes(tx: Connection, sent_codes: list[_SentCode]) -> list[bool | None]:
    """Return whether each code is a quote, or None if it must wait until the earlier guesses have been judged.

    A code among words waits for an earlier guess of that code, which may be refused. Its game's later guesses wait too,
    so that they do not overtake it.
    """
    stored = routing.already_guessed(
        tx, [(game_id, code) for game_id, code, with_words in sent_codes if with_words]
    )
    unjudged: set[tuple[int, str]] = set()
    waiting_game_ids: set[int] = set()
    results: list[bool | None] = []
    for game_id, code, with_words in sent_codes:
        if with_words and (game_id, code) in stored:
            results.append(True)
        elif game_id in waiting_game_ids or (with_words and (game_id, code) in unjudged):
            waiting_game_ids.add(game_id)
            results.append(None)
        else:
            unjudged.add((game_id, code))
            results.append(False)
    return results


def _parse_words(message: TypedText, game: GameView, pins: Slots) -> Reading:
    """Read a message, ignoring the emojis around it if the rest is a complete guess."""
    lengths, keys = _valid_lengths(pins), game.keyboard.chars
    reading = words.read(message.text, keys, lengths, message.vocabulary)
    if reading.kind is TextKind.GUESS and len(reading.symbols) in lengths and not reading.unknown_words:
        return reading
    text = strip_decorations(message.text[:MAX_CODE_POINTS], game.keyboard)
    if text != message.text:
        plain_reading = words.read(text, keys, lengths, message.vocabulary)
        if plain_reading.kind is TextKind.GUESS and len(plain_reading.symbols) in lengths:
            return plain_reading
    return reading


def _valid_lengths(pins: Slots) -> tuple[int, int]:
    """Return the lengths of a full guess and of one that fills only the unpinned positions."""
    return len(pins), pins.count(None)


def _as_emojis(message: TypedText, game: GameView, pins: Slots) -> str:
    """Return the emojis that a message guesses. Raise `NotAName` for a word that is not a symbol name."""
    if len(message.text) > MAX_CODE_POINTS:
        return message.text
    if looks_like_guess(message.text):
        lengths = _valid_lengths(pins)
        if len(split_graphemes(message.text)) in lengths:
            return message.text
        plain_text = strip_decorations(message.text, game.keyboard)
        return plain_text if len(split_graphemes(plain_text)) in lengths else message.text
    reading = _parse_words(message, game, pins)
    if reading.unknown_words and reading.kind is not TextKind.POSSIBLE_GUESS:
        raise NotAName(reading.unknown_words, reading.suggestion)
    if reading.unknown_words and not all(symbol in message.text for symbol in reading.symbols):
        raise NotAName(reading.unknown_words, reading.symbols)  # the other words may be misspelled names
    return "".join(reading.symbols)


def _is_meant_as_guess(ctx: Context, symbols: tuple[str, ...], game: GameView) -> bool:
    intent = routing.classify_intent(symbols, game.keyboard)
    if intent is not Intent.PARTIAL:
        return intent is Intent.GUESS
    ctx.find_player()
    return len(symbols) == ctx.pinned(game).count(None) and set(symbols) <= set(game.keyboard.chars)


def _is_late_guess(ctx: Context, message: TypedText, room: Room) -> bool:
    game = None if message.forwarded else games.last_closed_game(ctx.tx, room)
    if game is None or game.closed_at is None or ctx.at > game.closed_at + _LATE_GUESS_WINDOW:
        return False
    reading = extract_group_guess(message.text, game.keyboard, message.vocabulary)
    if reading is None or reading.with_words:
        return False
    return len(reading.symbols) == game.places and set(reading.symbols) <= set(game.keyboard.chars)
