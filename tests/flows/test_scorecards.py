"""A shared result is truthful about hints, group games and long games, and its links encode spaces as %20."""

from __future__ import annotations

from datetime import UTC, datetime
from urllib.parse import unquote

import pytest

from codemojex.game.keyboards import Level
from codemojex.outbound.pictures import ResultCard
from codemojex.play.views.scorecards import Scorecard
from codemojex.texts import texts_in
from tests.flows.dailies import start_daily, wrong_guesses
from tests.support.wording import message_text

pytestmark = pytest.mark.game(at=datetime(2026, 12, 1, 12, tzinfo=UTC))


async def test_the_share_button_of_a_daily_shares_that_day_with_its_hints(game):
    ada = await start_daily(game, "Ada")
    secret = ada.chat.secret
    await ada.says("/hint")
    await ada.guesses(secret[1] + secret[0] + secret[2:], secret)
    share = ada.chat.messages[-1].keyboard[0][0]["callback_data"]
    await game.pass_time(days=1)
    await ada.says("/daily")
    await ada.guesses(ada.chat.secret)

    await ada.says(share)
    url = ada.chat.messages[-1].keyboard[0][0]["url"]

    title = message_text("share-daily-title", number=335)
    streak = message_text("share-streak", n=1)
    result = f"{title} · 2/10 + 1 hint · {streak}\n🟢🟢🟢🔶🔶\n🟢🟢🟢🟢🟢\n"
    assert ada.last.startswith(result)
    assert result in unquote(url)
    assert "+" not in url


@pytest.mark.thorough
async def test_a_group_win_is_shared_with_the_guesses_of_the_whole_group(game):
    group = await game.group("Fruit", "Ada", "Bo", "Cy")
    await group.ada.says("/new normal")
    played = group.played
    for guess in [each for each in wrong_guesses(played, 15) if each != played.secret][:14]:
        await group.ada.says(f"/guess {guess}")
    await group.bo.says(f"/guess {played.secret}")

    shared = []
    for member in (group.bo, group.ada, group.cy):
        await member.says(f"/share {played.id}")
        shared.append(group.last.splitlines())

    winner, helper, onlooker = shared
    assert "#15" in winner[1]
    assert "#15" in helper[1]
    assert winner[1] != helper[1]
    assert winner[2:] == helper[2:]
    assert onlooker == helper


async def test_a_game_cannot_be_shared_before_it_ends_or_from_another_chat(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new normal")
    played = group.played
    await group.ada.says(f"/guess {wrong_guesses(played, 2)[1]}")

    await group.bo.says(f"/share {played.id}")
    early = group.last
    await group.ada.says(f"/guess {played.secret}")
    await group.bo.alone.says(f"/share {played.id}", "/share 2026-13-45")

    assert "Codemojex" not in early
    assert group.bo.alone.chat.texts[-2:] == [early] * 2


def test_a_long_game_is_shared_with_its_full_number_of_guesses():
    card = Scorecard(((1, 2),) * 13 + ((4, 0),), 21, 30, 4, cracked=True, game_id=7, level=Level.FIRST)
    texts = texts_in("en")
    picture = ResultCard.read(texts.picture(card))
    assert "21/30\n…\n🟢🔶🔶⚪\n" in texts.shared(card)
    assert picture.skipped + len(picture.rows) == 21
