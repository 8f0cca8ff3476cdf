"""Emojis as a guess: plain, after `/guess`, in reply to the board, or put together with the buttons of a card."""

from __future__ import annotations

from datetime import timedelta

from telegram import Message, Update, User
from telegram.ext import filters

from codemojex.bot.deep_links import pasted_code, pasted_payload
from codemojex.bot.filters import (
    GROUP,
    PRIVATE,
    CallbackQueryHandler,
    Handler,
    MessageHandler,
    command,
    is_reply_to_bot,
    parts,
)
from codemojex.bot.handlers import friend_rooms, greetings
from codemojex.bot.handlers.buttons import tapped
from codemojex.bot.turn import Turn, thread_of
from codemojex.game.keyboards import LENGTHS, Keyboard
from codemojex.game.parsing import MAX_CODE_POINTS, clusters, looks_like_guess
from codemojex.game.pins import Slots, read_guess
from codemojex.game.refusals import Forwarded, GameOver, NoSuchRoom, NotAName
from codemojex.game.words import Reading, Sense, plainly, read
from codemojex.play.admission.guesses import Source
from codemojex.play.people.players import Player
from codemojex.play.rooms import games
from codemojex.play.rooms.games import GameView
from codemojex.play.rooms.rooms import Room
from codemojex.texts.symbols import vocabulary

# After a game's end in a group, emojis that might be for it are a guess for so long, and then anybody's chatter.
_STILL_TYPING = timedelta(seconds=10)


def guess(update: Update, turn: Turn) -> None:
    """Admit what follows the command; the answer comes when the worker has scored it."""
    message, user = parts(update)
    # A command begins its message and is plain ASCII, so Telegram's UTF-16 units are characters here.
    symbols = _play(message, user, (message.text or "")[message.entities[0].length :], turn)
    if turn.pressed is not None:
        turn.show(message, turn.texts.guess_accepted(symbols))


def private(update: Update, turn: Turn) -> None:
    """Words without a command: a guess when they are emojis, else a hint at what to send."""
    message, user = parts(update)
    words = message.text or ""
    if words.startswith("/"):
        turn.reply(message, turn.texts.unknown_command(words.split()[0]))
    elif looks_like_guess(words):
        _play(message, user, words, turn)
    elif not _follow(update, turn):
        _listen(message, user, turn)


def _follow(update: Update, turn: Turn) -> bool:
    """Go where a pasted link leads, or enter the room whose code somebody typed; False where there is none."""
    message, user = parts(update)
    payload = pasted_payload(message.text or "")
    if payload is not None:
        turn.args = [payload]
        greetings.start(update, turn)
        return True
    code = pasted_code(message.text or "")
    if code is None:
        return False
    try:
        friend_rooms.enter(message, user, code, turn)
    except NoSuchRoom:
        return False  # six letters may be a word
    return True


def attachment(update: Update, turn: Turn) -> None:
    """A picture, a sticker, a voice, in private: say that only text is read."""
    message, _ = parts(update)
    if message.media_group_id is None or message.caption:  # once for an album
        turn.reply(message, turn.texts.only_text())


def group(update: Update, turn: Turn) -> None:
    """Words in a group: a guess when they are meant for the game that is on, else nobody's business."""
    message, user = parts(update)
    words = message.text or ""
    asked = is_reply_to_bot(message)
    if words.startswith("/"):
        return
    if not looks_like_guess(words):
        if asked:
            _listen(message, user, turn)
        return
    room = turn.room(message.chat, thread_of(message))
    game = turn.running(room)
    if asked or (game is not None and _is_meant(words, game, user, turn)):
        _play(message, user, words, turn)
    elif game is None and _came_too_late(message, room, turn):
        raise GameOver


def _listen(message: Message, user: User, turn: Turn) -> None:
    """Words to the bot itself: a guess, perhaps one, or else it is said what can be sent."""
    player = turn.player(user)
    game = turn.running(turn.focus(message, player))
    if game is None:
        turn.reply(message, turn.texts.not_a_guess(None), turn.texts.steps("new", "daily", "help"))
        return
    said = _read(message.text or "", game, turn.pinned(game, player))
    if said.sense is Sense.GUESS or _is_name(message.text or "", game):
        _play(message, user, message.text or "", turn)
    elif said.sense is Sense.PERHAPS:
        turn.reply(message, *turn.texts.perhaps(said.symbols))
    else:
        named = (
            () if said.strange else tuple(char for char in said.symbols if char not in game.keyboard.chars)
        )
        turn.reply(message, turn.texts.not_a_guess(game, named), turn.texts.steps("board", "help"))


def _is_name(text: str, game: GameView) -> bool:
    """Whether this is one emoji by its name and nothing else: too short a guess, like that emoji itself."""
    return vocabulary().names.get(plainly(text.strip())) in game.keyboard.chars


def _read(text: str, game: GameView, pins: Slots) -> Reading:
    return read(text, game.keyboard.chars, (len(pins), pins.count(None)), vocabulary())


def _in_emojis(text: str, game: GameView, pins: Slots) -> str:
    """What is surely meant as a guess, without words.

    Raises:
        NotAName: a word of it stands for nothing.
    """
    if len(text) > MAX_CODE_POINTS or looks_like_guess(text):
        return text
    said = _read(text, game, pins)
    if said.strange and said.sense is not Sense.PERHAPS:
        raise NotAName(said.strange)
    return "".join(said.symbols)


def _is_meant(words: str, game: GameView, user: User, turn: Turn) -> bool:
    """Whether emojis that somebody sends to a group without a word are a guess: laughter is not."""
    if len(words) > MAX_CODE_POINTS:
        return True  # answered with how long a guess is
    symbols = clusters(words)
    if not any(symbol in game.keyboard.chars for symbol in symbols):
        return False
    if len(symbols) == game.places:
        return True
    return _fills(symbols, game, turn.player(user), turn)


def _came_too_late(message: Message, room: Room, turn: Turn) -> bool:
    """Whether these are a guess for the game that has just ended: whoever was typing meanwhile is told."""
    symbols = clusters((message.text or "")[:MAX_CODE_POINTS])
    if len(symbols) not in LENGTHS or message.forward_origin is not None:
        return False
    game = games.latest(turn.tx, room)
    return (
        game is not None
        and len(symbols) == game.places
        and game.closed_at is not None
        and message.date <= game.closed_at + _STILL_TYPING
        and _all_on(symbols, game.keyboard)
    )


def _fills(symbols: list[str], game: GameView, player: Player, turn: Turn) -> bool:
    """Whether these are as many symbols of the game as the player's pins leave places."""
    free = turn.pinned(game, player).count(None)
    return len(symbols) == free < game.places and _all_on(symbols, game.keyboard)


def _all_on(symbols: list[str], keyboard: Keyboard) -> bool:
    return set(symbols) <= set(keyboard.chars)


def _play(message: Message, user: User, text: str, turn: Turn) -> tuple[str, ...]:
    """Admit a guess, however it is written; its symbols."""
    if message.forward_origin is not None:
        raise Forwarded
    player = turn.player(user)
    game = turn.playing(message, player)
    pins = turn.pinned(game, player)
    symbols = read_guess(_in_emojis(text, game, pins), pins, game.keyboard)
    source = Source(
        chat_id=message.chat_id,
        message_id=message.message_id,
        thread_id=thread_of(message),
        at=message.date,
        update_id=turn.update_id,
    )
    turn.submit(game, player, symbols, source)
    return symbols


def commands() -> list[Handler]:
    """The command that also reaches the bot where it does not see every message."""
    return [command("guess", guess)]


def messages() -> list[Handler]:
    """Everything that no command took."""
    return [
        MessageHandler(PRIVATE & filters.TEXT, private),
        MessageHandler(PRIVATE & filters.ATTACHMENT & ~filters.Dice.ALL, attachment),
        MessageHandler(GROUP & filters.TEXT, group),
    ]


def buttons() -> list[Handler]:
    """Every tap that no other handler took: each is answered."""
    return [CallbackQueryHandler(tapped)]
