"""The composer's buttons: each tap is answered, a guess counts once, and only a game's players can use them."""

from __future__ import annotations

import pytest

from codemojex.play.admission.guesses import Limits
from codemojex.play.outbox.buttons import ButtonAction, Tap, tap_data
from codemojex.store import schema
from tests.support.intake import ADA, BO, CY, FRUIT, NEAR, SECRET, IntakeHarness
from tests.support.statements import rows
from tests.support.wording import has_message, message_text


async def tap_symbols(harness, user_id, game_id, version="0", chat=None, keys=range(6)):
    """Tap the given symbol keys in order, and return the answer to the last tap."""
    toast = ""
    for key in keys:
        toast = await harness.tap(user_id, f"g:{game_id}:{key}:{version}", chat)
    return toast


async def test_guess_can_be_composed_and_submitted_with_buttons(harness):
    await harness.private(ADA, "/new")
    game = await harness.game(ADA)

    toast = [
        await tap_symbols(harness, ADA, game.id, keys=(0, 1)),
        await harness.tap(ADA, f"g:{game.id}:del:0"),
        await harness.tap(ADA, f"g:{game.id}:clear:0"),
        await tap_symbols(harness, ADA, game.id),
        await harness.tap(ADA, f"g:{game.id}:submit:0"),
    ]

    assert [each[:2] for each in toast[:2]] == ["🍎🍌", "🍎⬜"]
    assert toast[2].startswith("⬜")
    assert toast[3] == SECRET
    assert "submitted:" in toast[4]
    assert await harness.guesses() == [SECRET]
    [guess] = await rows(harness.store, schema.guesses)
    assert guess.message_id < 0


async def test_repeated_taps_leave_one_pending_card_refresh(harness):
    await harness.private(ADA, "/new")
    game = await harness.game(ADA)

    await tap_symbols(harness, ADA, game.id)

    # One pending notice renders the latest state.
    assert await harness.replies(ADA) == ["[card]"]


async def test_buttons_of_a_submitted_draft_version_are_refused(harness):
    await harness.private(ADA, "/new")
    game = await harness.game(ADA)
    await tap_symbols(harness, ADA, game.id)
    await harness.tap(ADA, f"g:{game.id}:submit:0")

    old = await harness.tap(ADA, f"g:{game.id}:3:0")
    new = await tap_symbols(harness, ADA, game.id, "1", keys=(3,))

    assert message_text("refused-stale-draft") in old
    assert new[0] == "🍓"


async def test_each_group_member_has_a_separate_draft(harness):
    await harness.group(ADA, "/new")
    game = await harness.game(FRUIT)

    await tap_symbols(harness, ADA, game.id, "-", FRUIT)
    shown = await tap_symbols(harness, BO, game.id, "-", FRUIT, (1, 0, 2, 3, 4, 5))
    await harness.tap(BO, f"g:{game.id}:submit:-", FRUIT)
    await harness.tap(ADA, f"g:{game.id}:submit:-", FRUIT)

    assert shown == NEAR
    assert await harness.guesses() == [NEAR, SECRET]


async def test_incomplete_draft_is_refused_with_a_toast(harness):
    await harness.private(ADA, "/new")
    game = await harness.game(ADA)
    await tap_symbols(harness, ADA, game.id, keys=(0, 1))

    toast = await harness.tap(ADA, f"g:{game.id}:submit:0")

    # The refusal is a plain-text toast, not a message.
    assert has_message(toast, "refused-not-six", places=6)
    assert "<" not in toast
    assert await harness.replies(ADA) == ["[card]"]


@pytest.mark.slow
@pytest.mark.parametrize(
    "data",
    ["", "x", "g:0:1:0", "g:99:1:0", "g:{game}:12:0", "g:{game}:99:-", "g:{game}:1:7", "g:9223372036854775808:1:0",
     "g:{game}:submit", "/settings language xx", "/settings mode blind more",
     "/", "/x", "p:yes", "\u202eg:{game}:1:0", "g:{game}:1:٠"],
)  # fmt: skip
async def test_invalid_callback_data_is_answered_and_changes_nothing(harness, data):
    await harness.private(ADA, "/new")
    game = await harness.game(ADA)

    await harness.tap(ADA, data.format(game=game.id))

    drafts = await rows(harness.store, schema.drafts)
    assert [draft.symbols for draft in drafts] in ([], [""])
    assert await harness.guesses() == []
    assert await rows(harness.store, schema.poison) == []


async def test_tap_on_another_players_game_is_refused(harness):
    # Ada has a solo game, and Bo has a game in his room of friends.
    await harness.private(ADA, "/new")
    alone = await harness.game(ADA)
    await harness.private(BO, "/invite", "/new")
    together = (await harness.games())[-1]

    toast = [await harness.tap(CY, f"g:{game.id}:1:0") for game in (alone, together)]
    toast += [await harness.tap(CY, f"g:{game.id}:1:-", FRUIT) for game in (alone, together)]

    assert [message_text("not-your-game") in each for each in toast] == [True] * 4
    assert await rows(harness.store, schema.drafts) == []


async def test_tap_on_an_inaccessible_message_is_accepted(harness):
    await harness.private(ADA, "/new")
    game = await harness.game(ADA)
    tap = harness.callback(ADA, f"g:{game.id}:1:0")
    tap["callback_query"]["message"] = {
        "message_id": 3,
        "date": 0,
        "chat": tap["callback_query"]["message"]["chat"],
    }

    await harness.take(tap)

    assert harness.answers[-1].text.startswith("🍌")


async def test_a_tap_without_any_message_is_answered(harness):
    tap = harness.callback(ADA, "g:1:1:0")
    del tap["callback_query"]["message"]

    await harness.take(tap)

    assert [answer.id for answer in harness.answers] == [tap["callback_query"]["id"]]


async def test_a_tap_delivered_twice_is_answered_twice_and_counts_once(harness):
    await harness.private(ADA, "/new")
    game = await harness.game(ADA)
    await tap_symbols(harness, ADA, game.id)
    tap = harness.callback(ADA, f"g:{game.id}:submit:0")

    await harness.take(tap)
    await harness.take(tap)

    assert len([answer for answer in harness.answers if answer.id == tap["callback_query"]["id"]]) == 2
    assert await harness.guesses() == [SECRET]


async def test_quarantined_tap_is_still_answered(harness):
    # The id does not fit in the database.
    tap = harness.callback(ADA, "g:1:1:0")
    tap["callback_query"]["from"]["id"] = 2**70

    await harness.take(tap)

    assert await harness.outcomes([tap]) == ["poison"]
    assert [answer.id for answer in harness.answers] == [tap["callback_query"]["id"]]


@pytest.mark.slow
async def test_guesses_submitted_with_buttons_are_rate_limited(store):
    harness = IntakeHarness(store, limits=Limits(per_second=1, burst=2))
    await harness.private(ADA, "/new")
    game = await harness.game(ADA)

    toast = []
    for version, keys in enumerate([(0, 1, 2, 3, 5, 4), (0, 1, 2, 4, 3, 5), range(6)]):
        await tap_symbols(harness, ADA, game.id, version, keys=keys)
        toast.append(await harness.tap(ADA, f"g:{game.id}:submit:{version}"))

    # The third guess is refused, and its draft is kept.
    assert [has_message(each, "refused-too-fast") for each in toast] == [False, False, True]
    drafts = await rows(store, schema.drafts)
    assert [(draft.version, draft.symbols) for draft in drafts] == [(2, SECRET)]


def test_longest_callback_data_fits_in_64_bytes():
    assert len(tap_data(Tap(2**63 - 1, ButtonAction.SUBMIT, 10_000)).encode()) <= 64
