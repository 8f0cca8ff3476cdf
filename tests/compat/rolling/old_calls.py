"""Call the functions of version 0.2.0 on request. Each input line is JSON: a database URL, a name, a time, arguments.

This file runs with that release on the import path, so it uses that release's names.
"""

import asyncio
import itertools
import json
import sys
from contextlib import aclosing
from datetime import datetime

from codemojex.play.upkeep import sweep
from codemojex.play.upkeep.audit import audit

import emq
from codemojex.play.lifecycle import scores, settlement
from codemojex.play.people import players
from codemojex.play.privacy import forget
from codemojex.play.results import points
from codemojex.store.engine import open_store

_ids = itertools.count(9 * 10**10)


def mint(namespace):
    return f"{namespace}{next(_ids)}"


CALLS = {
    "score": lambda tx, now, *ids: scores.score(tx, ids, now, mint).scored,
    "settle": lambda tx, now, game_id: settlement.settle(tx, game_id, now, mint).game_id,
    "sweep": lambda tx, now: len(sweep.unsettled(tx, now, "UTC")) + points.catch_up(tx, "UTC", 9),
    "forget": lambda tx, now, id: len(
        forget.forget(tx, players.known_player(tx, id), "mark", now, mint).notices
    ),
    "audit": lambda tx, now: [violation.name for violation in audit(tx, now).violations],
}


async def call(url, name, now, *arguments):
    async with aclosing(open_store(url)) as store:
        return await store.transact(lambda tx: CALLS[name](tx, datetime.fromisoformat(now), *arguments))


if __name__ == "__main__":
    print(json.dumps(emq.__version__), flush=True)
    for line in sys.stdin:
        print(json.dumps(asyncio.run(call(*json.loads(line)))), flush=True)
