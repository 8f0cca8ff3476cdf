"""A field that the game does not use never matters: it may be missing from any update or reply, or be unknown."""

from __future__ import annotations

import json
import random
from collections.abc import AsyncIterator, Iterator
from typing import Any

import pytest
from telegram import Bot

from codemojex.bot import router
from codemojex.bot.polling import ALLOWED_UPDATES
from codemojex.bot.raw_updates import kind_of
from codemojex.local.telegram import LocalTelegram
from codemojex.net.bot_api import NotTelegram
from codemojex.net.bot_api_fields import RESULT_READERS
from codemojex.store import schema
from tests.bot.api_objects import REPLIES, USED_IN_UPDATES, every_update
from tests.support.clients import plain_http_bot
from tests.support.intake import IntakeHarness
from tests.support.statements import dump_tables, restore_tables, rows


def vary(value: Any, used: frozenset[str], rng: random.Random, share: float, path: str = "") -> Any:
    """Remove about ``share`` of the fields whose paths are not in ``used``, and add unknown fields anywhere."""
    if isinstance(value, list):
        return [vary(item, used, rng, share, path) for item in value]
    if not isinstance(value, dict):
        return value
    fields = [
        (name, vary(item, used, rng, share, f"{path}{name}."))
        for name, item in value.items()
        if any(f"{each}.".startswith(f"{path}{name}.") for each in used) or rng.random() >= share
    ]
    if rng.random() < 0.5:
        # The library's constructors have arguments with the last two names.
        name = rng.choice(["added_later", "api_kwargs", "self"])
        fields.append((name, rng.choice([7, "text", None, [{}], {"type": "new"}])))
    rng.shuffle(fields)
    return dict(fields)


@pytest.fixture
def database_url(sqlite_url: str) -> str:
    return sqlite_url


async def outcome_of(harness: IntakeHarness, updates: list[Any]) -> dict[str, Any]:
    harness.answers.clear()
    harness.restart()
    await harness.take(*updates)

    async def values(table: Any, columns: str) -> list[Any]:
        return sorted(
            repr([getattr(row, name) for name in columns.split()]) for row in await rows(harness.store, table)
        )

    return {
        "updates": await harness.outcomes(updates),
        "guesses": await harness.guesses(),
        "answers": list(harness.answers),
        "notices": await values(schema.notices, "chat_id thread_id reply_to kind data"),
        "chats": await values(schema.chats, "id title sees_all moved_to unreachable_at"),
        "sightings": await values(schema.sightings, "mark chat_id presence"),
    }


async def test_unused_and_unknown_fields_never_change_what_an_update_does(store, monkeypatch):
    harness = IntakeHarness(store, app_url="https://app.example/")
    updates, empty_tables = every_update(harness), await dump_tables(store)
    # The library gets these updates whole, so the test also fails if a handler reads a field that is not listed.
    with monkeypatch.context() as patch:
        patch.setattr(router, "trim_update", lambda raw: raw)
        expected = await outcome_of(harness, updates)
    assert {kind_of(raw) for raw in updates} == set(ALLOWED_UPDATES)
    assert set(expected["updates"]) == {"handled", "refused", "ignored"}

    for seed, share in enumerate([1.0, 0.5, 0.1]):
        await restore_tables(store, empty_tables)
        varied_updates = vary(updates, USED_IN_UPDATES, random.Random(seed), share)
        assert await outcome_of(harness, varied_updates) == expected, f"seed {seed}"


@pytest.fixture
async def telegram() -> AsyncIterator[tuple[LocalTelegram, Bot]]:
    async with LocalTelegram() as local, plain_http_bot(local.token, f"{local.url}/bot") as bot:
        yield local, bot


def answer_with(local: LocalTelegram, method: str, result: Any) -> None:
    local.intercept(json.dumps({"ok": True, "result": result}), method)


async def test_unused_and_unknown_fields_never_change_what_the_game_reads_from_a_reply(telegram):
    local, bot = telegram
    assert {reply.method for reply in REPLIES} == RESULT_READERS.keys()

    for reply in REPLIES:
        for seed, share in enumerate([1.0, 0.5, 0.5, 0.1]):
            result = vary(reply.result, frozenset(reply.used.split()), random.Random(seed), share)
            answer_with(local, reply.method, result)
            assert reply.read(await reply.call(bot)) == reply.expected, result


def damaged(value: Any) -> Iterator[Any]:
    """Yield copies of ``value`` in which one part, or the whole, is replaced by something else."""
    yield from (None, 2**70, "text", [7], {"a": {}})
    if isinstance(value, dict):
        yield from (value | {name: other} for name, item in value.items() for other in damaged(item))
    elif isinstance(value, list):
        yield from ([other] for other in damaged(value[-1]))


@pytest.mark.slow
async def test_a_damaged_reply_raises_only_the_error_that_every_caller_handles(telegram):
    local, bot = telegram
    rng, failed_methods = random.Random(1), set()

    for reply in REPLIES:
        results = list(damaged(reply.result))
        for result in [None, *rng.sample(results, min(len(results), 15))]:
            answer_with(local, reply.method, result)
            try:
                await reply.call(bot)
            except NotTelegram:
                failed_methods.add(reply.method)

    # A message that Telegram has accepted must not be sent again, whatever the result holds.
    assert RESULT_READERS.keys() - failed_methods == {
        "sendMessage",
        "editMessageText",
        "editMessageReplyMarkup",
    }
