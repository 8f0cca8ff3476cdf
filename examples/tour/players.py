"""Players of the local Telegram, and their guesses."""

from collections.abc import Sequence

from sqlalchemy import Connection, text

import emq
from codemojex.local.telegram import LocalTelegram, Person
from codemojex.play.admission.guesses import Guesses, GuessJob, Receipt, Source, Submission
from codemojex.process.wiring import App

_SELECT_GAME = text("SELECT id, secret FROM games WHERE opened_by = :player")


async def start_games(telegram: LocalTelegram, names: Sequence[str]) -> list[Person]:
    """Return people who have each sent /new and received their board."""
    people = [telegram.person(name) for name in names]
    for person in people:
        await person.send("/new")
    for person in people:
        await person.heard(lambda event: bool(event.message and event.message.keyboard), timeout_s=120)
    return people


def game_and_code(tx: Connection, person: Person) -> tuple[int, str]:
    """Return the id and the secret code of a person's game."""
    game_id, code = tx.execute(_SELECT_GAME, {"player": person.id}).one()
    return game_id, code


async def guess_together(app: App, people: Sequence[Person], number: int) -> list[GuessJob]:
    """Admit a guess from each person in one transaction, as the bot does for a batch of updates. Return their jobs.

    Each guess is the person's code rotated by ``number`` places, so it never ends the game.
    """

    def submit(tx: Connection) -> list[GuessJob]:
        now = app.clock()
        submissions = [
            # A negative message id stands for a guess that was made with buttons.
            Submission(game_id, person.id, code[number:] + code[:number], Source(person.id, -number, now))
            for person in people
            for game_id, code in [game_and_code(tx, person)]
        ]
        receipts = Guesses(tx, now, emq.mint, app.limits).submit_many(submissions)
        return [receipt.item for receipt in receipts if isinstance(receipt, Receipt)]

    return await app.store.transact(submit)
