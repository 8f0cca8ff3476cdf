"""Everything the bot can say, with the largest and the most hostile data it can have."""

from __future__ import annotations

from datetime import timedelta
from itertools import product

from codemojex.bot.handlers import command_table
from codemojex.game.keyboards import THEMES, Level
from codemojex.game.modes import Mode
from codemojex.play.daily.daily import SharedDaily
from codemojex.play.daily.reminders import Reminder
from codemojex.play.daily.streaks import Streak
from codemojex.play.lifecycle.votes import Vote
from codemojex.play.privacy.requests import RequestKind
from codemojex.play.rooms.challenges import Challenge, FinishedGame
from codemojex.play.rooms.games import EndReason, GameOptions, GameView
from codemojex.play.rooms.members import Member
from codemojex.play.rooms.preferences import PERSONAL, SHARED
from codemojex.play.rooms.rooms import Room, RoomKind
from codemojex.play.views.boards import Standing
from codemojex.play.views.cards import CardView
from codemojex.play.views.leaderboards import Leader, LeaderBoard, Period
from codemojex.play.views.points import PointsBoard, PointsRow
from codemojex.play.views.posts import DayResult, Entrant, PostView
from codemojex.play.views.stats import LevelStats, PlayedGame, StatsView, Totals
from codemojex.texts import Texts
from codemojex.texts.greetings import HelpTab
from codemojex.texts.markup import Html
from tests.texts import makers
from tests.texts.refused import REFUSED

ROOM = Room(1, RoomKind.LINK, None, 0, "K7QP3M", code="K7QP3M")
PINS = (None, "🍌", None, None, None, "🍎")
LINK = "https://t.me/codemojex_bot?start=r_K7QP3M"


def everything(texts: Texts, name: str) -> list[Html]:
    """Every message there is; whoever has a name is called ``name``."""
    return [
        *_greetings(texts, name),
        *_games(texts, name),
        *_notices(texts, name),
        *_boards(texts, name),
        *_ratings(texts, name),
        *_people(texts, name),
        *_coach(texts),
        *_shared(texts, name),
        *(said for said in map(texts.refused, REFUSED) if said is not None),
    ]


def _greetings(texts: Texts, name: str) -> list[Html]:
    return [
        *(texts.about(), texts.about_in_short()),
        *(texts.start(who) for who in (name, None)),
        *(texts.greet_group("codemojex_bot", sees_all) for sees_all in (True, False)),
        *(texts.help(tab, command_table().menu()) for tab in HelpTab),
        *(texts.rules(makers.game(level=level).keyboard) for level in Level),
        *(texts.rules(theme=theme) for theme in THEMES),
        texts.ping(12_345),
        texts.maintenance(),
        texts.news("There is a new level. Try it!"),
        texts.unknown_command("/" + name),
        texts.only_text(),
        *(texts.only_in_private(bot) for bot in ("codemojex_bot", None)),
        *(texts.not_a_guess(game) for game in (None, makers.game(level=Level.HARD))),
        texts.not_a_guess(makers.game(), "🐱"),
        *(texts.edited_hint(), texts.anonymous_hint()),
    ]


def _games(texts: Texts, name: str) -> list[Html]:
    games = [makers.game(mode, level, minutes=90) for mode in Mode for level in Level]
    return [
        *(texts.card(each, makers.NOON).text for game in games for each in _cards(game, name)),
        *(texts.post(view).text for view in _posts(name)),
        *(texts.instead(), texts.is_next(Level.HARD)),
        *(texts.levels(GameOptions(mode=mode)) for mode in Mode),
        *(texts.pinned(pins) for pins in (PINS, makers.SECRET)),
        *(texts.unpinned(pins) for pins in (PINS, (None,) * 6)),
        *(texts.hint("🍎", left) for left in (0, 1)),
        *(texts.hint("🍎", 1, Mode.PEGS, in_group=each) for each in (False, True)),
        *(texts.give_up_ask(), *texts.give_up_buttons(), texts.given_up(), texts.plays_on()),
        texts.perhaps(makers.SECRET)[0],
        texts.hint_in_private(),
        *(texts.hint_needs_start(bot) for bot in ("codemojex_bot", None)),
        *(texts.vote(votes, 30) for votes in (1, 21)),
        *(texts.verify(makers.game(closed=True), playing=playing) for playing in (False, True)),
        *(texts.nothing_to_verify(playing=playing) for playing in (False, True)),
    ]


def _cards(game: GameView, name: str) -> list[CardView]:
    crowd = [makers.row(name, n, rank=n + 1, exact=1, misplaced=2) for n in range(30)]
    told = [makers.line(name, n, exact=1, misplaced=2) for n in range(1, 51)]
    return [
        makers.card(game, pins=PINS, draft="🍇🍓", code="K7QP3M"),
        makers.card(game, day="2026-11-29"),
        *(
            makers.card(game, *told[:n], players=crowd, day=day)
            for n in (1, 12)
            for day in (None, "2026-11-29")
        ),
        makers.card(game, *told, code="K7QP3M", players=crowd, used=game.guess_limit, playing=False),
    ]


def _posts(name: str) -> list[PostView]:
    day, game, over = "2026-11-29", makers.game(level=Level.EASY), makers.game(closed=True)
    crowd = [Entrant(n, name, [None, 0, 4][n % 3]) for n in range(150)]
    return [
        PostView(game, day),
        *(PostView(game, day, crowd[:n], DayResult("🍎" * 5, n, n // 2)) for n in (0, 1, 2, 150)),
        PostView(over, day, crowd),
    ]


def _notices(texts: Texts, name: str) -> list[Html]:
    ends = [
        makers.ended(reason=str(cause), you_won=False, winner=name, room=kind, day="2026-11-29", best=480)
        for cause in EndReason
        for kind in RoomKind
    ]
    who = {"name": name, "id": 5}
    done = makers.finished(streak=21, best_streak=365, calendar="x-*" * 11 + "xo", guesses=[[1, 2]] * 12)
    return [
        *(texts.notice("result", data) for data in (makers.result(), makers.pegs(), makers.blind())),
        texts.notice("late", makers.result(late=True)),
        *(texts.notice("safe", {"guesses": guesses}) for guesses in (1, 2, 21)),
        *(texts.notice("ended", data) for data in ends),
        texts.notice("ended", makers.ended()),
        texts.notice("ended", makers.ended(room="daily", day="2026-11-29")),
        texts.notice("hint", {"symbol": "🍎", "number": 1, "left": 1}),
        texts.notice("vote", {"votes": 2, "needed": 3, "name": name, "player_id": 5, "game": 7}),
        *(texts.notice(kind, who) for kind in ("joined", "left")),
        *(texts.notice("daily_done", done | {"cracked": cracked}) for cracked in (False, True)),
        texts.notice("daily_done", makers.finished(better_than=100)),
        texts.notice("daily_done", makers.finished(next_at=None, better_than=None, kept=False)),
        texts.notice("daily_done", makers.finished(now=makers.finished()["next_at"] - 61)),
        *(texts.notice("daily_done", {"number": n, "streak": 1, "best_streak": 1}) for n in (None, 1)),
        texts.notice("remind_ask", {"at": 1_800_000_000}),
        *(
            texts.notice("reminder", {"streak": n, "now": 0, "ends_at": 60 * 90, "last": bool(n)})
            for n in (0, 1, 21)
        ),
        texts.notice("document", {"name": "export.json"}),
    ]


def _boards(texts: Texts, name: str) -> list[Html]:
    crowd = [makers.row(name, n, rank=n + 1, best=600 - n, hints=2) for n in range(100)]
    feed = [makers.line(name, n) for n in range(50)]
    together = {"player_id": None, "players": crowd, "vote": Vote(2, 9), "pages": 3, "page": 2}
    games = [makers.game(mode, minutes=90) for mode in Mode] + [makers.game(closed=True, winner_id=5)]
    mine = Standing(1, 150, 200, 12)
    return [
        *(said for game in games for said in texts.board(makers.board(game, *crowd, mine=mine), makers.NOON)),
        *(texts.card(makers.card(game, *feed, **together), makers.NOON).text for game in games),
        texts.card(
            makers.card(games[0], player_id=None), makers.NOON + timedelta(hours=2), sees_all=True
        ).text,
    ]


def _ratings(texts: Texts, name: str) -> list[Html]:
    first = tuple(Leader(n, n, name, 2_000 - n, provisional=n > 5, wins=10**6) for n in range(1, 11))
    board = LeaderBoard((*first, Leader(11, 11, None, None, wins=1)), Leader(10**6, 77, name, 900))
    scorers = tuple(PointsRow(n, n, name, 10**9 - n, 10**6) for n in range(1, 11))
    points = PointsBoard(scorers, PointsRow(10**6, 77, name, 1, 0))
    totals = Totals(games=21, wins=0, cracks=2, guesses=10**6, points=10**9, best=600)
    levels = tuple(LevelStats(level, {n: n % 4 for n in range(1, 15)} | {3: 9}, 10**6) for level in Level)
    views = [StatsView(1_612, trend, levels, 21, 2, Streak(3, 12), totals) for trend in (-40, 0, 40)] + [
        StatsView(1_512, 12, (LevelStats(Level.EASY, {1: 1}, missed),)) for missed in (0, 5, 8)
    ]
    games = [
        PlayedGame(n, level, mode, n, 14, n % 2 == 0, False, moved, makers.NOON, None)
        for n, (level, mode, moved) in enumerate(product(Level, Mode, (None, -9)), 1)
    ]
    over, whose = makers.game(closed=True), (None, texts.name(name, 5))
    return [
        *(texts.top(board, scope, period, points) for scope in (name, None) for period in Period),
        *(texts.top(LeaderBoard(()), scope, period) for scope in (name, None) for period in Period),
        *(
            texts.stats(view, name=who, bars=bars)
            for view in views
            for who in whose
            for bars in (True, False)
        ),
        texts.stats(StatsView()),
        *(texts.played(games[:most], who) for most in (0, 6) for who in whose),
        texts.replay(over, [makers.line(name, n) for n in range(30)]),
        texts.no_replay(),
        texts.ranked(1_612),
    ]


def _people(texts: Texts, name: str) -> list[Html]:
    all_settings = [*PERSONAL.values(), *SHARED.values()]
    return [
        texts.invite("K7QP3M", LINK),
        *(
            texts.in_room([Member(n, name) for n in range(n)], [1], awaits, decides=decides)
            for n, awaits, decides in ((1, None, True), (200, 5, True), (2, None, False))
        ),
        texts.member_joined(name, 5, 2, 3),
        texts.notice("put_out", {}),
        *(texts.new_code(), texts.put_out("Bo", 7)),
        *(
            texts.joined(ROOM, [Member(5, name)] * n, playing)
            for n in (0, 1, 200)
            for playing in (True, False)
        ),
        *(texts.left(room) for room in (ROOM, None)),
        *(texts.settings(group=group) for group in (True, False)),
        texts.settings_read({setting.name: setting.default for setting in SHARED.values()}),
        *(texts.setting(setting.name, "14:05") for setting in all_settings),
        *(texts.setting_changed(each.name, word) for each in all_settings for word in each.words),
        *(texts.privacy(), texts.privacy_ask(), texts.privacy_kept(), texts.forgotten(), texts.exported()),
        *(texts.exported(1, more=True), texts.exported(2), texts.working_on_it(0), texts.working_on_it(3)),
        *map(texts.requested, RequestKind),
        *(texts.daily_already(), texts.daily_left(), texts.daily_in_group(LINK), texts.share_not_yet()),
        *(
            texts.reminder_chosen(Reminder(at, usual, 1200))
            for at, usual in ((None, False), (makers.NOON, False), (makers.NOON, True))
        ),
        texts.share(SharedDaily("2026-11-29", 8, 6, ((1, 2),) * 8, False, 0, 3)),
        texts.share(SharedDaily("2026-11-29", 8, 6, ((1, 2), (6, 0)), True, 3, 3)),
    ]


def _coach(texts: Texts) -> list[Html]:
    six, best = "🍎🍌🍇🍓🍒🍍", "🥝🍑🍋🍉🍈🍐"
    nothing = {"best": None, "out": "", "misplaced": [], "against": None, "cracked": False}
    usual = {"symbols": six, "before": 13_366_080, "after": 1_029_600, "skill": 71, "luck": 99} | nothing
    guesses = [
        usual | {"skill": None},
        *(usual | {"best": best, "out": six[:n]} for n in (1, 2, 6)),
        usual | {"misplaced": [["🍎", 6]]},
        usual | {"against": 2},
        usual | {"skill": 99},
        usual | {"cracked": True, "after": 1},
        usual | {"cracked": True, "before": 1, "after": 1},
    ]
    facts = [
        None,
        *({"symbols": "🍎", "number": number} for number in (0, 1)),
        *({"symbols": "🍎🍌🍇", "number": number} for number in (1, 2)),
        *({"symbol": "🍎", "place": 6, "there": there} for there in (True, False)),
    ]
    return [
        *(
            texts.coach_ask(Level.EASY),
            *texts.coach_buttons(),
            texts.coach_declined(),
            texts.coach_counting(),
        ),
        *(texts.coach_in_private(reachable=reachable) for reachable in (True, False)),
        *(texts.notice(kind, {}) for kind in ("coach_waits", "coach_fails")),
        *(texts.notice("coach_helps", {"left": 1_029_600, "fact": fact}) for fact in facts),
        *(texts.notice("coach_helps", {"left": left, "fact": None}) for left in (1, 2, 21)),
        *(texts.notice("coach_reviews", {"guesses": some}) for some in (guesses[:1], guesses, guesses * 4)),
    ]


def _shared(texts: Texts, name: str) -> list[Html]:
    game = makers.game(closed=True)
    found = [
        FinishedGame(game, alone, ((1, 2),) * guesses, guesses < 30, 2)
        for alone in (True, False)
        for guesses in (1, 21, 30)
    ]
    days = [SharedDaily("2026-11-29", 8, 6, ((1, 2), (6, 0)), cracked, 3, 3) for cracked in (True, False)]
    results = [{"cracked": cracked, "guesses": guesses} for cracked in (True, False) for guesses in (1, 22)]
    return [
        *(texts.shared(each, words=words) for each in (*found, *days) for words in (True, False)),
        *(texts.challenged(Challenge(game, 5, name, cracked, 21)) for cracked in (True, False)),
        texts.challenge_waits(),
        *(
            texts.notice("duel", {"name": name, "id": 5, "mine": mine, "theirs": theirs})
            for mine in results
            for theirs in results
        ),
        texts.notice("picture", {"text": "Codemojex"}),
        *(
            Html(offer["input_message_content"]["message_text"])
            for offer in (
                texts.offer_game(found[0], LINK),
                texts.offer_daily(days[0], LINK),
                texts.offer_puzzle(LINK),
            )
        ),
        *(Html(label) for label, _ in texts.share_buttons(7)),
        *(
            Html(button["text"])
            for row in texts.share_menu("x", LINK, 7, "marks")["inline_keyboard"]
            for button in row
        ),
        *(Html(row[0]["text"]) for row in texts.challenge_again("c_K7QP3M")["inline_keyboard"]),
    ]
