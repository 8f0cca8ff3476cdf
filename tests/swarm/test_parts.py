"""The load test's options, its players' reading of bot messages, and its report."""

from __future__ import annotations

import dataclasses
import io
from datetime import UTC, datetime

import pytest
from rich.console import Console

from codemojex.audit import AuditReport, Violation
from codemojex.config.settings import BadSettings
from codemojex.game.keyboards import CODE_LENGTHS
from codemojex.local.telegram import LocalTelegram, Options
from codemojex.local.telegram.chat_methods import pin_message
from codemojex.local.telegram.message_methods import edit_text, send_message
from codemojex.swarm.command import table
from codemojex.swarm.crowd import GameKind, Guess
from codemojex.swarm.groups import GroupWatcher
from codemojex.swarm.options import Shares, SwarmOptions
from codemojex.swarm.players import GUESS_LIMIT_BY_KIND, ChatPlayer, GameChat, Players
from codemojex.swarm.report import Calls, DatabaseCounts, Latency, Snapshot
from codemojex.swarm.setup import BotMessage, GameButtons, InProcessSetup, read_bot_message
from codemojex.swarm.tapping import TapScheduler
from codemojex.swarm.traffic import TrafficMeter
from tests.swarm.fakes import GOOD

SYMBOLS = tuple("🍎🍌🍇🍓🍒🍍🥝🍑")


@pytest.mark.parametrize(
    "url",
    [
        "http://127.0.0.1:8081",
        "http://[::1]:8081",
        "http://localhost",
        "sqlite:///game.sqlite3",
        "postgresql://u@127.9.9.9/game",
        "postgresql:///game?host=/var/run/postgresql",
    ],
)
def test_options_accept_local_urls(url):
    assert SwarmOptions(telegram=url, database=url).telegram == url


def test_options_accept_a_queue_cluster_only_if_all_nodes_are_local():
    for url in ("unix:///tmp/queue", "redis://localhost:1", "redis+cluster://127.0.0.1:1,127.0.0.1:2"):
        assert SwarmOptions(redis=url).redis == url
    with pytest.raises(BadSettings, match="must be on this machine"):
        SwarmOptions(redis="redis+cluster://127.0.0.1:1,10.0.0.2:2")


@pytest.mark.parametrize("name", ["telegram", "database", "redis"])
@pytest.mark.parametrize(
    "url",
    [
        "https://api.telegram.org",
        "http://10.0.0.1:8081",
        "http://localhost.example.org",
        "postgresql://u@db.example.org/game",
        "postgresql:///game?host=db.example.org",
        "postgresql://127.0.0.1/game?host=127.0.0.1,10.0.0.2",
        "nonsense",
    ],
)
def test_options_reject_remote_and_invalid_urls(name, url):
    with pytest.raises(BadSettings, match=f"--{name}"):
        SwarmOptions(**{name: url})


@pytest.mark.parametrize(
    "options",
    [
        {"rate": 0},
        {"seconds": -1},
        {"members": 1},
        {"workers": -1},
        {"players": -1},
        {"patience_s": 0},
        {"older": "python"},
        {"latency_ms": float("nan")},
        {"global_limit": -1},
        {"reviews": 0.5},
        {"reviews": 2, "miniapp": True, "shares": Shares(1, 0, 0)},
        {"chatter": 1, "shares": Shares(1, 0, 0)},
        {"taps": True, "telegram": "http://127.0.0.1:1"},
        {"python": "python", "renew_s": 1},
    ],
)
def test_options_reject_invalid_values_and_combinations(options):
    with pytest.raises(BadSettings):
        SwarmOptions(**options)
    with pytest.raises(BadSettings):
        Shares(0, 0, 0)


def _keyboard(game: int, version: str = "0") -> dict[str, object]:
    keys = [{"text": char, "callback_data": f"g:{game}:{at}:{version}"} for at, char in enumerate(SYMBOLS)]
    return {"inline_keyboard": [keys, [{"text": "✅", "callback_data": f"g:{game}:submit:{version}"}]]}


def test_chat_has_a_game_only_while_its_card_has_buttons():
    ada = GameChat(GameKind.PRIVATE, 5, 5)
    player = ChatPlayer(5, ada)
    ada.players.append(player)
    assert not player.is_free

    ada.receive(read_bot_message(5, {"message_id": 1, "text": "new game", "reply_markup": _keyboard(3)}), 1.0)
    assert ada.buttons == GameButtons(3, SYMBOLS)
    assert player.is_free
    ada.receive(read_bot_message(5, {"message_id": 2, "text": "hello"}), 1.0)
    assert player.is_free
    ada.receive(read_bot_message(5, {"message_id": 1, "text": "game over"}), 1.0)
    assert not player.is_free


def test_a_guess_is_answered_by_the_message_that_shows_its_symbols():
    fruit = GameChat(GameKind.GROUP, -5, 1, buttons=GameButtons(3, SYMBOLS), game_id=3)
    fruit.players += [ChatPlayer(1, fruit), ChatPlayer(2, fruit)]
    for player, symbols in zip(fruit.players, ("🍎🍌🍇🍓🍒🍍", "🥝🍑🍇🍓🍒🍍"), strict=True):
        player.guesses_used, player.pending_guess = 1, Guess(symbols, GameKind.GROUP, 1.0)

    board = {"message_id": 1, "text": "Bo 🥝🍑🍇🍓🍒🍍 80", "reply_markup": _keyboard(3)}
    answered = fruit.receive(read_bot_message(-5, board), 1.5)

    assert [(guess.symbols, guess.answered_at) for guess in answered] == [("🥝🍑🍇🍓🍒🍍", 1.5)]
    assert [player.is_free for player in fruit.players] == [False, True]


def test_chat_is_exhausted_once_all_guesses_are_used_and_resets_on_a_new_game():
    fruit = GameChat(GameKind.GROUP, -5, 1, buttons=GameButtons(3, SYMBOLS), game_id=3)
    fruit.players += [
        ChatPlayer(1, fruit, guesses_used=GUESS_LIMIT_BY_KIND[GameKind.GROUP]),
        ChatPlayer(2, fruit, guesses_used=GUESS_LIMIT_BY_KIND[GameKind.GROUP] - 1),
    ]

    assert not fruit.is_out_of_guesses
    fruit.players[1].guesses_used += 1
    assert fruit.is_out_of_guesses
    fruit.receive(read_bot_message(-5, {"message_id": 1, "text": "", "reply_markup": _keyboard(4)}), 1.0)
    assert [player.guesses_used for player in fruit.players] == [0, 0]


async def test_players_guess_only_in_open_games_and_wait_for_each_answer():
    async with LocalTelegram() as telegram:
        setup = InProcessSetup(telegram)
        crowd = Players(setup, SwarmOptions(players=6, members=3, shares=Shares(1, 1, 1)))
        await crowd.gather()
        assert not await crowd.guess()

        # Show a game in every chat.
        await crowd.open(100)
        commands = [update["message"]["text"] for update in telegram.pending() if "message" in update]
        for chat_id, chat in crowd._chats.items():
            await crowd._on_message(
                chat, read_bot_message(chat_id, {"message_id": 1, "text": "", "reply_markup": _keyboard(1)})
            )
        while await crowd.guess():
            pass

    assert sorted(commands) == ["/daily", "/daily", "/new hard", "/new hard", "/new hard"]
    assert crowd.waiting == len(crowd.guesses) == 7
    assert all(
        len(set(guess.symbols)) == len(guess.symbols) in CODE_LENGTHS and set(guess.symbols) <= set(SYMBOLS)
        for guess in crowd.guesses.values()
    )


def _bot_says(
    telegram: LocalTelegram, chat_id: int, text: str, *, edit: int = 0, **more: object
) -> BotMessage:
    values = {"chat_id": chat_id, "text": text, **more}
    raw = (
        edit_text(telegram.world, values | {"message_id": edit})
        if edit
        else send_message(telegram.world, values)
    )
    assert isinstance(raw, dict)
    return read_bot_message(chat_id, raw)


async def test_a_tapped_guess_is_answered_by_its_result_and_not_by_its_draft():
    telegram = LocalTelegram()
    setup = InProcessSetup(telegram)
    crowd = Players(setup, SwarmOptions(players=1, shares=Shares(1, 0, 0), taps=True))
    tappers = TapScheduler(setup, crowd)
    await crowd.gather()
    await crowd.open(1)
    [player] = crowd.all_players()
    chat = player.chat
    await crowd._on_message(chat, _bot_says(telegram, chat.chat_id, "board", reply_markup=_keyboard(1)))

    # Six symbols, the submit button, and one turn spent waiting.
    for _ in range(8):
        await tappers.tap()

    [guess] = crowd.guesses.values()
    keys = [update["callback_query"]["data"].split(":")[2] for update in telegram.pending()[1:]]
    assert keys == [*(str(SYMBOLS.index(symbol)) for symbol in guess.symbols), "submit"]
    for version, answered in (("0:x", 0), ("1", 1)):  # in a draft, the chosen keys remove their symbols
        markup, card = _keyboard(1, version), chat.card.message_id
        await crowd._on_message(
            chat, _bot_says(telegram, chat.chat_id, guess.symbols, edit=card, reply_markup=markup)
        )
        assert crowd.answered == answered


async def test_group_activity_counts_pins_and_the_distance_to_the_nearest_result():
    now = [0.0]
    telegram = LocalTelegram(options=Options(clock=lambda: now[0]))
    setup = InProcessSetup(telegram, admin=True)
    crowd = Players(setup, SwarmOptions(players=2, members=2, shares=Shares(0, 1, 0)))
    watch = GroupWatcher(setup, crowd)
    await crowd.gather()
    [chat] = crowd.groups()
    await crowd._on_message(chat, _bot_says(telegram, chat.chat_id, "board", reply_markup=_keyboard(1)))
    pin_message(telegram.world, {"chat_id": chat.chat_id, "message_id": chat.card.message_id})
    for _ in range(4):
        await setup.say(chat.owner_id, chat.chat_id, "chatter")

    # Only one of the two guesses is edited into the board.
    await crowd.guess()
    await crowd.guess()
    first, _ = crowd.guesses.values()
    _bot_says(telegram, chat.chat_id, first.symbols, edit=chat.card.message_id)
    now[0] = 60.0
    _bot_says(telegram, chat.chat_id, "a minute later")

    seen = watch.activity()
    assert seen is not None
    assert (seen.messages, seen.edits, seen.pins, seen.most_per_minute) == (2, 1, 1, 3)
    assert (seen.distance_max, seen.results_unseen) == (5, 1)


def test_warm_up_refusals_count_in_overall_stats_but_not_in_steady_state_stats():
    telegram = LocalTelegram()
    responses = telegram._api.responses
    responses["sendMessage", 429] += 7  # before the test begins
    meter = TrafficMeter(telegram, 0.0)
    responses.update({("sendMessage", 200): 10, ("sendMessage", 429): 10, ("getUpdates", 200): 50})
    meter.settle(10.0)
    responses.update({("editMessageText", 200): 79, ("pinChatMessage", 429): 1})

    traffic = meter.stop(20.0)

    assert (traffic.overall.calls, traffic.overall.refused_share) == (100, 0.11)
    assert traffic.settled == Calls(80, 1, 0.0125, 7.9)


def test_report_passes_when_each_guess_is_answered_or_refused_and_the_audit_is_clean():
    assert GOOD.broken == []
    assert "no violations" in GOOD.text()
    shown = GOOD.as_dict()
    assert (shown["rate_answered"], shown["rate_in_window"], shown["lost"]) == (9.5, 8.0, 0)
    assert dataclasses.replace(GOOD, database=DatabaseCounts(17, 1, 17, 17)).lost == 2


def test_report_calls_no_guess_lost_if_it_cannot_see_the_refusals():
    text = dataclasses.replace(GOOD, database=None).text()

    assert "19 were answered, 1 refused or lost." in text
    assert "GUESSES_PER_SECOND=0" in text
    assert "19 were answered, 0 lost." in GOOD.text()
    assert "GUESSES_PER_SECOND" not in dataclasses.replace(GOOD, answered=18).text()


@pytest.mark.parametrize(
    ("change", "expected"),
    [
        ({"answered": 18}, "1 guesses were not answered"),
        ({"database": DatabaseCounts(18, 1, 18, 18)}, "1 guesses were neither admitted nor refused"),
        ({"database": DatabaseCounts(19, 1, 17, 17)}, "2 guesses have no score"),
        ({"database": DatabaseCounts(19, 1, 19, 16)}, "3 results were not delivered"),
        (
            {
                "audit": AuditReport(
                    datetime(2026, 11, 30, tzinfo=UTC), {}, [Violation("x", "One winner.", 4, [])]
                )
            },
            "check x failed for 4 rows. One winner.",
        ),
    ],
)
def test_report_describes_each_kind_of_failure(change, expected):
    report = dataclasses.replace(GOOD, **change)
    assert any(expected in sentence for sentence in report.broken)
    assert expected in report.text()


def test_live_table_shows_a_dash_for_unmeasured_values():
    shown = io.StringIO()
    console = Console(file=shown, width=120)
    console.print(table([Snapshot(1.2, 1_000, 900, 100, latency=Latency.of([0.01, 0.5]))]))

    head, row = shown.getvalue().splitlines()
    assert head.split()[:5] == ["s", "sent", "admitted", "scored", "delivered"]
    assert row.split() == ["1", "1,000", "-", "-", "-", "900", "100", "10", "500", "-", "-"]
