"""Finds the jobs of a batch that could overtake each other while it is sent or resent.

`send_batch` groups jobs by their options, and sends a script call before the previous one is answered. A full server
can refuse one script call and accept the next. For both reasons, a job can reach the server before an earlier one.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Sequence

from .batches import CHUNK, CHUNK_BYTES
from .flows import Child
from .outgoing import Batch
from .priorities import APP_RANKS
from .send_options import SendOptions
from .validation import encode_payload


def ordered_parts(batch: Batch) -> Iterator[slice]:
    """Split a batch into consecutive parts, in each of which the jobs of a lane or a key keep their order.

    The caller must send a part only after the previous one has landed. A batch without lanes or keys is one part.

    A job with a key, and a flow, each take a script call of their own. They still share a part with others of their
    kind, because a round trip for each would be a hundred times slower. A refusal can therefore reorder them.
    """
    start, part = 0, _Part()
    if any(options.lane is not None or options.key is not None for options in batch.options):
        for index, job in enumerate(zip(*batch, strict=True)):
            if not part.admit(*job):
                yield slice(start, index)
                start, part = index, _Part()
                part.admit(*job)
    yield slice(start, len(batch.ids))


def superseded_ids(batch: Batch) -> set[str]:
    """Return the ids of the debounced jobs whose payloads a later debounced job of the batch replaces.

    Such a job must not be resent. If the later job has landed meanwhile, the older payload would replace the newer.
    """
    key_by_id = {
        id: (queue, options.key)
        for queue, id, options in zip(batch.queues, batch.ids, batch.options, strict=True)
        if options.debounce_ms is not None
    }
    last_id_by_key = {key: id for id, key in key_by_id.items()}
    return key_by_id.keys() - last_id_by_key.values()


class _Part:
    """The lanes and keys that one part of a batch has used so far."""

    def __init__(self) -> None:
        self._options_by_key: dict[tuple[str, str], SendOptions] = {}
        self._request_by_lane: dict[tuple[str, str], Hashable] = {}
        self._count_and_bytes_by_queue: dict[str, tuple[int, int]] = {}

    def admit(
        self, queue: str, id: str, payload: str, options: SendOptions, children: Sequence[Child]
    ) -> bool:
        """Note a job of the batch. Return false if it could overtake an earlier job of this part."""
        key, lane = options.key, options.lane
        if key is not None and self._options_by_key.setdefault((queue, key), options) != options:
            return False
        # A job that is due later enters its lane only then, and the lane of a priority is never an ordered lane.
        if lane is None or options.is_delayed or options.debounce_ms or lane.startswith(APP_RANKS):
            return True
        # This value is equal for two jobs of a lane if one request carries both.
        request: Hashable
        if children or key is not None:
            request = bool(children), options.ttl_ms, options.debounce_ms
        else:
            count, size = self._count_and_bytes_by_queue.get(queue, (0, 0))
            count, size = count + 1, size + len(payload if payload.isascii() else encode_payload(payload))
            self._count_and_bytes_by_queue[queue] = count, size
            request = "first script call" if count <= CHUNK and size <= CHUNK_BYTES else id
        return self._request_by_lane.setdefault((queue, lane), request) == request
