"""Enqueues in a loop while a signal handler raises: ``python interrupted.py URL QUEUE INTERRUPTIONS``.

It exits with an error if a caller misses its exception, or if a call reads the reply to another.
"""

import faulthandler
import gc
import itertools
import random
import signal
import sys
from datetime import timedelta

import emq

url, queue, interruptions = sys.argv[1:]
app = emq.App(url)
raised, handled = [], []


@app.task(queue=queue, name="send")
def send(to: str, copies: list[int]) -> None:
    pass


def interrupt(*_):
    handled.append(True)
    raise raised[-1]


CALLS = (
    lambda: send.enqueue("Ada", [1]),
    lambda: send.using(delay=timedelta(hours=1)).enqueue("Ada", [1]),  # its command has numbers
    lambda: send.using(key="key", ttl=60).enqueue("Ada", []),
    lambda: send.queue.enqueue_many([(id, "") for id in emq.mint_many("JOB", 2)]),  # through the loop
)
ERRORS = (KeyboardInterrupt, TimeoutError, ConnectionError, SystemExit, Exception)

# Python ignores an exception in any finalizer, so collect other libraries' garbage only between the interruptions.
gc.disable()
signal.signal(signal.SIGALRM, interrupt)
rng, known = random.Random(1), send.using(id=emq.mint("JOB"))
known.enqueue("Ada", [])
for _, call, kind in zip(range(int(interruptions)), itertools.cycle(CALLS), itertools.cycle(ERRORS)):
    faulthandler.dump_traceback_later(60, exit=True)
    assert known.enqueue("Ada", []).duplicate
    raised[:], handled[:] = [kind()], []
    gc.collect(0)
    try:
        signal.setitimer(signal.ITIMER_REAL, rng.uniform(1e-6, 5e-4))
        while not handled:  # on a busy machine, the signal can arrive long after the timer has expired
            call()
    except BaseException as error:
        if error is not raised[-1]:
            raise
    else:
        sys.exit(f"{raised[-1]!r} was swallowed")
