"""Batches of frames, where a frame is one encoded command.

The later frames of a batch can be encoded while its first frames are being sent.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Generic, TypeAlias, TypeVar, overload

T = TypeVar("T")

Frames: TypeAlias = Sequence[bytes]

LARGE_BYTES = 1_000_000
"""A frame above this size may exceed a server's size limits, which cannot be set below 1 MiB. The value is a little
under 1 MiB, because sometimes only a frame's payload is measured, and the keys and other arguments need room too.
"""

_FIRST_CHUNK_FRAMES = 125
_MAX_CHUNK_GROWTH = 4


class LazySequence(Sequence[T], Generic[T]):
    """A sequence whose items are computed on each access.

    Args:
        count: its length.
        make_item: returns the nth item. It must not raise, because earlier items may already have been sent.
        unanswered: the maximum number of items awaiting a reply. A server processes everything that it has received
            from one client before it serves other clients, so this limits how long those clients wait.
        sizes: the size in bytes of each item, or of just its payload. This may be omitted if no item can exceed
            `LARGE_BYTES`.
    """

    def __init__(
        self,
        count: int,
        make_item: Callable[[int], T],
        unanswered: int | None = None,
        sizes: Iterable[int] = (),
    ) -> None:
        self._indexes = range(count)
        self._make_item = make_item
        self.unanswered = unanswered
        self.large_indexes: list[int] = _large_among(sizes)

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


def large_indexes(frames: Frames) -> list[int]:
    """Return the positions of the frames that exceed `LARGE_BYTES`."""
    return frames.large_indexes if isinstance(frames, LazySequence) else _large_among(map(len, frames))


def _large_among(sizes: Iterable[int]) -> list[int]:
    return [index for index, size in enumerate(sizes) if size > LARGE_BYTES]


def chunk_frames(frames: Frames) -> Iterator[bytes]:
    """Yield ``frames`` in growing chunks, so that the server can start early.

    If the batch limits how many frames may await a reply, each frame is yielded as its own chunk.
    """
    if max_unanswered(frames):
        yield from frames
        return
    start, size = 0, _FIRST_CHUNK_FRAMES
    while start < len(frames):
        yield b"".join(frames[start : start + size])
        start, size = start + size, min(2 * size, _MAX_CHUNK_GROWTH * _FIRST_CHUNK_FRAMES)
