"""Read and change the settings of a player, a group or a topic. `preferences` defines them."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from codemojex.game.calendar import read_clock
from codemojex.game.refusals import AdminsOnly, NotASetting
from codemojex.play.actions.action import action
from codemojex.play.context import Context
from codemojex.play.lifecycle import schedules
from codemojex.play.outbox import addressees, reports
from codemojex.play.people import preferences
from codemojex.play.people.preferences import Setting


@dataclass(frozen=True, slots=True)
class CurrentSettings:
    """The settings in force in a chat.

    Attributes:
        values: the value of each setting by its name, including defaults.
        editable: the actor may change them.
    """

    values: Mapping[str, str]
    editable: bool


@dataclass(frozen=True, slots=True)
class ChangedSettings:
    """The settings after a change, and the chat's language, which the change may have affected."""

    current: CurrentSettings
    language: str


@action()
def show(ctx: Context) -> CurrentSettings:
    """Return the settings of the actor's chat. A person who is not registered gets the defaults."""
    return _current_settings(ctx, _chat_id(ctx))


@action()
def show_one(ctx: Context, name: str) -> str:
    """Return the value of a setting that the actor is about to change. Raises the same errors as `change`."""
    chat_id = _chat_id(ctx)
    return _current_settings(ctx, chat_id).values[_editable_setting(ctx, chat_id, name).name]


@action()
def change(ctx: Context, name: str, value: str) -> ChangedSettings:
    """Change a setting of the actor's chat or topic.

    Raises:
        NotASetting: the chat has no such setting, or the value is invalid.
        AdminsOnly: the chat is a group and the actor is not an admin.
        NotRegistered: the chat is private, and the actor is not registered.
    """
    if ctx.actor.private:
        ctx.player()
    chat_id = _chat_id(ctx)
    setting = _editable_setting(ctx, chat_id, name)
    word = setting.word(value)
    if word is None:
        raise NotASetting
    preferences.choose(ctx.tx, chat_id, setting, word, ctx.actor.thread_id)
    if setting.name == "daily":
        _plan_daily_post(ctx, read_clock(word))
    elif setting.name == reports.SETTING:
        reports.record_interest(ctx.tx, [chat_id])
    return ChangedSettings(
        _current_settings(ctx, chat_id), addressees.languages_by_chat(ctx.tx, [chat_id])[chat_id]
    )


def _plan_daily_post(ctx: Context, minute: int | None) -> None:
    room, rules = ctx.room(), ctx.rules
    is_due = schedules.plan_daily(ctx.tx, room, ctx.now, rules.tz)
    if minute is not None:
        ctx.after_reply(
            lambda: ctx.announce(
                *schedules.turn_on_daily(ctx.tx, room, is_due, ctx.now, rules.mint, rules.rng, rules.tz)
            )
        )


def _chat_id(ctx: Context) -> int:
    """Return the id under which the settings are stored: the supergroup's id if the group was migrated."""
    return ctx.room().chat_id or ctx.actor.chat.id


def _may_edit(ctx: Context) -> bool:
    return ctx.actor.private or ctx.actor.admin


def _editable_setting(ctx: Context, chat_id: int, name: str) -> Setting:
    setting = preferences.settings_of(chat_id).get(name)
    if setting is None:
        raise NotASetting
    if not _may_edit(ctx):
        raise AdminsOnly
    return setting


def _current_settings(ctx: Context, chat_id: int) -> CurrentSettings:
    defaults = ctx.rules.defaults
    server_defaults = {"level": defaults.level, "mode": defaults.mode, "theme": defaults.theme}
    chosen_values = {name: str(word) for name, word in server_defaults.items() if word is not None}
    chosen_values |= preferences.chosen(ctx.tx, chat_id, ctx.actor.thread_id)
    values = {
        name: chosen_values.get(name, each.default) for name, each in preferences.settings_of(chat_id).items()
    }
    return CurrentSettings(values, _may_edit(ctx))
