"""A player who deletes their data and returns stays anonymous until they play on, and gains no guess or hint."""

from __future__ import annotations

import itertools

import pytest
from sqlalchemy import update

from codemojex.play.privacy import forget
from codemojex.store import schema
from tests.flows.databases import codemojex_databases  # noqa: F401
from tests.flows.steps import create_room
from tests.support.statements import rows
from tests.support.wording import message_text

FORGET = "/privacy forget yes"


def wrong_guesses(played):
    codes = map("".join, itertools.permutations(played.keyboard, len(played.secret)))
    return (code for code in codes if code != played.secret)


async def set_guess_limit(game, limit):
    await game.app.store.transact(lambda tx: tx.execute(update(schema.games).values(guess_limit=limit)))


async def moves_of(game, player):
    """Return how many guesses and hints the open games hold under a player's own id."""
    tables = schema.guesses, schema.hints
    return tuple([len(await rows(game.app.store, table, player_id=player.id)) for table in tables])


class Seat:
    """Bo's place in an open game of the given kind, which Ada has started unless it is the daily."""

    @classmethod
    async def take(cls, game, kind):
        self = cls()
        self.game, self.kind, self.bo = game, kind, await game.person("Bo")
        self.player = self.bo
        if kind == "daily":
            await self.bo.says("/daily")
        elif kind == "room":
            self.code = await create_room(game, "Bo")
            self.ada = await game.person("Ada")
        else:
            group = await game.group("Fruit", "Ada", "Bo")
            self.ada, self.player = group.ada, group.bo
            await self.bo.says("/start help")
        if kind != "daily":
            await self.ada.says("/new")
        self.played = game.games[-1]
        self.wrong = wrong_guesses(self.played)
        return self

    async def delete_and_return(self):
        await self.bo.says(FORGET, "/start")
        if self.kind == "room":
            await self.bo.starts(f"r_{self.code}")
        elif self.kind == "daily":
            await self.bo.says("/daily")

    async def count(self, table):
        return len(await rows(self.game.app.store, table, game_id=self.played.id))


KINDS = pytest.mark.parametrize("kind", ["group", "room", "daily"])


@KINDS
@pytest.mark.parametrize("way", ["guesses", "composes"])
async def test_returning_gives_no_new_guess(game, kind, way):
    seat = await Seat.take(game, kind)
    await set_guess_limit(game, 3)
    await seat.player.guesses(next(seat.wrong), next(seat.wrong))

    await seat.delete_and_return()
    await getattr(seat.player, way)(next(seat.wrong))
    assert [each.number for each in await game.guesses_of(seat.played)] == [1, 2, 3]

    await seat.delete_and_return()
    await seat.player.guesses(seat.played.secret)
    assert await seat.count(schema.guesses) == 3


@KINDS
async def test_returning_gives_no_new_hint(game, kind):
    seat = await Seat.take(game, kind)
    for expected_count in (1, 2, 2):
        await seat.player.says("/hint")
        assert await seat.count(schema.hints) == expected_count
        await seat.delete_and_return()
        await seat.delete_and_return()  # the second account never plays


@pytest.mark.game(miniapp=True)
@pytest.mark.parametrize("move", ["guess", "hint"])
@pytest.mark.thorough
async def test_returning_gives_nothing_new_in_the_app(game, move):
    seat = await Seat.take(game, "room")
    await seat.bo.says(next(seat.wrong), "/hint")
    await seat.delete_and_return()
    app = await seat.bo.open_app()

    await (app.guess(next(seat.wrong)) if move == "guess" else app.hint())

    # The app asked for the first hint, so it gets the one that Bo already had.
    assert await moves_of(game, seat.bo) == (2 if move == "guess" else 1, 1)
    assert await seat.count(schema.hints) == 1


@pytest.mark.parametrize("kind", ["group", "room"])
async def test_a_new_account_does_not_return_to_a_shared_game(game, kind):
    seat = await Seat.take(game, kind)
    await seat.player.says(next(seat.wrong), "/hint")

    await seat.bo.says(FORGET, "/start", "/settings mode blind")
    if kind == "group":
        await seat.player.presses(seat.played.keyboard[0])
    message_count = len(seat.bo.chat.messages)
    await seat.ada.guesses(seat.played.secret)

    assert await moves_of(game, seat.bo) == (0, 0)
    assert len(seat.bo.chat.messages) == message_count


@pytest.mark.thorough
async def test_a_guess_returns_a_player_to_that_game_only(game):
    first, second = [await game.group(title, "Bo") for title in ("Fruit", "Nuts")]
    for group in (first, second):
        await group.bo.says("/new")
        await group.bo.guesses(next(wrong_guesses(game.games[-1])))

    await first.bo.alone.says(FORGET)
    await first.bo.guesses(list(itertools.islice(wrong_guesses(game.games[0]), 2))[1])

    assert [each.player_id for each in await first.guessed()] == [first.bo.id] * 2
    assert [each.player_id < 0 for each in await second.guessed()] == [True]


@pytest.mark.thorough
async def test_a_returning_player_may_vote_because_of_their_earlier_guess(game):
    seat = await Seat.take(game, "group")
    await seat.ada.guesses(next(seat.wrong))
    await seat.player.says(next(seat.wrong), "/giveup")
    await seat.delete_and_return()

    await seat.player.says("/giveup")

    assert "1 of 2" in seat.player.last


@pytest.mark.thorough
async def test_a_returning_players_guess_does_not_repeat_their_vote(game):
    seat = await Seat.take(game, "group")
    await seat.ada.guesses(next(seat.wrong))
    await seat.player.says(next(seat.wrong), "/giveup")
    await seat.delete_and_return()

    await seat.player.guesses(next(seat.wrong))
    await seat.ada.says("/giveup")

    assert game.games[0].open


@pytest.mark.thorough
async def test_restored_hints_empty_a_draft_that_was_composed_without_them(game):
    seat = await Seat.take(game, "room")
    await seat.bo.says("/hint")
    await seat.delete_and_return()
    await seat.bo.presses(seat.played.keyboard[-1])

    await seat.bo.says("/giveup")

    assert [row.symbols for row in await rows(game.app.store, schema.drafts, player_id=seat.bo.id)] == [""]


@pytest.mark.thorough
async def test_guesses_that_the_previous_release_admitted_afresh_do_not_block_the_player(game):
    seat = await Seat.take(game, "group")
    await seat.player.says(next(seat.wrong), "/hint")
    await seat.delete_and_return()
    [link] = await rows(game.app.store, schema.pseudonyms)
    # That release looks for a link only when it registers a player.
    await game.app.store.transact(lambda tx: tx.execute(schema.pseudonyms.delete()))
    await seat.player.guesses(next(seat.wrong), next(seat.wrong))
    await game.app.store.transact(lambda tx: tx.execute(schema.pseudonyms.insert(), link._asdict()))

    await seat.player.says("/hint")
    await seat.delete_and_return()
    await seat.player.guesses(next(seat.wrong))

    assert await moves_of(game, seat.bo) == (3, 1)


@pytest.mark.parametrize("batch_size", [1, forget.FORGET_BATCH_SIZE])
async def test_returning_gives_no_second_try_at_a_challenge(game, monkeypatch, batch_size):
    monkeypatch.setattr(forget, "FORGET_BATCH_SIZE", batch_size)
    ada, bo, cy, di = [await game.person(name) for name in ("Ada", "Bo", "Cy", "Di")]
    await ada.says("/new")
    await ada.says(ada.chat.secret, "/share")
    await cy.starts(link := ada.chat.shared_link)
    await cy.says(cy.chat.secret, "/share")
    await bo.starts(link)  # the deletion gives this game up
    game_count, link = len(game.games), cy.chat.shared_link

    for person in (bo, ada):
        await person.says(FORGET)
        await person.starts(link)
        assert message_text("refused-code-known") in person.last
    await di.says("/privacy forget yes")
    await di.starts(link)

    assert len(game.games) == game_count + 1
