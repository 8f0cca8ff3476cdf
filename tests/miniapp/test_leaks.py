"""No response or event depends on what a game hides. Every test here also passes the fixture's automatic leak scan."""

from __future__ import annotations

import contextlib
import itertools
import json
import re
import uuid
from datetime import UTC, datetime

import pytest
from sqlalchemy import update

from codemojex.game.modes import Feedback, Mode, feedback
from codemojex.game.scoring import score
from codemojex.game.secret import commitment
from codemojex.local.telegram.init_data import sign
from codemojex.store.schema import games
from codemojex.testing.leaks import LeakScan
from codemojex.testing.setup import Servers, running_game
from tests.flows.planted_leaks import PLANTED, plant, planted
from tests.miniapp.scenes import KINDS, Request, error_of, requests, scene

pytestmark = [
    pytest.mark.slow,
    pytest.mark.game(secret=None, dice=7, usual="", at=datetime(2026, 12, 1, 12, tzinfo=UTC)),
]

# The daily has one mode, and a player who is alone cannot play blind.
GAMES = [
    (kind, str(mode))
    for kind in KINDS
    for mode in Mode
    if (kind != "daily" or mode is Mode.PEGS) and (kind in ("room", "group") or mode.spec.reveals)
]
# Ids, friends' keys and times, which can differ between any two runs.
_VOLATILE = re.compile(
    r'"(fingerprint|registered_at|closes_at|next_at|prepared_id|game_id|id|key)": ("[^"]*"|\d+)'
)


def scores(mode, code, guess):
    """Return the part of a guess's score that the mode shows, and the parts that it hides."""
    result = score(code, guess)
    whole = Feedback(result.total, result.exact, result.misplaced)
    shown = feedback(Mode(mode), *whole)
    return shown, [value for value, seen in zip(whole, shown, strict=True) if seen is None]


def look_alikes(mode, keys, code, twin):
    """Return two guesses that show one result against both codes, but hide a better score against ``code``."""
    by_result = {}
    for guess in map("".join, itertools.permutations(keys, len(code))):
        (shown, hidden), (twin_shown, twin_hidden) = scores(mode, code, guess), scores(mode, twin, guess)
        if guess != code and shown == twin_shown and hidden > twin_hidden:
            if shown in by_result:
                return by_result[shown], guess
            by_result[shown] = guess
    raise AssertionError(f"no guesses look alike against {code} and {twin}")


async def change_code(game, playing, code):
    played = playing.app.played
    changed = update(games).where(games.c.id == played.id)
    changed = changed.values(secret=code, commitment=commitment(code, played.nonce))
    await playing.other.close()
    await playing.app.close()
    await game.app.store.transact(lambda tx: tx.execute(changed))
    await playing.app.reload()


async def play(game, kind, mode, *, twin):
    """Play an unfinished game, and return everything that Ada could see of it.

    The twin run differs in all that is hidden from her: the code, in which two symbols that she has no hint for
    change places; the nonce; the hidden scores, and so whether she or Bo leads by them; and Bo's symbols, unless they
    are in a group.
    """
    playing = await scene(game, kind, mode)
    app, played = playing.app, playing.app.played
    await app.hint()
    await app.hint()
    code = played.secret
    assert [code[position - 1] for position in app.board.hint_positions] == list(app.board.hints)
    first, second = [each for each in code if each not in app.board.hints][:2]
    swap = str.maketrans(first + second, second + first)
    hers, another = look_alikes(mode, played.keyboard, code, code.translate(swap))
    his = (another if twin and kind != "group" else hers).translate(swap)
    await change_code(game, playing, code.translate(swap) if twin else code)

    await app.guess(hers)
    if kind in ("daily", "room", "group"):
        await playing.other.guess(his)
    seen = [app.board.model_dump(), app.room and app.room.model_dump()]
    ends_it = ("guesses",) if kind == "daily" else ("guesses", "give-up")
    probes = [each for each in requests(app) if each.names_game and not each.template.endswith(ends_it)]
    probes.append(probes[0].having(id=played.id + 1))
    probes += [Request("GET", f"api/{path}") for path in ("session", "stats", "leaderboard", "friends")]
    probes += [Request("PUT", "api/games/{id}/hints/{n}", values={"id": played.id, "n": n}) for n in (2, 3)]
    for n, symbols in enumerate((hers, hers[1:], hers[0] * len(hers), hers[1:] + "🚀")):
        key = {"Idempotency-Key": f"refused-{n}"}
        probes.append(
            Request("POST", "api/games/{id}/guesses", {"symbols": list(symbols)}, {"id": played.id}, key)
        )
    for probe in probes:
        response = await probe.send(app.client)
        seen.append([str(probe), response.status, sorted(response.headers), response.data])
    await game.rest()
    seen.append(app.board.model_dump())
    assert app.board.ending is None
    return [_VOLATILE.sub("", json.dumps(each, ensure_ascii=False)) for each in seen]


@pytest.fixture
def fresh_game(game_setup, codemojex_queue, codemojex_databases, tmp_path):
    """Start a system like the ``game`` fixture's. A test can start several, one after another."""

    @contextlib.asynccontextmanager
    async def start():
        with codemojex_databases.fresh() as url:
            servers = Servers(codemojex_queue, f"flow.{uuid.uuid4().hex[:16]}", url, tmp_path)
            async with running_game(game_setup, servers) as game:
                yield game
                await game.ends_well()

    return start


@pytest.mark.sampled(2)
@pytest.mark.parametrize(("kind", "mode"), GAMES)
async def test_games_that_differ_only_in_hidden_information_get_identical_responses(fresh_game, kind, mode):
    seen, secrets = [], set()
    for twin in (False, True):
        async with fresh_game() as game:
            seen.append(await play(game, kind, mode, twin=twin))
            secrets.add(game.games[-1].secret)

    assert len(secrets) == 2
    assert seen[0] == seen[1]


async def test_response_comparison_detects_a_leak_that_the_scan_misses(fresh_game, monkeypatch):
    seen = []
    for twin in (False, True):
        async with fresh_game() as game:

            def with_first_unhinted_symbol(board, game=game):
                code = next((each.secret for each in game.games if each.id == board["id"]), "")
                unhinted_symbols = [each for each in code if each not in board["hints"]]
                return board | {"note": unhinted_symbols[0]} if board["guesses"] else board

            with monkeypatch.context() as patch:
                plant(patch, with_first_unhinted_symbol)
                seen.append(await play(game, "solo", "pegs", twin=twin))
                await game.miniapps.aclose()

    assert seen[0] != seen[1]


async def test_scan_finds_each_injected_leak_in_responses_and_events(game, monkeypatch):
    playing = await scene(game, "room", "blind")
    app, played = playing.app, playing.app.played
    his = played.secret[::-1]
    await playing.other.guess(his)
    await app.guess(played.secret[1:] + played.secret[0])
    for each in (app, playing.other):
        await each.close()
    scan = LeakScan(game)
    assert await scan.look() == []
    leaks = {form: lambda board, form=form: board | {"note": planted(form, played)} for form in PLANTED}
    leaks |= {
        "as a list": lambda board: board | {"debug": {"answer": list(played.secret)}},
        "a hidden score": lambda board: board | {"guesses": [board["guesses"][0] | {"points": 0}]},
        "a hidden rank": lambda board: board | {"players": [board["players"][0] | {"rank": 1}]},
        "an early ending": lambda board: board | {"ending": {"won": False}},
        "a room-mate's symbols": lambda board: board | {"feed": [{"symbols": list(his)}]},
    }

    for name, leak in leaks.items():
        with monkeypatch.context() as patch:
            plant(patch, leak)
            await app.client.call("GET", f"api/games/{played.id}")
            async with app.client.stream(played.id) as events:
                await anext(event async for event in events if event.name == "game")
        found = {(each.game_id, each.where.split()[0]) for each in await scan.look()}
        assert found == {(played.id, "GET"), (played.id, "event")}, name

    with pytest.raises(AssertionError, match="the Mini App leaked"):
        await game.ends_well()
    game.miniapps.leaks.clear()


@pytest.mark.game(secret="🍎🍌🍇🍓", usual="first")
async def test_a_code_that_equals_a_theme_sample_is_a_leak_only_outside_the_themes(game, monkeypatch):
    app, scan = await (await game.person("Ada")).open_app(), LeakScan(game)
    await app.new_game()
    session = await app.client.call("GET", "api/session")
    assert app.secret in ["".join(theme["symbols"]) for theme in session["themes"]]
    assert await scan.look() == []

    with monkeypatch.context() as patch:
        plant(patch, lambda board: board | {"themes": [{"name": "fruit", "symbols": list(app.secret)}]})
        await app.client.call("GET", "api/session")
    assert [each.game_id for each in await scan.look()] == [app.played.id]
    game.miniapps.leaks.clear()


async def test_challenge_and_daily_secrets_are_hidden_until_the_player_finishes(game, monkeypatch):
    playing = await scene(game, "challenge")
    app, other, scan = playing.app, playing.other, LeakScan(game)
    challenge = app.played
    for each in (app, other):
        await each.daily()
    daily = app.played
    await other.guess(daily.secret)
    assert (other.board.ending.secret, app.board.ending) == (daily.secret, None)
    for action in ("review", "share"):
        assert (await other.client.send("POST", f"api/games/{daily.id}/{action}")).status < 500
        assert error_of(await app.client.send("POST", f"api/games/{daily.id}/{action}"))[0] == 409
    assert daily.secret not in (await other.share())["text"]
    assert await scan.look() == []

    # Bo knows both codes. That Ada cracks the daily afterwards does not excuse showing it to her now.
    with monkeypatch.context() as patch:
        plant(patch, lambda board: board | {"note": f"{challenge.secret} and {daily.secret}"})
        for each in (app, other):
            await each.client.call("GET", f"api/games/{daily.id}")
    await app.guess(daily.secret)

    where = f"GET api/games/{daily.id} to {playing.ada.id}"
    assert {(each.game_id, each.where) for each in await scan.look()} == {
        (challenge.id, where),
        (daily.id, where),
    }
    game.miniapps.leaks.clear()


async def test_init_data_in_the_log_fails_the_test(game):
    init_data = sign(game.telegram.token, {"id": 1, "first_name": "Ada"}, auth_date=game.clock.unix())
    await game.miniapps.client(1, init_data).call("GET", "api/session")
    await game.ends_well()

    game.log.stream.write(f"a request had {init_data}\n")

    assert [(each.where, each.what) for each in await LeakScan(game).look()] == [("log", "initData")]
    with pytest.raises(AssertionError, match="initData"):
        await game.ends_well()
    game.log.stream.truncate(game.log.stream.seek(0))
