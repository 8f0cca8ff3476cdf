"""The database work for one typed guess. Most bots are quiet, so a guess shares its transactions with no other."""

from __future__ import annotations

from typing import NamedTuple
from unittest.mock import patch

from codemojex.testing.game import Game
from tests.play.makers import WRONG


class Transaction(NamedTuple):
    module: str
    statements: int
    durable: bool


EXPECTED = [
    Transaction("codemojex.play.actions.runner", statements=9, durable=True),  # admit
    Transaction("codemojex.scoring.worker", statements=4, durable=False),  # score
    Transaction("codemojex.outbound.claims", statements=5, durable=True),  # claim and render
    Transaction("codemojex.outbound.claims", statements=3, durable=True),  # record the delivery
]


async def test_a_private_guess_takes_four_transactions_and_three_syncs(game: Game) -> None:
    ada = await game.person("Ada")
    await ada.says("/new hard pegs")
    await ada.guesses(WRONG[0])
    transactions, transact = [], game.app.store.transact

    async def counting_transact(work, *, durable=True, **options):
        def run(tx):
            with patch.object(tx, "execute", wraps=tx.execute) as execute:
                result = work(tx)
            transactions.append(
                Transaction(getattr(work, "func", work).__module__, execute.call_count, durable)
            )
            return result

        return await transact(run, durable=durable, **options)

    with patch.object(game.app.store, "transact", counting_transact):
        await ada.guesses(WRONG[1])

    # Timers run other transactions at the same time.
    assert [each for each in transactions if each.module in {step.module for step in EXPECTED}] == EXPECTED
