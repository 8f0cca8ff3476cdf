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


def wrong_guess(tx: Connection, person: Person, number: int) -> tuple[int, str]:
    """Return the id of a person's game, and its code rotated by ``number`` places."""
    game_id, secret = tx.execute(_SELECT_GAME, {"player": person.id}).one()
    return game_id, secret[number:] + secret[:number]


async def guess_together(app: App, people: Sequence[Person], number: int) -> list[GuessJob]:
    """Admit a guess from each person in one transaction, as the bot does for a batch of updates. Return their jobs."""

    def submit(tx: Connection) -> list[GuessJob]:
        now = app.clock()
        submissions = [
            # A negative message id stands for a guess that was made with buttons.
            Submission(game_id, person.id, symbols, Source(person.id, message_id=-number, at=now))
            for person in people
            for game_id, symbols in [wrong_guess(tx, person, number)]
        ]
        receipts = Guesses(tx, now, emq.mint, app.limits).submit_many(submissions)
        return [receipt.item for receipt in receipts if isinstance(receipt, Receipt)]

    return await app.store.transact(submit)
