"""Messages about rooms, votes, hints, endings with several players, the daily, settings and the rules."""

from __future__ import annotations

from datetime import date
from typing import Any

import pytest

from codemojex.game.modes import Mode
from codemojex.play.daily import contestants
from codemojex.play.daily.daily import SharedDaily
from codemojex.play.friends.news import News
from codemojex.play.people.preferences import GROUP_CHAT_SETTINGS, PERSONAL_SETTINGS
from codemojex.play.rooms.members import Member
from codemojex.play.rooms.rooms import Room, RoomKind
from codemojex.play.views.scorecards import daily_scorecard
from codemojex.texts import Texts, texts_in
from codemojex.texts.contests import membership_lines
from codemojex.texts.daily import title
from codemojex.texts.language import language, languages
from tests.support.catalogs import variables
from tests.texts import makers
from tests.texts.makers import visible_text

TEXTS, RUSSIAN = Texts(), texts_in("ru")
ROOM = Room(1, RoomKind.LINK, None, 0, "K7QP3M", code="K7QP3M")


def ending_text(**changes: Any) -> str:
    return visible_text(TEXTS.notice("ended", makers.ended(**{"you_won": False, "best": None} | changes)))


def test_an_invitation_contains_the_join_code_and_the_link() -> None:
    text = visible_text(TEXTS.invite("K7QP3M", "https://t.me/bot?start=r_K7QP3M"))

    assert "/join K7QP3M" in text
    assert "https://t.me/bot?start=r_K7QP3M" in text


def test_joined_message_lists_the_other_members_and_mentions_an_open_game() -> None:
    assert "the only one here" in TEXTS.joined(ROOM, [])
    assert "Also here: Ada, &lt;Bob&gt;" in TEXTS.joined(ROOM, [Member(1, "Ada"), Member(2, "<Bob>")])
    assert "and 3 more" in TEXTS.joined(ROOM, [Member(1, "Ada")] * 13)
    assert "The race is on" in TEXTS.joined(ROOM, [], playing=True)


def test_the_group_greeting_explains_how_to_guess_in_privacy_mode() -> None:
    assert "admin" in TEXTS.greet_group("bot", sees_all=False)
    assert "/guess" in TEXTS.greet_group("bot", sees_all=False)
    assert "admin" not in TEXTS.greet_group("bot", sees_all=True)


def test_a_vote_notice_names_the_voter_and_the_votes_needed() -> None:
    text = visible_text(TEXTS.notice("vote", {"votes": 2, "needed": 3, "name": "<Ada>", "player_id": 5}))

    assert text == "🏳️ <Ada> wants to give up.\n2 of 3 votes to give up."


@pytest.mark.parametrize("kind", [RoomKind.GROUP, RoomKind.TOPIC, RoomKind.LINK])
def test_a_multiplayer_ending_does_not_use_the_solo_headline(kind: RoomKind) -> None:
    assert "You gave up" in ending_text(reason="gave_up")
    assert "You gave up" not in ending_text(reason="gave_up", room=kind)
    assert "Out of guesses" not in ending_text(reason="out_of_guesses", room=kind)


def test_an_ending_shows_the_rank_of_a_player_who_did_not_win() -> None:
    assert "Your best: 480/600. You finished 2nd of 5." in ending_text(best=480, rank=2, of=5, room="link")
    assert "You finished" not in ending_text(best=480, rank=1, of=1)


def test_a_daily_ending_names_the_date_but_not_the_winner() -> None:
    day = {"reason": "day_over", "room": "daily", "day": "2026-11-29"}

    assert "Ada" not in ending_text(**day)
    assert "You were the first to crack it!" in ending_text(**day, you_won=True)
    assert ending_text(**day, winner=None, winner_id=None).startswith(
        "📅 The day is over, so the puzzle for November 29 has ended.\n"
    )


def test_a_shared_daily_is_a_grid_of_sorted_marks_with_no_symbols() -> None:
    cracked = daily_scorecard(SharedDaily("2026-11-29", 8, 6, ((1, 2), (6, 0)), True, 3, 7))
    missed = daily_scorecard(SharedDaily("2026-11-29", 8, 5, ((0, 5),) * 8, False, 0, 7))

    assert TEXTS.shared(cracked).startswith(
        "Codemojex #333 · 2/8 · 🔥 3 days\n🟢🔶🔶⚪⚪⚪\n🟢🟢🟢🟢🟢🟢\n\n"
    )
    assert RUSSIAN.shared(cracked).startswith("Codemojex № 333 · 2/8 · 🔥 3 дня\n")
    assert TEXTS.shared(missed).splitlines()[:9] == ["Codemojex #333 · X/8", *["🔶🔶🔶🔶🔶"] * 8]


def test_the_daily_result_shows_par_the_chart_the_streak_and_the_calendar() -> None:
    news = News(distribution={0: 120, 2: 16, 4: 164, 6: 600, 12: 300})
    cracked = visible_text(TEXTS.notice("daily_done", makers.finished(news=news)))
    missed = visible_text(
        TEXTS.notice("daily_done", makers.finished(cracked=False, best_streak=3, next_at=None, news=news))
    )
    before = visible_text(TEXTS.notice("daily_done", {"number": 5, "streak": 3, "best_streak": 7}))

    assert (
        cracked
        == """\
🏆 Cracked in 2 guesses!
⛳ The target is 8, and you beat it!

💌 Share your result. Anyone who opens it can compare with you every day.

🌍 All 1,200 players so far:
▰▰▱▱▱ 1–4 guesses · 15% ← you
▰▰▰▰▰ 5–6 guesses · 50%
▰▰▰▱▱ 11–12 guesses · 25%
▰▱▱▱▱ not cracked · 10%

🔥 3-day streak! Your best is 7 days.
🧊 Streak saved! You can skip one day a week.
🗓 Your days, a week per row:
⬜✅⬜✅❌🧊✅

⏳ Next puzzle: in 7 h 12 min."""
    )
    assert "The code was 🍎🍌🍇🍓🍒🍍" in missed
    assert "not cracked · 10% ← you" in missed
    assert "Your best" not in missed
    assert "A new puzzle is ready" in missed
    assert before == "🏆 Cracked in 5 guesses!\n🔥 3-day streak! Your best is 7 days."


def test_a_daily_result_written_by_release_0_1_0_is_rendered() -> None:
    new = ("hints", "players", "ahead", "reminded", "days")
    data = {key: value for key, value in makers.finished().items() if key not in new}
    data |= {"better_than": 73, "calendar": "x-xx*x"}
    assert "⬜✅⬜✅✅🧊✅" in TEXTS.notice("daily_done", data)
    assert TEXTS.buttons("daily_done", data)


@pytest.mark.parametrize(
    ("texts", "rows"),
    [
        (TEXTS, ["⬜⬜⬜⬜⬜✅✅", "✅🧊✅✅✅⬜⬜", "✅🔲⬜⬜⬜⬜⬜"]),
        (RUSSIAN, ["⬜⬜⬜⬜✅✅✅", "🧊✅✅✅⬜⬜✅", "🔲⬜⬜⬜⬜⬜⬜"]),
    ],
)
def test_calendar_weeks_start_on_the_first_weekday_of_the_language(texts, rows) -> None:
    # The calendar ends on Monday, November 30.
    marks = {"days": "xxx*xxx--xo", "today": "2026-11-30"}

    assert "\n".join(rows) in visible_text(texts.notice("daily_done", makers.finished(**marks)))


def test_a_calendar_has_five_weeks() -> None:
    for day in range(1, 8):
        text = visible_text(
            TEXTS.notice("daily_done", makers.finished(days="x" * 35, today=f"2026-12-0{day}"))
        )
        weeks = [row for row in text.split("\n") if set(row) <= {"✅", "⬜"} and row]
        assert [len(row) for row in weeks] == [7] * 5


def test_a_daily_card_shows_the_date_and_how_to_leave() -> None:
    text = visible_text(TEXTS.card(makers.card(makers.game(Mode.PEGS), day="2026-11-27"), makers.NOON).text)

    assert text.startswith("📅 Daily puzzle, November 27 · hard")
    assert "/leave" in text
    assert "🎯 Your guess: ⬜" in text


def test_setting_labels_show_the_name_and_the_value() -> None:
    assert TEXTS.setting_button("language", "auto") == "Language: same as Telegram"
    assert TEXTS.setting_button("clock", "45") == "Time limit: 45 min"
    assert TEXTS.setting_word("theme", "food", chosen=True) == "✓ food"
    assert RUSSIAN.setting_button("level", "hard") == "Уровень: сложный"
    assert "Level: hard\nTime limit: 5 min" in TEXTS.settings_read_only({"level": "hard", "clock": "5"})


@pytest.mark.parametrize("texts", [TEXTS, RUSSIAN])
def test_every_setting_fits_on_its_button(texts) -> None:
    """Two buttons share a row on a phone, and Telegram truncates longer labels."""
    for name, setting in (*PERSONAL_SETTINGS.items(), *GROUP_CHAT_SETTINGS.items()):
        for word in setting.words:
            assert len(texts.setting_button(name, word)) <= 30, (name, word)


def test_rules_name_the_emojis_of_the_game_or_of_a_theme() -> None:
    assert "🍎 apple · 🍌 banana" in TEXTS.rules(makers.game().keyboard)
    assert "🐶" not in TEXTS.rules(makers.game().keyboard)
    assert "🐶 dog" in TEXTS.rules(theme="animals")
    assert "🐶 собака" in RUSSIAN.rules(theme="animals")
    assert "<code>/new animals</code>" in RUSSIAN.rules(theme="animals")


def test_a_daily_card_mentions_leave_only_while_the_player_can_guess() -> None:
    puzzle = makers.game()

    for playing in (True, False):
        card = makers.card(puzzle, day="2026-11-30", playing=playing)
        assert ("/leave" in TEXTS.card(card, makers.NOON).text) == playing


@pytest.mark.parametrize("code", languages())
@pytest.mark.parametrize("standing", [contestants.ContestRank(1, 1), contestants.ContestRank(2, 3), None])
@pytest.mark.parametrize("is_new", [True, False])
def test_a_result_names_the_players_only_group_once(code, standing, is_new) -> None:
    groups = [contestants.ContestMembership(-1, "Fruit", is_new=is_new)]

    lines = membership_lines(language(code), groups, {-1: standing})

    assert len(lines) == 1 + is_new + (standing is not None)
    assert "\n".join(lines).count("Fruit") == 1


@pytest.mark.parametrize("code", languages())
@pytest.mark.parametrize(
    ("new_ids", "ranked_ids", "counts"),
    [({-1, -2}, set(), [1, 1]), ({-1, -2}, {-1, -2}, [2, 2]), ({-2}, {-1}, [2, 2]), ({-3}, set(), [1, 1])],
)
def test_a_result_repeats_a_name_only_to_tell_groups_apart(code, new_ids, ranked_ids, counts) -> None:
    titles = {-1: "Fruit", -2: "Nuts", -3: "Work"}
    groups = [contestants.ContestMembership(id, title, is_new=id in new_ids) for id, title in titles.items()]
    standings = {id: contestants.ContestRank(1, 2) if id in ranked_ids else None for id in (-1, -2)}

    text = "\n".join(membership_lines(language(code), groups, standings))

    assert [text.count(title) for title in titles.values()] == [*counts, -3 in new_ids]


@pytest.mark.parametrize("code", languages())
def test_no_title_of_a_post_begins_like_a_players_row(code) -> None:
    say = language(code).say
    week = [title(language(code), date(2026, 12, day), 5) for day in range(1, 8)]
    marks = {"🎉", "🏁", "👑", say("contest-streak", 2)[0]}

    assert marks.isdisjoint(each[0] for each in week)


@pytest.mark.parametrize("code", languages())
def test_a_countdown_follows_a_colon_because_the_client_writes_it_in_its_own_language(code) -> None:
    keys = [key for key, names in variables("en").items() if "left" in names]

    assert {"daily-next", "card-closes", "reminder"} <= set(keys)
    assert [key for key in keys if ": LEFT" not in language(code).say(key, left="LEFT")] == []
