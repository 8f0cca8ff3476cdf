"""The leak scan accepts a hint that reaches the player who took it, and reports any other."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from codemojex.testing.hint_leaks import HintLeakScan
from codemojex.testing.leaks import LeakScan
from tests.flows.planted_leaks import plant, post
from tests.miniapp.scenes import scene
from tests.support.wording import message_text


@pytest.mark.game(secret=None, dice=1)
async def test_scan_reports_a_hint_in_the_chat_of_anyone_but_its_taker(game):
    group = await game.group("Fruit", "Ada", "Bo")
    for member in (group.ada, group.bo):
        await member.alone.starts()
    await group.ada.says("/new", "/hint")
    hint, scan = group.ada.alone.last, LeakScan(game)
    assert await scan.look() == []
    board_line = "💡 " + " · ".join(
        message_text("card-hint-spot", language="ru", symbol=symbol, position=position)
        for position, symbol in enumerate(group.secret, 1)
    )

    for chat_id, text in ((group.id, hint), (group.bo.id, hint), (group.ada.id, board_line)):
        await post(game, "sendMessage", chat_id=chat_id, text=text)
        assert {leak.where for leak in await scan.look()} == {f"sendMessage to {chat_id}"}


@pytest.mark.game(secret=None, dice=1)
async def test_taking_a_hint_excuses_only_later_messages(game):
    ada, scan = await game.person("Ada"), LeakScan(game)
    await ada.says("/new")
    for position, symbol in enumerate(ada.chat.secret, 1):
        await post(game, "sendMessage", chat_id=ada.id, text=f"💡 {symbol} is in spot {position}.")

    await ada.says("/hint")

    assert len({leak.what for leak in await scan.look()}) == len(ada.chat.secret)
    await ada.says("/board")
    assert "💡" in ada.last
    assert await scan.look() == []


@pytest.mark.game(miniapp=True, secret=None, dice=7, usual="")
async def test_scan_reports_the_hint_of_another_player_in_a_snapshot(game, monkeypatch):
    playing = await scene(game, "room", "pegs")
    await playing.other.hint()
    other_board, scan = playing.other.board, LeakScan(game)
    for app in (playing.app, playing.other):
        await app.close()
    assert await scan.look() == []

    leak = {"hints": list(other_board.hints), "hint_positions": other_board.hint_positions}
    plant(monkeypatch, lambda board: board | leak)
    await playing.app.client.call("GET", f"api/games/{other_board.id}")

    assert [leak.game_id for leak in await scan.look()] == [other_board.id]
    game.miniapps.leaks.clear()


@pytest.mark.parametrize(
    ("text", "is_leak"),
    [
        ("💡 🔑 is in spot 4.", False),  # the icon is not the hinted symbol
        ("💡📷🎈🔑 4 ✅", False),  # a guess that starts with the bulb
        ("💡 💡 is in spot 4.", True),
        ("💡 🔑 in spot 4 · 📷 in spot 2", True),
    ],
)
def test_scan_tells_the_light_bulb_in_a_code_from_the_icon_of_a_hint(text, is_leak):
    played = SimpleNamespace(secret="🔑📷🎈💡")

    assert bool(list(HintLeakScan().in_message(played, 7, text))) == is_leak
