"""``/coach``."""

from __future__ import annotations

from telegram import Message, Update

from codemojex.bot.filters import parts
from codemojex.bot.turn import Turn
from codemojex.game.calendar import local_day
from codemojex.game.modes import Mode
from codemojex.game.refusals import (
    BlindToCoach,
    DayOver,
    NotCoached,
    NothingToReview,
    UnknownArgument,
)
from codemojex.play import coaching
from codemojex.play.coaching import Question
from codemojex.play.people.players import Player
from codemojex.play.rooms import games, preferences, rooms
from codemojex.play.rooms.games import GameView
from codemojex.play.rooms.rooms import Room, RoomKind
from codemojex.texts.buttons import menu
from codemojex.texts.markup import plain

_YES, _NO = "yes", "no"


def coach(update: Update, turn: Turn) -> None:
    """Look back at a game that is over, or help in the one that is on; the answer follows in private.

    `yes` and `no` answer whether help is worth the rating; a number is a game to look back at.
    """
    message, user = parts(update)
    player = turn.player(user)
    match [word.lower() for word in turn.args]:
        case [number] if number.isascii() and number.isdigit() and len(number) < 19:
            _review(message, player, games.game(turn.tx, int(number)), turn)
        case ["no"]:
            turn.show(message, turn.texts.coach_declined())
        case [] | ["yes"] as said:
            game, room = _playing(message, player, turn)
            # The button under an end asks about what is over, whatever has begun since.
            if game is None or (turn.pressed is not None and not said):
                _review(message, player, _last(message, player, room, turn), turn)
            else:
                _help(message, player, game, room, turn, agreed=bool(said))
        case [word, *_]:
            raise UnknownArgument("/coach", word, (_YES, _NO))


def _playing(message: Message, player: Player, turn: Turn) -> tuple[GameView | None, Room]:
    """The game that the player is in the middle of where they wrote, and the room they are in."""
    try:
        room = turn.focus(message, player)
    except DayOver:
        room = turn.room(message.chat)
    return turn.running(room), room


def _last(message: Message, player: Player, room: Room, turn: Turn) -> GameView | None:
    """The game that was over last: of the group, or of the player wherever it was."""
    if not turn.private:
        return games.latest(turn.tx, room)
    return coaching.last_played(turn.tx, player.id, local_day(message.date, turn.rules.tz))


def _review(message: Message, player: Player, game: GameView | None, turn: Turn) -> None:
    today = local_day(message.date, turn.rules.tz)
    if game is None or not coaching.is_over(turn.tx, game, player.id, today):
        raise NothingToReview
    if game.mode is Mode.BLIND:
        raise BlindToCoach
    _ask(message, Question(game.id, player.id, False, turn.topic_in(player.id)), turn)


def _help(message: Message, player: Player, game: GameView, room: Room, turn: Turn, *, agreed: bool) -> None:
    """Help where that is allowed; alone, once the player has agreed to what it costs."""
    _check_allowed(game, room, turn)
    if game.mode is Mode.BLIND:
        raise BlindToCoach
    if room.alone and not agreed and not coaching.is_helped(turn.tx, game.id, player.id):
        yes, no = turn.texts.coach_buttons()
        buttons = menu([(yes, f"/coach {_YES}"), (no, f"/coach {_NO}")])
        turn.reply(message, turn.texts.coach_ask(game.level), buttons)
        return
    edits = turn.pressed.message_id if room.alone and turn.pressed is not None else None
    _ask(message, Question(game.id, player.id, True, turn.topic_in(player.id), edits), turn)


def _check_allowed(game: GameView, room: Room, turn: Turn) -> None:
    """Return where players may be helped within a game.

    Raises:
        NotCoached: they play against others, and no admin of a group has allowed it.
    """
    if room.kind is RoomKind.DAILY:
        raise NotCoached("daily")
    if room.kind is RoomKind.LINK or coaching.competes(turn.tx, game.id):
        raise NotCoached("link")
    if room.chat_id is not None and not room.alone:
        chosen = preferences.chosen(turn.tx, room.chat_id, room.thread_id)
        if chosen.get("coach") != "on":
            raise NotCoached("group")


def _ask(message: Message, question: Question, turn: Turn) -> None:
    """Have a question answered in the player's own chat."""
    reachable = turn.private or rooms.met_in_private(turn.tx, question.player_id)
    if reachable:
        coaching.ask(turn.tx, question, turn.rules.mint, turn.now)
        turn.effects.requests = True
    if turn.private and turn.pressed is None:
        return  # the answer is there in a moment
    texts = turn.texts
    said = texts.coach_counting() if turn.private else texts.coach_in_private(reachable=reachable)
    if turn.pressed is None:
        turn.reply(message, said)
    else:
        turn.answer(turn.pressed.id, plain(said))
