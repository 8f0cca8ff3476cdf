"""The event publisher's buffer is bounded and drops its oldest events."""

from __future__ import annotations

from typing import Any

from emq.queue.events import MAX_BUFFERED_EVENTS, Event, EventPublisher


class RecordingEvents:
    """A fake `Events` that records what is published."""

    def __init__(self) -> None:
        self.published: list[Event] = []

    async def heard(self) -> bool:
        return True

    async def publish_many(self, events: list[Event]) -> None:
        self.published += events


async def test_full_buffer_drops_the_oldest_events() -> None:
    events: Any = RecordingEvents()
    publisher = EventPublisher(events, on=True)
    jobs = [str(number) for number in range(MAX_BUFFERED_EVENTS + 400)]
    for at in range(0, len(jobs), 200):
        publisher.publish_many("completed", jobs[at : at + 200])
    publisher.publish("failed", "last", error="no")

    await publisher.flush()

    published = [event.job for event in events.published]
    assert MAX_BUFFERED_EVENTS - 200 <= len(published) <= MAX_BUFFERED_EVENTS
    assert published == [*jobs, "last"][-len(published) :]
    assert events.published[-1] == Event("failed", "last", {"error": "no"})
    await publisher.flush()
    assert len(events.published) == len(published)
