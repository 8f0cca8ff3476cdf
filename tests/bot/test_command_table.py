"""One declaration is enough to put a command into every derived list."""

from __future__ import annotations

import pytest
from telegram import Update

from codemojex.bot.commands import AdminLookup, CommandTable, Menu, command, only_in_private
from codemojex.bot.costs import cost_of
from codemojex.bot.handlers import command_table, handlers
from codemojex.play.actions.touches import Touches
from codemojex.play.context.rate_limits import RateLimitKind
from tests.support.intake import ADA, FRUIT, chat_of


def declare(name, **options):
    return command(name, touches=Touches.PLAYER, **options)(lambda turn: None)


def matching(candidates, harness, *message, **more):
    update = Update.de_json(harness.message(ADA, *message, **more), harness.bot)
    return update, next((each for each in candidates if each.check_update(update)), None)


def test_menus_list_commands_by_order_without_aliases_or_hidden_ones():
    table = CommandTable(
        [
            declare("last"),
            declare("second", order=2, menu=Menu.EVERYWHERE, aliases=["2nd"]),
            declare("first", order=1, menu=Menu.PRIVATE),
            declare("third", order=3, menu=Menu.GROUPS),
            declare("secret", menu=Menu.HIDDEN),
        ]
    )

    assert table.menu() == ["first", "second"]
    assert table.menu(group=True) == ["second", "third"]
    assert table.listed() == ["first", "second", "third", "last"]


def test_alias_shares_the_table_entry_of_its_command():
    row = declare(
        "rank", aliases=["place"], admins=AdminLookup.ALWAYS, completions={"": [["a"]], "a": [["b"]]}
    )
    table = CommandTable([row])

    assert table.find("place") is table.find("rank") is row
    assert [each.commands for each in table.handlers()] == [{"rank", "place"}] * 2
    assert table.completions() == {"rank": [["a"]], "rank a": [["b"]], "place": [["a"]], "place a": [["b"]]}


def test_a_name_cannot_be_declared_twice():
    with pytest.raises(ValueError, match="/top"):
        CommandTable([declare("top"), declare("best", aliases=["top"])])


def test_groups_and_anonymous_senders_get_their_own_handlers(offline_harness):
    table = CommandTable([declare("solo", in_groups=only_in_private), declare("open")])
    candidates, anonymous = table.handlers(), {"sender_chat": chat_of(FRUIT)}

    assert matching(candidates, offline_harness, "/solo")[1].callback is not only_in_private
    assert matching(candidates, offline_harness, "/solo", FRUIT)[1].callback is only_in_private
    for text in ("/solo", "/open"):
        handler = matching(candidates, offline_harness, text, FRUIT, **anonymous)[1]
        assert handler.callback.__name__ == "warn_anonymous"


@pytest.mark.parametrize(
    ("text", "cost"),
    [
        ("/top", [RateLimitKind.COMMAND]),
        ("/Guess@codemojex_bot 🍎", [RateLimitKind.GUESS]),
        ("/coach", [RateLimitKind.COMMAND, RateLimitKind.COACH]),
        ("/join ABC234", [RateLimitKind.COMMAND, RateLimitKind.JOIN_CODE]),
        ("/start daily", [RateLimitKind.COMMAND]),
        ("/start r_ABC234", [RateLimitKind.COMMAND, RateLimitKind.JOIN_CODE]),
        ("/start c_ABC234", [RateLimitKind.COMMAND, RateLimitKind.JOIN_CODE]),
        ("/privacy", [RateLimitKind.COMMAND]),
        ("/privacy Forget yes", [RateLimitKind.COMMAND, RateLimitKind.EXPORT]),
    ],
)
def test_rate_limit_cost_of_a_command_comes_from_the_command_table(offline_harness, text, cost):
    assert list(cost_of(*matching(handlers(), offline_harness, text))) == cost


def test_menus_are_short_and_the_other_commands_are_reachable_from_them():
    table = command_table()

    assert table.menu() == ["new", "daily", "friends", "stats", "settings", "help"]
    assert table.menu(group=True) == ["new", "daily", "board", "top", "settings", "help"]
