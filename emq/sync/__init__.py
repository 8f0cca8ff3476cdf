"""Blocking access to queues, for Django, Flask and scripts. It works with threads, forks and gevent.

Each method runs the `emq.Queue` method of the same name on an event loop in a background thread. Enqueueing one job
usually bypasses that thread; see `emq.sync.direct`.
"""

from .producer import Producer
from .queue import Admin, DeadLetters, Flows, Lanes, Queue, Repeats

__all__ = ["Admin", "DeadLetters", "Flows", "Lanes", "Producer", "Queue", "Repeats"]
