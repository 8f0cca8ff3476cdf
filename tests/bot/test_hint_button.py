"""The Hint button: a double tap spends one hint."""

from __future__ import annotations

from datetime import timedelta

import pytest

from codemojex.store import schema
from tests.support.intake import ADA
from tests.support.statements import rows
from tests.support.wording import message_text

OLD_BUTTON = "-"  # the buttons of 0.12.0 and earlier releases carry no count


async def start(harness):
    await harness.private(ADA, "/new")
    return f"g:{(await harness.game(ADA)).id}:hint:"


async def hints_spent(harness):
    return len(await rows(harness.store, schema.hints))


@pytest.mark.parametrize("count", ["0", OLD_BUTTON])
async def test_two_taps_in_one_batch_spend_one_hint(harness, count):
    button = await start(harness) + count

    await harness.take(harness.callback(ADA, button), harness.callback(ADA, button))

    assert await hints_spent(harness) == 1
    assert harness.answers[-1].text == message_text("refused-hint-just-given")


@pytest.mark.parametrize(
    ("second", "gap_s", "spent"),
    [
        ("1", 1.4, 1),  # the card was redrawn between the taps
        ("1", 1.5, 2),
        (OLD_BUTTON, 1.4, 1),
        (OLD_BUTTON, 1.5, 2),
        ("0", 149, 1),  # the second tap waited at Telegram
        ("0", 150, 2),  # the card is outdated, as it is after a hint in the Mini App
        ("1", -3_600, 2),  # the clock was set back
    ],
)
async def test_a_second_tap_spends_a_hint_only_if_it_is_deliberate(harness, second, gap_s, spent):
    button = await start(harness)
    await harness.tap(ADA, f"{button}0")
    harness.now += timedelta(seconds=gap_s)

    await harness.tap(ADA, button + second)

    assert await hints_spent(harness) == spent


async def test_a_refused_tap_redraws_the_card_so_that_the_next_one_works(harness):
    button = await start(harness)
    await harness.tap(ADA, f"{button}0")
    await harness.store.transact(lambda tx: tx.execute(schema.notices.delete()))

    await harness.tap(ADA, f"{button}0")

    assert await harness.replies(ADA) == ["[card]"]


async def test_each_typed_command_spends_a_hint(harness):
    await harness.private(ADA, "/new", "/hint", "/hint")

    assert await hints_spent(harness) == 2
