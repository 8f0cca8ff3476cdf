"""A game begins, how it stands, and how it ends before its time."""

from __future__ import annotations

import re
import secrets as dice
from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from telegram import Message, Update, User
from telegram.ext import filters

from codemojex.bot.filters import ANONYMOUS, IN_DISGUISE, PERSON, Handler, command, parts, wordless
from codemojex.bot.handlers.endings import give_up, give_up_unseen, verify
from codemojex.bot.turn import Turn, thread_of
from codemojex.game.calendar import local_day
from codemojex.game.keyboards import Level, fits
from codemojex.game.modes import Mode
from codemojex.game.refusals import (
    BadMinutes,
    BadOption,
    DayOver,
    NoGame,
    OneOfAKind,
    OpenedByAdmins,
)
from codemojex.play.daily import daily
from codemojex.play.lifecycle import settlement, votes
from codemojex.play.lifecycle.settlement import SettledGame
from codemojex.play.outbox import cards
from codemojex.play.outbox.outbox import Draft
from codemojex.play.people import languages
from codemojex.play.people.players import Player
from codemojex.play.rooms import game_options, games, members, preferences
from codemojex.play.rooms.game_options import Wishes
from codemojex.play.rooms.games import LEAST_MINUTES, MOST_MINUTES, EndReason, GameOptions, GameView
from codemojex.play.rooms.rooms import Room, RoomKind
from codemojex.play.views import boards
from codemojex.texts import Texts
from codemojex.texts.buttons import menu
from codemojex.texts.options import option

_CHOOSE = "?"


def new(update: Update, turn: Turn) -> None:
    """Open a game here: in the group, in the room of friends one is in, or alone; or show which there are."""
    message, user = parts(update)
    player = turn.player(user)
    room = _room(message, player, turn)
    _check_opener(message, user, room, turn)
    if turn.pressed is not None and turn.private and not turn.args and _goes_on(room, player, turn):
        return
    words = [word for word in turn.args if word not in (_CHOOSE, games.INSTEAD, games.NEXT)]
    wished = read_wishes(words)
    options = game_options.complete_wishes(turn.tx, wished, room, player, turn.rules.usual)
    if _CHOOSE in turn.args:
        # Its own buttons change it; from any other message it is asked for, and that one stays.
        tell = turn.show if words else turn.reply
        tell(message, turn.texts.levels(options), choices(turn.texts, options))
        return
    if games.NEXT in turn.args and room.chat_id is not None and not room.alone:
        if games.plan_next(turn.tx, room, options):
            turn.show(message, turn.texts.is_next(options.level))
            return
    elif games.INSTEAD in turn.args and room.alone:
        _end(message, room, player, turn)
    elif turn.pressed is not None and room.alone:
        _replace(room, turn)
    begin(message, user, player, room, options, turn)


def _goes_on(room: Room, player: Player, turn: Turn) -> bool:
    """Show somebody who wants to play the game that they have open; False where there is none."""
    game = turn.running(room)
    if game is None:
        return False
    if player.daily is not None:
        daily.end(turn.tx, player.id)
    deal(game, player.id, turn)
    return True


def begin(message: Message, user: User, player: Player, room: Room, options: GameOptions, turn: Turn) -> None:
    """Open a game, and show it to everybody who plays.

    Args:
        user: whose message this is about; they mean to play it, and not the daily any more.
        player: who opens it.
    """
    options = replace(options, fixed_secret=_fixed_secret(options, turn))
    game = games.open_game(
        turn.tx,
        room,
        player,
        options,
        now=turn.now,
        dice=turn.rules.dice,
        nonce=dice.token_hex(16),
        limits=turn.rules.limits,
    )
    if room.awaits is not None:
        members.wait_for(turn.tx, room, None)
    show(message, user, player, room, game, turn)


def show(message: Message, user: User, player: Player, room: Room, game: GameView, turn: Turn) -> None:
    """Send a new game's card to everybody who plays: one to the group, or one to each in their own chat."""
    if room.chat_id is not None and not room.alone:
        languages.adopt_language(turn.tx, room.chat_id, user.language_code)
        board = cards.board_card(turn.tx, game.id, room.chat_id, room.thread_id)
        turn.noted(cards.refresh(turn.tx, turn.rules.mint, turn.now, board))
        return
    players = members.chats_of(turn.tx, room.id) if room.kind is RoomKind.LINK else [user.id]
    busy: set[int] = set()
    if player.daily is not None or len(players) > 1:
        busy = daily.busy(turn.tx, players, local_day(message.date, turn.rules.tz))
        # Whoever opens a game means to play it, and not the daily any more; the others stay where they are.
        daily.end(turn.tx, user.id)
    if user.id in busy:
        turn.reply(message, turn.texts.daily_left())
    for player_id in players:
        deal(game, player_id, turn, fresh=True)
        if player_id in busy and player_id != user.id:
            turn.write(Draft(player_id, "in_daily", {}, player_id=player_id, game_id=game.id))


def deal(game: GameView, player_id: int, turn: Turn, *, fresh: bool = False) -> None:
    """Send a player the game with its buttons, as the newest message of their own chat.

    Args:
        fresh: it was opened by this update.
    """
    topic = turn.topic_in(player_id)
    dealt = cards.deal(turn.tx, turn.rules.mint, turn.now, game.id, player_id, topic=topic, fresh=fresh)
    turn.noted(dealt)


def redraw(game: GameView, player_id: int, turn: Turn) -> None:
    """Bring the buttons in a player's own chat up to date, where they are."""
    topic = turn.topic_in(player_id)
    turn.noted(cards.redraw(turn.tx, turn.rules.mint, turn.now, game.id, player_id, topic))


def board(update: Update, turn: Turn) -> None:
    """Bring the card of the running game back to the bottom, or say how the last one ended."""
    message, user = parts(update)
    room = here(message, user, turn)
    game = turn.running(room) or games.latest(turn.tx, room)
    if game is None:
        raise NoGame
    if game.open and room.chat_id is not None and not room.alone:
        card = cards.board_card(turn.tx, game.id, room.chat_id, room.thread_id)
        turn.noted(cards.repost(turn.tx, turn.rules.mint, turn.now, card))
        return
    if game.open and message.chat_id == user.id:
        deal(game, user.id, turn)
        return
    view = boards.board(turn.tx, game.id, user.id, turn.rules.boards, turn.now)
    for part in turn.texts.board(view, turn.now):
        turn.reply(message, part)


def _check_opener(message: Message, user: User, room: Room, turn: Turn) -> None:
    """Refuse somebody who may not begin a game here.

    Raises:
        OpenedByAdmins: the group has chosen that only admins do.
    """
    if room.chat_id is None or room.alone or turn.is_admin(message.chat, user.id):
        return
    if preferences.opened_by_admins(turn.tx, [room.chat_id]):
        raise OpenedByAdmins


def _room(message: Message, player: Player, turn: Turn) -> Room:
    """Where a new game of this player would be: the daily is nobody's to open."""
    room = turn.room(message.chat, thread_of(message))
    if not room.alone:
        return room
    return members.joined(turn.tx, player.id) or room


def here(message: Message, user: User, turn: Turn) -> Room:
    """Where this person plays; somebody who writes as a chat plays nowhere, and may look into the group."""
    if message.sender_chat is not None:
        return turn.room(message.chat, thread_of(message))
    try:
        return turn.focus(message, turn.player(user))
    except DayOver:
        return turn.room(message.chat)


def _end(message: Message, room: Room, player: Player, turn: Turn) -> None:
    """Give up what somebody plays alone, if they do; whoever pressed that has decided, and the buttons go."""
    if turn.pressed is not None:
        turn.show(message, turn.texts.instead())
    if turn.running(room) is not None:
        ended = votes.give_up(turn.tx, room, player, turn.now, turn.rules.mint, tz=turn.rules.tz)
        turn.noted(*(ended.notices if isinstance(ended, SettledGame) else ()))


def _replace(room: Room, turn: Turn) -> None:
    """End what somebody has opened and not played: they have pressed another level since."""
    game_id = games.unplayed(turn.tx, room)
    if game_id is None:
        return
    rules = turn.rules
    ended = settlement.settle(turn.tx, game_id, turn.now, rules.mint, EndReason.REPLACED, rules.tz)
    turn.noted(*(() if ended is None else ended.notices))


def _fixed_secret(options: GameOptions, turn: Turn) -> tuple[str, ...] | None:
    """The secret that was fixed for play on one machine, where it can be one; any other game draws its own."""
    secret = turn.rules.fixed_secret
    return secret if secret is not None and fits(secret, options.level, options.theme) else None


def choices(texts: Texts, options: GameOptions) -> dict[str, Any]:
    """A button for each level, which begins a game, and one for each other mode, as ``reply_markup``."""
    levels = [
        (texts.level_name(level), f"/new {games.words(replace(options, level=level))}") for level in Level
    ]
    others = [
        (texts.mode_name(mode), f"/new {_CHOOSE} {games.words(replace(options, mode=mode))}")
        for mode in Mode
        if mode is not options.mode
    ]
    return menu(levels[:3], levels[3:], others)


_NUMBER = re.compile(r"[+-]?[0-9]+(?:[.,][0-9]+)?")
_WHOLE = re.compile(r"0*([0-9]{1,4})")


def read_wishes(words: Sequence[str]) -> Wishes:
    """Read the words in any order; each kind of option once, or the same again.

    Raises:
        BadOption: a word is none of the known ones.
        OneOfAKind: two words of one kind that differ.
        BadMinutes: a number that is no time a game can have.
    """
    chosen: dict[str, Any] = {}
    said: dict[str, str] = {}
    for word in words:
        kind, value = _read(word)
        if chosen.setdefault(kind, value) != value:
            raise OneOfAKind(kind, said[kind], word)
        said.setdefault(kind, word)
    return Wishes(**chosen)


def _read(word: str) -> tuple[str, object]:
    """The name of the option that ``word`` sets, and its value."""
    if _NUMBER.fullmatch(word):
        return "minutes", _minutes(word)
    match option(word):
        case "level", value:
            return "level", Level(value)
        case "mode", value:
            return "mode", Mode(value)
        case "theme", value:
            return "theme", value
    raise BadOption(word)


def _minutes(number: str) -> int:
    whole = _WHOLE.fullmatch(number)
    minutes = int(whole[1]) if whole else 0
    if not LEAST_MINUTES <= minutes <= MOST_MINUTES:
        raise BadMinutes(number, LEAST_MINUTES, MOST_MINUTES)
    return minutes


def handlers() -> list[Handler]:
    """A game's beginning, middle and end."""
    return [
        command("new", new),
        command("again", new),
        command("board", wordless(board), PERSON | IN_DISGUISE),
        command("giveup", give_up),
        command("giveup", give_up_unseen, ANONYMOUS),
        command("verify", wordless(verify), PERSON | (IN_DISGUISE & filters.ChatType.GROUPS)),
    ]
