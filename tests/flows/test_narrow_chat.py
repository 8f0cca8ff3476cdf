"""In every language, each keyboard fits a chat as narrow as a phone, and each command can be tapped or copied."""

from __future__ import annotations

import ast
import inspect
import sys

import pytest

from codemojex.game.keyboards import Level
from codemojex.play.outbox import kinds
from codemojex.play.people.languages import LANGUAGES
from codemojex.play.people.preferences import GROUP_CHAT_SETTINGS
from codemojex.texts import buttons, texts_in
from codemojex.texts.greetings import HelpTab
from tests.flows.dailies import TUESDAY_NOON
from tests.flows.friends import link_of
from tests.support.client import cut_labels, half_linked_commands

SECRET, WRONG = "🍌🍎🍇🍓", "🍎🍌🍇🍒"


@pytest.fixture
def unused_builders(monkeypatch):
    """The names of the functions that call `menu`. Each is removed when it does."""
    menu, names = buttons.menu, set()

    def recording_menu(*rows):
        caller = inspect.currentframe().f_back
        names.discard(f"{caller.f_globals['__name__']}.{caller.f_code.co_name}")
        return menu(*rows)

    for name, module in list(sys.modules.items()):
        if name.startswith("codemojex.") and ".cli." not in name and vars(module).get("menu") is menu:
            monkeypatch.setattr(module, "menu", recording_menu)
            for node in ast.walk(ast.parse(inspect.getsource(module))):
                if isinstance(node, ast.FunctionDef) and any(map(is_menu_call, ast.walk(node))):
                    names.add(f"{name}.{node.name}")
    return names


def is_menu_call(node):
    return isinstance(node, ast.Call) and isinstance(node.func, ast.Name) and node.func.id == "menu"


async def open_each_setting(person):
    await person.says("/settings")
    commands = [key["callback_data"] for row in person.chat.messages[-1].keyboard for key in row]
    await person.says(*commands)


async def play_alone(ada):
    await ada.says(
        "/start", WRONG, "what is this", "/nwe hard", "/rules", *(f"/help {tab}" for tab in HelpTab)
    )
    await ada.says("/new ?", "/new ? easy", "/new first")
    await ada.presses(texts_in(ada.person.user.language_code).say("card-more"))
    await ada.says(
        WRONG, "/board", "/new easy", f"why not {SECRET}, my friend", "/coach", "/giveup", SECRET, "/coach"
    )
    for level in Level:
        await ada.says(f"/new {level}")
        await ada.guesses(ada.chat.played.keyboard[::-1][: level.places])
        await ada.says(ada.chat.secret if level.places < 6 else "/giveup yes")
    await ada.says("/stats", "/stats games", f"/stats game {ada.chat.played.id}", "/top")
    await ada.says("/privacy", "/privacy forget", "/daily remind", "/daily remind usual")
    await ada.says("/daily remind 20:00", "/daily zone Madrid", "/daily remind", "13:45", "Buenos Aires")
    await open_each_setting(ada)


async def play_with_a_friend(game, ada, bo):
    await ada.says("/new first", SECRET, "/share")
    await bo.says("/new first", WRONG)
    await bo.starts(ada.chat.shared_link)
    await bo.says("/giveup yes")
    await bo.starts(ada.chat.shared_link)
    await bo.says(SECRET, "/rivals", "/stats")
    await ada.asks_inline()
    await bo.starts(await link_of(ada))
    await bo.presses("/friends accept")
    await ada.says("/friends edit", "/invite")
    await bo.starts(ada.chat.shared_link)
    await ada.says("/invite", "/new first", WRONG)
    await bo.says("/invite", WRONG, "/leave", "/giveup", SECRET)
    await game.pass_time(days=2)
    await ada.says("/daily", "/leave", "/daily")
    await ada.says(ada.chat.secret, "/friends")
    await game.pass_time(minutes=15)
    await bo.says("/new")


async def play_in_a_group(game, group):
    await group.ada.says("/start", "/daily", "/top", "/join", "/leave", "/daily off", "/daily what")
    await group.ada.says("/new first", WRONG, "/giveup", SECRET, "/top", "/stats")
    await group.ada.says("/daily join", "/settings", "/settings more")
    await group.ada.says(*(f"/settings {name}" for name in GROUP_CHAT_SETTINGS))
    await group.ada.alone.says("/daily", "/daily leave")
    await game.pass_time(days=1)


async def leave_after_midnight(game, ada):
    await ada.says("/daily")
    now = game.clock()
    await game.pass_time(hours=24 - now.hour, minutes=2 - now.minute)
    await ada.says("/leave")


@pytest.mark.game(usual="", secret=SECRET, dice=3, at=TUESDAY_NOON, miniapp=True)
@pytest.mark.parametrize("code", LANGUAGES)
async def test_no_label_is_cut_and_no_command_loses_its_arguments(game, unused_builders, code):
    ada, bo = [await game.person(name, language=code) for name in ("Ada", "Christopher")]
    group = await game.group("Book club", "Christopher", admins=["Ada"])

    await play_alone(ada)
    await play_with_a_friend(game, ada, bo)
    await play_in_a_group(game, group)
    await leave_after_midnight(game, ada)

    messages = [
        event.message for chat in (ada.chat, bo.chat, group) for event in chat.events if event.message
    ]
    keyboards = [message.keyboard for message in messages]
    texts = texts_in(code)
    # These notices take weeks of play, or are written only by earlier releases.
    for kind in (kinds.REMINDER, kinds.REMIND_ASK, kinds.RANKED):
        keyboards.append(texts.adapt_buttons(texts.buttons(kind.name, {}))["inline_keyboard"])
    assert {label for keyboard in keyboards for label in cut_labels(keyboard)} == set()
    assert {
        each for message in messages for each in half_linked_commands(message.text, message.entities)
    } == set()
    assert unused_builders == set(), "extend this flow to show these keyboards"
