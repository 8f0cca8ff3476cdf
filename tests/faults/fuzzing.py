"""Generate malformed updates by replacing, removing, duplicating or enlarging the fields of valid ones."""

from __future__ import annotations

import copy
import json
import random
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from structlog.testing import capture_logs

import emq
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.upkeep.queries import sweep
from tests.support.intake import IntakeHarness

Raw = dict[str, Any]

_BATCH_SIZE = 50
_FIRST = 10_000_000
CASES = Path(__file__).parents[1] / "system" / "cases"


def _nested(levels: int) -> Any:
    """Return a value nested ``levels`` deep."""
    inner: Any = 7
    for level in range(levels):
        inner = [inner] if level % 2 else {"chat": inner}
    return inner


ODD_VALUES: tuple[Any, ...] = (
    None,
    True,
    0,
    -1,
    2**31,
    2**62 - 1,
    2**62,
    -(2**62) - 1,
    2**63 - 1,
    2**63,
    -(2**70),
    1.5,
    1e308,
    "",
    " ",
    "x" * 5_000,
    "\x00",
    "\ud800",
    "\u202e/new",
    "🍎" * 300,
    "/guess " + "\u200d" * 500,
    "/join %s%s%n",
    "/start r_'; DROP TABLE guesses; --",
    "g:1:submit:-",
    "g:99999999999999999999:0:0",
    [],
    [[]],
    {},
    {"id": {}},
    _nested(300),
    [{"type": "bot_command", "offset": -5, "length": 10**9}],
)
NAMES = (
    "sender_chat",
    "message_thread_id",
    "text",
    "from",
    "chat",
    "\x00",
    "po\x00ll",
    "\ud800",
    "x" * 90,
    "",
)
TEXTS = (
    "🍎🍌🍇🍓🍒🍍",
    "/new",
    "/new blind hard 15",
    "/guess 🍎🍌🍇🍓🍒🍍",
    "/join AAAAAA",
    "/leave",
    "/daily",
    "/top",
    "/settings language ru",
    "/privacy export",
    "/pin 3 🍌",
    "/hint",
    "/giveup",
    "/start daily",
    "hello",
)


def seeds() -> list[Raw]:
    """Return the seed corpus: updates that broke other bots, and ordinary messages and a button press."""
    found = [
        raw for path in sorted(CASES.glob("*.json")) for raw in json.loads(path.read_text("utf-8"))["updates"]
    ]
    for text in TEXTS:
        for chat in (
            {"id": 5_000_000_101, "type": "private"},
            {"id": -1_009_000_000_001, "type": "supergroup"},
        ):
            message = {
                "message_id": 1,
                "date": 1_796_000_000,
                "chat": chat | {"title": "Fruit"},
                "text": text,
            }
            message["from"] = {
                "id": 5_000_000_101,
                "is_bot": False,
                "first_name": "Ada",
                "language_code": "en",
            }
            if text.startswith("/"):
                length = len(text.split()[0])
                message["entities"] = [{"type": "bot_command", "offset": 0, "length": length}]
            found.append({"update_id": 1, "message": message})
    query = {"id": "1", "chat_instance": "-1", "data": "g:1:0:0", "from": found[-1]["message"]["from"]}
    found.append({"update_id": 1, "callback_query": query | {"message": found[-1]["message"]}})
    return found


def mutated(rng: random.Random, known: list[Raw]) -> Raw:
    """Return a seed update with up to four mutations or, occasionally, something that is not an update."""
    if rng.random() < 0.03:
        return {
            "update_id": rng.choice(ODD_VALUES),
            rng.choice(("message", "poll", *NAMES)): rng.choice(ODD_VALUES),
        }
    raw = copy.deepcopy(rng.choice(known))
    for _ in range(rng.choice((0, 1, 1, 2, 4))):
        locations = list(_locations(raw))
        container, key = rng.choice(locations)
        match rng.randrange(5):
            case 0 if key != "update_id":
                del container[key]
            case 1:
                other = rng.choice(list(_locations(rng.choice(known))))
                container[key] = copy.deepcopy(other[0][other[1]])
            case 2 if isinstance(container, dict):
                container[rng.choice(NAMES)] = container[key]
            case _:
                container[key] = copy.deepcopy(rng.choice(ODD_VALUES))
    return raw


def numbered(raw: Raw, number: int, rng: random.Random) -> Raw:
    """Give an update fresh ids, most of the time, so that it is not dropped as a duplicate."""
    if type(raw.get("update_id")) is int:
        raw["update_id"] = number
    message = raw.get("message")
    if isinstance(message, dict) and type(message.get("message_id")) is int and rng.random() < 0.95:
        message["message_id"] = number
    return raw


def _locations(raw: Any) -> Iterator[tuple[Any, Any]]:
    """Yield (container, key) for every nested value."""
    items = raw.items() if isinstance(raw, dict) else enumerate(raw)
    for key, value in list(items):
        yield raw, key
        if isinstance(value, dict | list):
            yield from _locations(value)


async def process_admitted(harness: IntakeHarness, conn: emq.Connector, queue: str) -> None:
    """Enqueue and score everything that was admitted, and check that each result has a notice.

    Raises:
        AssertionError: a step failed.
    """
    verdicts = await GuessLanes(conn, queue).enqueue_many(harness.queued)
    assert set(verdicts) == {emq.ENQUEUED}
    await harness.score()
    assert not await harness.store.read(sweep.any_missing_notice)


async def send_fuzzed(harness: IntakeHarness, neighbour: int, updates: int, rng: random.Random) -> list[Raw]:
    """Send fuzzed updates in batches that each contain a valid guess by ``neighbour``, and return those guesses."""
    known, number, guesses = seeds(), _FIRST, []
    while number < _FIRST + updates:
        batch = [numbered(mutated(rng, known), number + n, rng) for n in range(_BATCH_SIZE)]
        number += _BATCH_SIZE
        if len(guesses) % 10 == 9:
            batch.insert(0, harness.message(neighbour, "/new"))
        guesses.append(harness.message(neighbour, TEXTS[0]))
        batch.insert(rng.randrange(len(batch)), guesses[-1])
        with capture_logs():
            await harness.take(*batch)
    return guesses
