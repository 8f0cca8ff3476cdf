"""Batches of encoded commands, called frames. A batch can be encoded while its first frames are being sent."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from typing import Generic, TypeAlias, TypeVar, overload

T = TypeVar("T")

Frames: TypeAlias = Sequence[bytes]

_FIRST_CHUNK_FRAMES = 125
_MAX_CHUNK_GROWTH = 4


class LazySequence(Sequence[T], Generic[T]):
    """A sequence whose items are computed on each access.

    Args:
        count: its length.
        make_item: returns the nth item. It must not raise, because earlier items may already have been sent.
        unanswered: the maximum number of items awaiting a reply. A server processes everything it has received
            before it serves other clients, so this bounds their latency.
    """

    def __init__(self, count: int, make_item: Callable[[int], T], unanswered: int | None = None) -> None:
        self._indexes = range(count)
        self._make_item = make_item
        self.unanswered = unanswered

    def __len__(self) -> int:
        return len(self._indexes)

    @overload
    def __getitem__(self, index: int) -> T: ...
    @overload
    def __getitem__(self, index: slice) -> list[T]: ...
    def __getitem__(self, index: int | slice) -> T | list[T]:
        if isinstance(index, slice):
            return [self._make_item(position) for position in self._indexes[index]]
        return self._make_item(self._indexes[index])


def max_unanswered(frames: Frames) -> int | None:
    """Return the maximum number of ``frames`` awaiting a reply, or ``None`` if there is no limit."""
    return frames.unanswered if isinstance(frames, LazySequence) else None


def chunk_frames(frames: Frames) -> Iterator[bytes]:
    """Yield ``frames`` in growing chunks, so that the server can start early.

    If unanswered frames are limited, each frame is its own chunk.
    """
    if max_unanswered(frames):
        yield from frames
        return
    start, size = 0, _FIRST_CHUNK_FRAMES
    while start < len(frames):
        yield b"".join(frames[start : start + size])
        start, size = start + size, min(2 * size, _MAX_CHUNK_GROWTH * _FIRST_CHUNK_FRAMES)
