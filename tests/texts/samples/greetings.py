"""Sample messages of `greetings.ftl`."""

from __future__ import annotations

from codemojex.bot.handlers import command_table
from codemojex.game.keyboards import THEMES, Level
from codemojex.texts import Texts
from codemojex.texts.greetings import HelpTab
from codemojex.texts.markup import Html
from tests.texts import makers


def samples(texts: Texts, name: str) -> list[Html]:
    return [
        *(texts.about(), texts.about_short(), texts.menu_button()),
        *(texts.start(who) for who in (name, None)),
        *(texts.greet_group("codemojex_bot", sees_all) for sees_all in (True, False)),
        *(texts.help(tab, command_table().listed(), command_table().advanced()) for tab in HelpTab),
        *(texts.rules(makers.game(level=level).keyboard) for level in Level),
        *(texts.rules(theme=theme) for theme in THEMES),
        texts.ping(12_345),
        texts.maintenance(),
        texts.news("There is a new level. Try it!"),
        texts.unknown_command("/" + name),
        texts.only_text(),
        *(message[0] for message in [texts.suggest_command(f"/nwe {name}", ["new"])] if message),
        *(texts.only_in_private(bot) for bot in ("codemojex_bot", None)),
        *(texts.not_a_guess(game) for game in (None, makers.game(level=Level.HARD))),
        texts.not_a_guess(makers.game(), "🐱"),
        *(texts.edited_hint(), texts.anonymous_hint()),
    ]
