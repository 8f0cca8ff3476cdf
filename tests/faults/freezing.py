"""Run `codemojex`, and stop the process at one of its round trips to PostgreSQL.

    python -m tests.faults.freezing PLACE NUMBER up

| PLACE  | Stops the process                                                                      |
| before | before that round trip of the first batch of updates                                   |
| inside | in that pipeline of the batch, when the server has its statements but not its end      |
| later  | before that round trip after the batch, while guesses are scored and messages are sent |
"""

from __future__ import annotations

import itertools
import os
import signal
import sys
from contextvars import ContextVar

from codemojex.bot.intake import Intake
from codemojex.cli.main import main
from codemojex.store import postgres_connection


def install(place: str, number: int) -> None:
    """Wrap the functions that send requests."""
    numbers, in_batch, handled = itertools.count(1), ContextVar("in_batch", default=False), []
    connection_type = postgres_connection.DeadlineConnection
    commit, send, send_pipeline = (
        Intake._commit,
        postgres_connection._with_deadline,
        connection_type._send_pipeline,
    )

    def reach(this_place: str) -> None:
        if this_place == place and next(numbers) == number:
            os.kill(os.getpid(), signal.SIGSTOP)

    async def commit_batch(*args, **kwargs):
        token = in_batch.set(True)
        try:
            handled.append(await commit(*args, **kwargs))
        finally:
            in_batch.reset(token)

    async def send_request(connection, request):
        reach("later" if handled else "before" if in_batch.get() else "")
        return await send(connection, request)

    async def send_statements(connection, statements):
        async def flush() -> None:
            connection.pgconn.flush()
            reach("inside" if in_batch.get() else "")

        await send_pipeline(connection, [*statements, flush])

    Intake._commit, connection_type._send_pipeline = commit_batch, send_statements
    postgres_connection._with_deadline = send_request


if __name__ == "__main__":
    install(sys.argv.pop(1), int(sys.argv.pop(1)))
    main()
