"""The handler for ``/settings``."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from codemojex.bot.commands import AdminLookup, Menu, command
from codemojex.bot.filters import ANONYMOUS, PERSON
from codemojex.bot.turn import Turn
from codemojex.game.calendar import format_clock, minute_of_day, read_clock
from codemojex.game.refusals import AdminsOnly, NotASetting
from codemojex.play.actions import contests, settings
from codemojex.play.actions.settings import CurrentSettings
from codemojex.play.actions.types import PERSONAL_SETTINGS, Setting, Touches, settings_of
from codemojex.texts import Texts, texts_in
from codemojex.texts.buttons import arrange_in_rows, menu
from codemojex.texts.markup import to_plain_text
from codemojex.texts.options import option

_MORE_ARGUMENT = "more"
_FIRST_PAGE_SETTINGS = ("level", "clock", "daily", "language")
"""The group settings on the first page. The others are under ``/settings more``."""


@command(
    "settings",
    touches=Touches.CHAT,
    menu=Menu.EVERYWHERE,
    order=180,
    senders=PERSON | ANONYMOUS,
    admins=AdminLookup.ALWAYS,
    completions={
        "": (tuple(PERSONAL_SETTINGS),),
        **{name: (tuple(each.words),) for name, each in PERSONAL_SETTINGS.items()},
    },
)
def settings_(turn: Turn) -> None:
    """Show all settings, the choices for one (``level``), or change one (``level hard``)."""
    if turn.words == [_MORE_ARGUMENT]:
        _show_all(turn, turn.texts, settings.show(turn.ctx), more=True)
        return
    setting, word = read_setting(turn.args, settings_of(turn.ctx.actor.chat.id))
    if setting is None:
        _show_all(turn, turn.texts, settings.show(turn.ctx))
    elif word is None:
        _show_choices(turn, setting, settings.show_one(turn.ctx, setting.name))
    else:
        _change(turn, setting, word)


def _change(turn: Turn, setting: Setting, word: str) -> None:
    turn.register_for_preference()
    # The button on a group's greeting has no menu to update, and a new one would be sent to every member.
    is_from_greeting = turn.pressed is not None and not turn.private and turn.pressed_message is None
    try:
        change = settings.change(turn.ctx, setting.name, word)
    except AdminsOnly:
        if not is_from_greeting or setting.name != "daily":
            raise
        contests.post(turn.ctx, by_button=True)  # anyone may ask for a post, and it leads to the contest
        turn.toast(to_plain_text(turn.with_typed_form(turn.texts.say("greet-daily-once"))), alert=True)
        return
    texts = texts_in(change.language)
    turn.toast(
        to_plain_text(texts.setting_changed(setting.name, _shown(turn, texts, setting.name, word))),
        alert=is_from_greeting,
    )
    if not is_from_greeting:
        _show_all(turn, texts, change.current, more=_is_on_more_page(turn, setting.name))


def read_setting(
    words: Sequence[str], settings_by_name: Mapping[str, Setting]
) -> tuple[Setting | None, str | None]:
    """Parse arguments such as ``level hard`` into a setting and a value. A missing part is None.

    Raises:
        NotASetting: there is no such setting, or the value is invalid.
    """
    if not words:
        return None, None
    setting = settings_by_name.get(words[0].lower())
    if setting is None:
        raise NotASetting(words[0], tuple(settings_by_name))
    word = _read_value(setting, " ".join(words[1:])) if words[1:] else None
    if words[1:] and word is None:
        raise NotASetting(words[1], tuple(setting.words))
    return setting, word


def _read_value(setting: Setting, text: str) -> str | None:
    """Return the stored form of a value. Levels, modes and themes may be named in any language."""
    kind, value = option(text) or ("", text)
    return setting.word(value if kind == setting.name else text)


def _shown(turn: Turn, texts: Texts, name: str, word: str) -> str:
    """Add the bot's time zone to the time of the daily post, because it need not be the reader's."""
    is_time = name == "daily" and read_clock(word) is not None
    return texts.time_in_zone(word, turn.ctx.rules.tz) if is_time else word


def _is_on_more_page(turn: Turn, name: str) -> bool:
    return not turn.private and name not in _FIRST_PAGE_SETTINGS


def _show_all(turn: Turn, texts: Texts, current: CurrentSettings, *, more: bool = False) -> None:
    values = {name: _shown(turn, texts, name, word) for name, word in current.values.items()}
    if not current.editable:
        turn.show(turn.with_typed_form(texts.settings_read_only(values)))
        return
    buttons = [
        (texts.setting_button(name, word), f"/settings {name}")
        for name, word in values.items()
        if turn.private or _is_on_more_page(turn, name) == more
    ]
    if turn.private:
        last_button = texts.reminder_button()
    else:
        last_button = (
            (texts.back(), "/settings") if more else (texts.say("menu-more"), f"/settings {_MORE_ARGUMENT}")
        )
    turn.show(texts.settings(group=not turn.private), menu(*arrange_in_rows(buttons), [last_button]))


def _show_choices(turn: Turn, setting: Setting, value: str) -> None:
    texts = turn.texts
    buttons = [
        (texts.setting_word(setting.name, word, chosen=word == value), f"/settings {setting.name} {word}")
        for word in dict.fromkeys([*setting.words, value])
    ]
    tz = turn.ctx.rules.tz
    local_time = texts.time_in_zone(format_clock(minute_of_day(turn.ctx.now, tz)), tz)
    back_button = (
        texts.back(),
        f"/settings {_MORE_ARGUMENT}" if _is_on_more_page(turn, setting.name) else "/settings",
    )
    text = texts.setting(setting.name, local_time)
    if turn.ctx.actor.person is None:
        text = texts.with_typed_forms(text, [command for _, command in buttons])
    # The long label of the daily's first choice would leave room for only one time in each row.
    first_row = [buttons.pop(0)] if setting.name == "daily" else []
    turn.show(text, menu(first_row, *arrange_in_rows(buttons), [back_button]))
