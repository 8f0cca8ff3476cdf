"""A busy group under production rate limits, on a clock that moves only when the test says so."""

from __future__ import annotations

import asyncio
import itertools
import random
from datetime import datetime, timedelta

import pytest
from sqlalchemy import update

from codemojex.local.telegram import EventKind, Message
from codemojex.outbound.housekeeper import OLD_BOARD_DELETE_DELAY_S
from codemojex.outbound.limits.rate_limits import Budgets
from codemojex.store.schema import notices
from codemojex.testing.game import Game
from codemojex.testing.groups import Group
from codemojex.testing.setup import SECRET
from tests.outbound.harness import ManualClock
from tests.support.waiting import until

CODES = ["".join(order) for order in itertools.permutations("🍋🍉🥝🍑🍈🍐")]


class GroupDriver(ManualClock):
    """The notifier's clock, and the steps of a test that drives one group with it."""

    game: Game
    group: Group

    def follow(self, now):
        self.now = now
        return self

    async def start(self, game: Game, *, admin: bool = False, supergroup: bool = True) -> Group:
        self.game, self.group = game, await game.group("Fruit", *"ABCDEF", supergroup=supergroup)
        if admin:
            self.group.group.promote_bot()
        await self.say("A", "/new")
        return self.group

    async def say(self, name: str, text: str, reply_to: Message | None = None) -> Message:
        """Send a message, and wait until the bot has done all it can do at this time."""
        message = await self.group[name].person.say(self.group.group, text, reply_to=reply_to)
        await until(lambda: not self.game.telegram.pending())
        await until(self._scored)
        await self.tick(0)
        return message

    async def chatter(self, lines: int) -> None:
        for _ in range(lines):
            await self.group["F"].person.say(self.group.group, "lol")

    async def tick(self, seconds: float) -> None:
        self.game.clock.forward(timedelta(seconds=seconds))
        self.advance(seconds)
        self.game.app.notifier.wake([self.group.id])
        for _ in range(10):  # let the notifier start what is due
            await asyncio.sleep(0)
        await until(lambda: not self.game.app.notifier.in_flight())

    async def finish(self) -> None:
        """Let the rate limits release everything that is pending."""
        for _ in range(8):
            await self.tick(5)
        await self.game.rest()

    def boards(self) -> list[Message]:
        return [message for message in self.group.messages if message.keyboard][1:]

    def calls(self, *methods: str) -> int:
        return sum(request.method in methods for request in self.game.telegram.requests)

    async def _scored(self) -> bool:
        guesses = [each for played in await self.game.played() for each in await self.game.guesses_of(played)]
        return all(each.points is not None for each in guesses)


@pytest.fixture
def driver(monkeypatch) -> GroupDriver:
    """Request it before ``game``. Shared rate limits are off, because they use the queue server's clock."""
    driver = GroupDriver()
    monkeypatch.setattr("codemojex.process.bot.Clock", driver.follow)
    monkeypatch.setattr("codemojex.testing.setup.Budgets", lambda: Budgets(shared=False))
    return driver


def max_per_minute(times: list[datetime]) -> int:
    return max(sum(timedelta(0) <= other - at < timedelta(minutes=1) for other in times) for at in times)


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("admin", "supergroup"),
    [
        pytest.param(True, True, marks=pytest.mark.game(strict=True), id="privacy-off"),
        pytest.param(False, True, marks=pytest.mark.game(strict=True, privacy=True), id="privacy-on"),
        pytest.param(False, False, marks=pytest.mark.game(strict=True, privacy=True), id="privacy-on-basic"),
    ],
)
async def test_five_minutes_of_heavy_play_lose_no_guess_and_stay_within_the_rate_limits(
    driver, game, admin, supergroup
):
    group, rng = await driver.start(game, admin=admin, supergroup=supergroup), random.Random(1)
    guesses, board = {}, driver.boards()[-1]

    # One message per second, every fifth a guess. Half of the guesses reply to a ten-second-old board.
    for n, code in enumerate(CODES[:60]):
        await driver.chatter(rng.randint(2, 6))
        if n % 2:
            guesses[code] = await driver.say("ABCDE"[n % 5], code, reply_to=board)
            board = driver.boards()[-1]
        else:
            guesses[code] = await driver.say("ABCDE"[n % 5], code if admin else f"/guess {code}")
        await driver.tick(5)
    await driver.finish()

    assert [each.symbols for each in await group.guessed()] == list(guesses)
    position = {message.message_id: n for n, message in enumerate(group.group.messages)}
    writes = [each for each in group.events if each.kind in (EventKind.MESSAGE, EventKind.EDITED)]
    for code, guess in guesses.items():
        result = next(each.message for each in writes if code in each.text)
        assert abs(position[result.message_id] - position[guess.message_id]) <= 15
    new = [each for each in writes if each.kind is EventKind.MESSAGE]
    assert max_per_minute([each.at for each in new if each.message.keyboard][1:]) <= 2
    assert max_per_minute([each.at for each in writes]) <= 20
    assert game.telegram.chat_violations == 0
    assert len(new) <= len(guesses) + 3  # the greeting, the first board and its pin
    assert driver.calls("pinChatMessage") == admin
    assert len(driver.boards()) == 1


@pytest.mark.game(strict=True, privacy=True)
async def test_old_board_accepts_replies_until_it_is_deleted(driver, game):
    group = await driver.start(game)
    old = driver.boards()[0]
    await driver.chatter(40)
    await driver.tick(30)
    await driver.say("A", f"/guess {CODES[0]}")

    await driver.tick(OLD_BOARD_DELETE_DELAY_S - 5)
    await driver.say("B", CODES[1], reply_to=old)
    shrunk = next(message for message in group.messages if message.message_id == old.message_id)
    await driver.finish()

    assert len(await group.guessed()) == 2
    assert not shrunk.keyboard
    assert old.message_id not in [message.message_id for message in group.messages]


@pytest.mark.game(strict=True)
async def test_result_is_sent_as_a_reply_if_the_board_is_out_of_view_and_is_added_to_it_later(driver, game):
    group = await driver.start(game, admin=True)
    await driver.chatter(5)
    await driver.tick(10)
    before = driver.calls("sendMessage", "editMessageText")

    guess = await driver.say("A", CODES[0])

    assert driver.calls("sendMessage", "editMessageText") == before + 1
    assert group.messages[-1].raw["reply_to_message"]["message_id"] == guess.message_id
    assert CODES[0] in group.messages[-1].text
    await driver.finish()
    assert CODES[0] in await group.board()


@pytest.mark.game(strict=True)
async def test_repeated_requests_repost_the_board_at_most_twice_a_minute(driver, game):
    await driver.start(game)
    before = driver.calls("sendMessage")

    for _ in range(5):
        await driver.tick(5)
        await driver.say("A", "/board")
    early = driver.calls("sendMessage") - before
    await driver.finish()

    assert (early, driver.calls("sendMessage") - before) == (1, 2)


@pytest.mark.game(strict=True)
async def test_board_posted_while_the_clock_was_ahead_can_still_be_reposted(driver, game):
    await driver.start(game)
    await driver.tick(5)
    await driver.say("A", "/board")
    postdate = (
        update(notices).where(notices.c.sent_at.is_not(None)).values(sent_at=game.clock() + timedelta(days=1))
    )
    await game.app.store.transact(lambda tx: tx.execute(postdate))
    before = driver.calls("sendMessage")

    await driver.tick(5)
    await driver.say("A", "/board")

    assert driver.calls("sendMessage") == before + 1


@pytest.mark.game(strict=True)
@pytest.mark.parametrize("ended", [False, True])
async def test_a_flood_wait_on_the_pin_delays_only_the_pin(driver, game, ended):
    game.telegram.fail_next("pinChatMessage", status=429, retry_after=300)
    group = await driver.start(game, admin=True)

    await driver.tick(5)
    await driver.say("A", SECRET if ended else CODES[0])
    answered = group.saw(SECRET if ended else CODES[0])
    await driver.tick(300)
    await driver.finish()

    assert answered
    assert sum("call=pin" in line and "send.optional_call_failed" in line for line in game.log.lines) == 1
    assert len(group.group.pinned) == (0 if ended else 1)


@pytest.mark.game(strict=True)
async def test_the_pin_survives_a_board_move_and_is_removed_when_the_game_ends(driver, game):
    group = await driver.start(game, admin=True)
    first = driver.boards()[0].message_id
    await driver.tick(5)
    await driver.say("A", "/board")
    await driver.tick(OLD_BOARD_DELETE_DELAY_S)
    await driver.finish()
    during = [message.message_id for message in group.group.pinned]

    await driver.say("A", SECRET)
    await driver.finish()
    await driver.tick(OLD_BOARD_DELETE_DELAY_S)

    assert (during, group.group.pinned) == ([first], [])
    assert first not in [message.message_id for message in group.messages]


@pytest.mark.parametrize("nested", [False, True])
async def test_a_game_started_in_a_channels_comments_stays_in_the_thread(game, nested):
    group = await game.group("Fruit", "Bo", admins=["Ada"], supergroup=True)
    ada, bo = group.ada.person, group.bo.person
    channel = game.telegram.channel("News", [ada])
    channel.link(group.group)
    post = await ada.say(channel, "Let's play")
    parent = channel.thread(post)
    if nested:
        parent = await ada.say(group.group, "Go on", reply_to=parent)
    before = len(group.group.messages)

    async with game.hurry():
        await bo.say(group.group, "/new", reply_to=parent)
    board = group.group.messages[-1]
    for text in (*CODES[:4], "/help", "/board", group.secret):
        await bo.say(group.group, text, reply_to=board)
        await game.rest()

    assert group.played.winner_id == bo.id
    in_thread = {message.message_id for message in channel.comments(post)}
    assert [each.text for each in group.group.messages[before:] if each.message_id not in in_thread] == []


async def test_a_bot_promoted_in_a_group_it_has_not_seen_before_pins_the_board(game):
    ada = await game.person("Ada")
    group = game.telegram.group("Fruit", [ada.person], known=True)

    group.promote_bot()
    await ada.person.say(group, "/new")
    await game.rest()

    assert len(group.pinned) == 1


async def test_a_picture_is_sent_as_text_where_media_is_forbidden(game):
    group = await game.group("Fruit", "Ada")
    await group.ada.says("/new")
    await group.ada.guesses(group.secret)
    group.group.forbid_media()
    before = len(group.messages)

    await group.ada.says("/share picture")

    assert ["photo" in message.raw for message in group.messages[before:]] == [False]
