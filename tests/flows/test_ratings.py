"""Ratings, monthly leaderboards and personal statistics."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from codemojex.play.views import stats
from tests.support.wording import has_message, message_text, option_name

# A Monday that is the last day of its month.
pytestmark = pytest.mark.game(at=datetime(2026, 11, 30, 12, tzinfo=UTC))

NEAR, FAR = "🍌🍎🍇🍓🍒🍍", "🍍🍒🍓🍇🍌🍎"


async def win_game(player, *options, before=0):
    """Start a solo game and win it after ``before`` wrong guesses."""
    await player.says(" ".join(("/new", *options)))
    code = player.chat.secret
    misses = [code[n:] + code[:n] for n in range(1, before + 1)]
    await player.guesses(*misses, code)


async def stats_of(game, player):
    return await game.app.store.read(lambda tx: stats.stats(tx, player.id, "2026-11-30"))


@pytest.mark.thorough
async def test_a_player_is_ranked_after_ten_games_and_asked_once_to_show_their_name(game):
    """The global leaderboard names only players who consented. Each player is asked once."""
    ada, bo = await game.person("Ada"), await game.person("Bo")
    for _ in range(9):
        await win_game(ada, "easy", "pegs")
    await ada.says("/stats")
    before = ada.last
    await ada.says("/top")
    assert has_message(ada.last, "stats-provisional", n=1)
    provisional_rating = str((await stats_of(game, ada)).rating)
    await ada.says("/stats games")
    assert not any(provisional_rating in text for text in (before, *ada.chat.texts[-2:]))

    await win_game(ada, "easy", "pegs")
    await bo.says("/top")
    unnamed = bo.last

    assert has_message(before, "stats-provisional", n=1)
    assert message_text("top-unnamed") in unnamed
    assert "Ada" not in unnamed
    assert has_message(ada.last, "ranked")

    await ada.presses(message_text("ranked-yes"))
    await bo.says("/top")
    await win_game(ada, "easy", "pegs")

    assert "1. Ada" in bo.last
    assert ada.saw("1. Ada")
    assert not has_message(ada.last, "ranked")


@pytest.mark.thorough
async def test_fewer_guesses_and_harder_levels_earn_more_rating_than_giving_up(game):
    """A rating depends on the level and the guesses used, and is provisional for ten games."""
    found = {}
    for name, level, before in (("Ada", "easy", 1), ("Bo", "easy", 4), ("Cy", "hard", 4)):
        player = await game.person(name)

        await win_game(player, level, "pegs", before=before)
        found[name] = (await stats_of(game, player)).rating
    dot = await game.person("Dot")
    await dot.says("/new easy pegs")
    await dot.guesses("".join(dot.chat.played.keyboard[:5]))
    await dot.says("/giveup yes")

    assert found["Ada"] > found["Bo"] > (await stats_of(game, dot)).rating
    assert found["Cy"] > found["Bo"]


async def test_a_slow_first_win_is_unrated_and_only_a_quick_one_leads_to_the_next_level(game):
    ada = await game.person("Ada")
    await ada.says("/daily")
    await ada.guesses(ada.chat.secret)
    await ada.says("/new first pegs")
    code = ada.chat.secret
    await ada.guesses(*(code[n:] + code[:n] for n in (1, 2, 3)), code[::-1], code[1::-1] + code[2:], code)
    first_ending = ada.chat.messages[-1]
    await win_game(ada, "first", "pegs")

    assert has_message(first_ending.text, "ended-you-won", n=6)
    assert has_message(first_ending.text, "ended-par")
    assert has_message(first_ending.text, "ended-streak", n=1)
    assert [button["callback_data"] for button in first_ending.keyboard[0]] == ["/new"]
    assert ada.chat.messages[-1].keyboard[0][0]["callback_data"] == "/new easy"
    view = await stats_of(game, ada)
    assert (view.games, view.cracked, view.rated, view.rating) == (3, 3, 0, None)


async def test_a_player_of_the_daily_alone_is_on_the_points_leaderboard_and_can_be_named(game):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.says("/daily")
    await ada.guesses(ada.chat.secret)
    await game.pass_time(hours=13)

    await ada.says("/top all")
    anonymous_board = ada.last
    await ada.presses(message_text("top-show-name"))
    await bo.says("/top all")

    assert f"1. Ada · {message_text('top-points', n=500)}" in anonymous_board
    assert not has_message(anonymous_board, "stats-provisional")
    assert has_message(anonymous_board, "top-you-anonymous")
    assert not has_message(ada.last, "top-you-anonymous")
    assert "1. Ada" in bo.last
    assert (await stats_of(game, ada)).rating is None


async def test_group_games_are_unrated_but_count_as_wins_on_the_leaderboard(game):
    group = await game.group("Fruit", "Bo", admins=["Ada"])
    await win_game(group.bo.alone)
    before = (await stats_of(game, group.bo)).rating

    # One game is given up, one times out, and Ada wins the third.
    await group.ada.says("/new")
    await group.bo.guesses(NEAR)
    await group.bo.says("/giveup")
    await group.ada.says("/new")
    await group.bo.guesses(FAR)
    await game.pass_time(minutes=15)
    await group.ada.says("/new")
    await group.ada.guesses(group.secret)
    await group.bo.alone.says("/stats")
    await group.ada.says("/top")

    assert (await stats_of(game, group.bo)).rating == before
    assert message_text("stats-together", first=0, n=2) in group.bo.alone.last
    assert message_text("top-provisional", n=9) not in group.last  # Bo has won no race
    assert str(before) not in group.last
    assert f"1. Ada · {message_text('top-wins', n=1)}" in group.last


async def test_top_switches_between_periods_in_the_same_message(game):
    group = await game.group("Fruit", "Ada")
    await group.ada.says("/new")
    await group.ada.guesses(group.secret)
    await game.pass_time(days=1)

    await group.ada.says("/top")
    december, messages = group.last, len(group.messages)
    await group.ada.presses(message_text("top-last").capitalize())
    november = group.last
    await group.ada.presses(message_text("top-global"))

    assert message_text("top-title", scope="Fruit", period=message_text("top-month")) in december
    assert "Ada" not in december
    assert message_text("top-title", scope="Fruit", period=message_text("top-last")) in november
    assert f"1. Ada · {message_text('top-wins', n=1)}" in november
    assert (
        message_text("top-title", scope=message_text("top-leaderboard"), period=message_text("top-last"))
        in group.last
    )
    assert len(group.messages) == messages

    # The current week began in November, so it includes the win.
    await group.ada.says("/top week")

    title = message_text("top-title", scope="Fruit", period=message_text("top-week"))
    points, wins = message_text("top-points", n=600), message_text("top-wins", n=1)
    assert group.last == f"{title}\n{message_text('top-races-by-points')}\n1. Ada · {points} · {wins}"


async def test_stats_show_guess_counts_per_level_and_recent_games(game):
    ada = await game.person("Ada")
    await win_game(ada, "first", "pegs", before=1)
    for before in (0, 2, 2):
        await win_game(ada, "easy", "pegs", before=before)
    await ada.says("/new easy pegs")
    code = ada.chat.secret
    await ada.guesses(code[1:] + code[0])
    await ada.says("/giveup yes")

    await ada.says("/stats")
    easy, messages = ada.last, len(ada.chat.messages)
    await ada.presses(option_name("first"))
    first = ada.last
    await ada.presses(message_text("stats-button-games"))
    games = ada.last
    await ada.presses("▶ 1")

    assert message_text("stats-cracked", n=4, games=5, percent=80) in easy
    assert message_text("stats-fastest", n=1, level=option_name("easy")) in easy
    assert easy.split("\n\n")[1].splitlines()[1:] == [
        "▰▰▰▱▱ 1 guess · 1 game",
        "▰▰▰▰▰ 3 guesses · 2 games",
        "▰▰▰▱▱ not cracked · 1 game",
    ]
    assert first.split("\n\n")[1].splitlines()[-1] == "▰▰▰▰▰ 2 guesses · 1 game"
    assert [line.split(" · ")[0] for line in games.splitlines()[1:]] == [
        f"1. {message_text('played-missed')}",
        f"2. {message_text('played-cracked', n=3)}",
        f"3. {message_text('played-cracked', n=3)}",
        f"4. {message_text('played-cracked', n=1)}",
        f"5. {message_text('played-cracked', n=2)}",
    ]
    assert code in ada.last
    assert code[1:] + code[0] in ada.last
    assert len(ada.chat.messages) == messages


async def test_stats_game_refuses_an_open_game_or_another_players_game(game):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await win_game(ada)
    await bo.says("/new")
    await bo.guesses(NEAR if bo.chat.secret != NEAR else FAR)

    for played in (ada.chat.played, bo.chat.played):
        await bo.says(f"/stats game {played.id}")
        assert message_text("replay-none") in bo.last
        assert played.secret not in bo.last


async def test_points_and_totals_are_shown_in_russian(game):
    ada = await game.person("Ada")
    await win_game(ada, "first", "pegs", before=1)

    await ada.says("/settings language ru", "/top")
    await ada.presses("Сегодня")
    today = ada.last
    await ada.says("/stats")

    assert today.startswith("🏆 Таблица лидеров · сегодня\n1. Ada · 400 очков · 1 код раньше всех\n")
    assert (
        "Игр: 1 · Разгадано кодов: 1\nОчков: 400 · Лучшая игра: 400 · В среднем: 400\nПопыток: 2" in ada.last
    )
