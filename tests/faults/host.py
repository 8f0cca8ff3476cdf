"""Run one of the project's programs as in production, with the hooks of `seams` installed.

    FAULTS_ORDERS=/tmp/orders python -m tests.faults.host codemojex worker

It also reads these variables:

    FAULTS_HURRY     if set, shorten the waits that only slow a test down (see `hurry`)
    FAULTS_CLOCK_S   the offset of this process's wall clock, in seconds
"""

from __future__ import annotations

import functools
import os
import sys
import time
from datetime import UTC, datetime, timedelta
from pathlib import Path

from tests.faults import seams, stacks

HURRY = "FAULTS_HURRY"
CLOCK = "FAULTS_CLOCK_S"

# After this long, a message whose sender has not reported back may be sent again.
ABANDONED_S = 2.5


def main(words: list[str]) -> None:
    """Run ``codemojex …``, ``emq …`` or ``localtg …``, and exit with its status."""
    program, *arguments = words
    stacks.listen()
    if os.environ.get(seams.ORDERS):
        seams.install(seams.Orders(Path(os.environ[seams.ORDERS])))
    if os.environ.get(HURRY):
        hurry()
    if float(os.environ.get(CLOCK, "0")):
        step_clock(float(os.environ[CLOCK]))
    sys.argv = [program, *arguments]
    if program == "codemojex":
        from codemojex.cli.main import main as run

        run()
    elif program == "localtg":
        from codemojex.local.telegram.__main__ import main as serve

        sys.exit(serve())
    elif program == "emq":
        from emq.cli.main import main as shell

        sys.exit(shell())
    else:
        sys.exit(f"no program {program}")


def hurry() -> None:
    """Shorten the timeouts that have no setting, keeping their order (answer < abandoned < repeat)."""
    import emq
    from codemojex.bot import polling
    from codemojex.outbound import notifier
    from codemojex.process import bot
    from codemojex.store import postgres

    bot.NotifierOptions = functools.partial(  # type: ignore[misc,assignment]
        bot.NotifierOptions, send_timeout_s=1.5, claim_timeout_s=ABANDONED_S, poll_interval_s=1.0
    )
    emq.WorkerOptions = functools.partial(emq.WorkerOptions, beat_ms=200)  # type: ignore[misc,assignment]
    notifier.RESEND_DELAY_S = 0.5
    polling._STANDBY_RANGE_S = (0.5, 1.0)
    postgres.RESPONSE_TIMEOUT_S = 5.0
    polling._LEADER_AFTER_S = 2.0
    assert polling.UpdateSource.__init__.__kwdefaults__ is not None
    polling.UpdateSource.__init__.__kwdefaults__["poll_s"] = 2


def step_clock(seconds: float) -> None:
    """Shift this process's wall clock. The monotonic clock is unaffected."""
    from codemojex.store import clock

    real_time, real_ns = time.time, time.time_ns
    time.time = lambda: real_time() + seconds
    time.time_ns = lambda: real_ns() + int(seconds * 1e9)
    clock.machine_time = lambda: datetime.now(UTC) + timedelta(seconds=seconds)


if __name__ == "__main__":
    main(sys.argv[1:])
