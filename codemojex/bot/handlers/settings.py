"""What is set, and choosing it: of a person, or of a group, where only admins choose.

What there is to choose is a table, see `play.rooms.preferences`.

What is stored about a person: said, handed over, forgotten.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from telegram import Chat, Message, Update, User

from codemojex.bot.filters import ANONYMOUS, GROUP, PERSON, PRIVATE, Handler, command, parts
from codemojex.bot.handlers.friend_rooms import only_in_private
from codemojex.bot.handlers.privacy import privacy
from codemojex.bot.turn import Turn, thread_of
from codemojex.game.calendar import clock, minute_of
from codemojex.game.refusals import AdminsOnly, NotASetting
from codemojex.play.lifecycle import schedules
from codemojex.play.outbox import addressees
from codemojex.play.rooms import preferences
from codemojex.play.rooms.game_options import Wishes
from codemojex.play.rooms.preferences import Setting
from codemojex.texts import Texts, texts_in
from codemojex.texts.buttons import grid, menu
from codemojex.texts.markup import plain
from codemojex.texts.options import option


def settings(update: Update, turn: Turn) -> None:
    """`/settings` shows what is set, `/settings level` what that can be, and `/settings level hard` chooses.

    Raises:
        NotASetting: the words name nothing that can be set here.
        AdminsOnly: somebody else than an admin wants to choose for a group.
    """
    message, user = parts(update)
    if turn.private:
        turn.player(user)
    chat_id = turn.room(message.chat, thread_of(message)).chat_id or message.chat_id
    setting, word = read_setting(turn.args, preferences.settings_of(chat_id))
    may = _decides(message, user, turn)
    if setting is None:
        _show_all(message, chat_id, may, turn.texts, turn)
    elif not may:
        raise AdminsOnly
    elif word is None:
        _show_one(message, chat_id, setting, turn)
    else:
        preferences.choose(turn.tx, chat_id, setting, word, thread_of(message))
        if setting.name == "daily":
            room = turn.room(message.chat, thread_of(message))
            schedules.plan_daily(turn.tx, room, turn.now, turn.rules.tz)
        texts = texts_in(addressees.languages_of(turn.tx, [chat_id])[chat_id])
        if turn.pressed is not None:
            turn.answer(turn.pressed.id, plain(texts.setting_changed(setting.name, word)))
        _show_all(message, chat_id, may, texts, turn)


def read_setting(words: Sequence[str], known: Mapping[str, Setting]) -> tuple[Setting | None, str | None]:
    """The setting that `level hard` is about, and the word it is to have; None for what is not said.

    Raises:
        NotASetting: there is no such setting, or it cannot be that.
    """
    if not words:
        return None, None
    setting = known.get(words[0].lower())
    word = None if setting is None or not words[1:] else _word(setting, " ".join(words[1:]))
    if setting is None or (words[1:] and word is None):
        raise NotASetting
    return setting, word


def _word(setting: Setting, typed: str) -> str | None:
    """The word that somebody means, who may call a level, a mode or a theme as their language does."""
    kind, value = option(typed) or ("", typed)
    return setting.word(value if kind == setting.name else typed)


def _decides(message: Message, user: User, turn: Turn) -> bool:
    """Whether somebody chooses for this chat: their own, or a group of which they are an admin."""
    return (
        message.chat.type == Chat.PRIVATE
        or message.sender_chat is not None
        or turn.is_admin(message.chat, user.id)
    )


def _shown(chat_id: int, thread_id: int, turn: Turn) -> dict[str, str]:
    """What holds here, by the name of each setting."""
    chosen = _usual(turn.rules.usual) | preferences.chosen(turn.tx, chat_id, thread_id)
    known = preferences.settings_of(chat_id)
    return {name: chosen.get(name, setting.default) for name, setting in known.items()}


def _usual(usual: Wishes) -> dict[str, str]:
    """The words for what this bot opens where nothing was chosen."""
    said = {"level": usual.level, "mode": usual.mode, "theme": usual.theme}
    return {name: str(word) for name, word in said.items() if word is not None}


def _show_all(message: Message, chat_id: int, may: bool, texts: Texts, turn: Turn) -> None:
    """What is set here; for whoever may change it as buttons, each leading to what it can be."""
    shown = _shown(chat_id, thread_of(message), turn)
    if not may:
        turn.show(message, texts.settings_read(shown))
        return
    buttons = [(texts.setting_button(name, word), f"/settings {name}") for name, word in shown.items()]
    own = [texts.reminder_button()] if turn.private else []
    turn.show(message, texts.settings(group=chat_id < 0), menu(*grid(buttons), own))


def _show_one(message: Message, chat_id: int, setting: Setting, turn: Turn) -> None:
    """What a setting can be, as buttons."""
    now = _shown(chat_id, thread_of(message), turn)[setting.name]
    buttons = [
        (turn.texts.setting_word(setting.name, word, chosen=word == now), f"/settings {setting.name} {word}")
        for word in dict.fromkeys([*setting.words, now])
    ]
    back = (turn.texts.back(), "/settings")
    shows = clock(minute_of(turn.now, turn.rules.tz))
    turn.show(message, turn.texts.setting(setting.name, shows), menu(*grid(buttons), [back]))


def handlers() -> list[Handler]:
    """Settings, and privacy."""
    return [
        command("settings", settings, PERSON | ANONYMOUS),
        command("privacy", privacy, PRIVATE),
        command("privacy", only_in_private, GROUP),
    ]
