"""The RESP encoding, through hiredis: pack commands, read replies and map error replies to exceptions.

RESP2 and RESP3 replies are read alike. Where they differ (maps, doubles), the code that uses the reply accepts both.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, TypeAlias, cast

import hiredis

from ..errors import Locked, NotActive, ServerRefused, Stale, WrongKind, WrongState

Word: TypeAlias = str | int | bytes
Reply: TypeAlias = Any
Column: TypeAlias = Sequence[str] | Sequence[bytes]
Call: TypeAlias = (
    tuple[Sequence[str], Sequence[Word]] | tuple[Sequence[str], Sequence[Word], Sequence[Column]]
)
"""Keys and arguments, and the columns of items if there are any, as :func:`pack_items` takes them."""

# hiredis' stub speaks of a tuple of one.
_pack: Callable[[tuple[Word, ...]], bytes] = cast(Any, hiredis.pack_command)

# fakeredis' server puts ERR in front of an error that a script raised or returned.
_RAISED_IN_SCRIPTS = ("EMQ", "WRONGTYPE ")

# How servers word, without its class, that a script may not do what it does for its caller: Redis 7, then all others.
_DENIED_IN_SCRIPTS = ("The user executing the script", "ACL failure in script")

MORE = object()
"""What a reader answers when the next reply is not complete yet."""


@dataclass(frozen=True, slots=True)
class ServerError:
    """An error reply, as a value: one item's error must not cost its neighbours theirs.

    Attributes:
        code: its first word, such as ``WRONGTYPE``.
        message: the rest.
    """

    code: str
    message: str

    @classmethod
    def read(cls, text: str) -> ServerError:
        """Split an error line of the wire."""
        code, _, message = text.partition(" ")
        if code == "ERR" and message.startswith(_RAISED_IN_SCRIPTS) and not message.startswith("EMQ."):
            code, _, message = message.partition(" ")
        elif code == "ERR" and message.startswith(_DENIED_IN_SCRIPTS):
            code = "NOPERM"
        return cls(code, message)


def reader() -> Any:
    """A fresh hiredis reader: bytes stay bytes, error replies become :class:`ServerError`."""
    # hiredis only calls replyError; that it makes an exception is a habit, not a need.
    as_value: Any = ServerError.read
    return hiredis.Reader(protocolError=hiredis.ProtocolError, replyError=as_value, notEnoughData=MORE)


def pack(words: Sequence[Word]) -> bytes:
    """One command as the bytes that travel."""
    return _pack(tuple(words))


def pack_script(sha: str, keys: Sequence[str], args: Iterable[Word]) -> bytes:
    """One EVALSHA as the bytes that travel."""
    return _pack(("EVALSHA", sha, len(keys), *keys, *args))


def pack_items(
    verb: Sequence[str], keys: Sequence[str], first: Sequence[Any], columns: Sequence[Column] = ()
) -> bytes:
    """One call of many items: its arguments are the first of each column, then the second of each, and so on.

    Takes half the time of :func:`pack` for many, because nothing is asked of a word but its length.

    Args:
        verb: ``EVALSHA`` and a script, or a native command.
        first: the arguments before those of the items.
        columns: all as long as the first; a column is all ASCII or all bytes.
    """
    count, width = len(columns[0]) if columns else 0, 2 * len(columns)
    if count < 2:
        return _pack((*verb, len(keys), *keys, *first, *(column[0] for column in columns)))
    text = all(isinstance(column[0], str) for column in columns)
    size, end = ("$%d", "\r\n") if text else (b"$%d", b"\r\n")
    words: list[Any] = [end[:0]] * (count * width + 1)  # one more, for the line break at the end
    for at, column in enumerate(columns):
        packed = column if text else _in_bytes(column)
        words[2 * at : -1 : width] = _sizes(packed, size)
        words[1 + 2 * at : -1 : width] = packed
    items: str | bytes = cast(Any, end).join(words)
    head = packed_text(*verb, len(keys), *keys, *first)
    total = len(verb) + 1 + len(keys) + len(first) + count * len(columns)
    return f"*{total}\r\n{head}".encode() + (items.encode() if isinstance(items, str) else items)


def _in_bytes(words: Column) -> Sequence[bytes]:
    if isinstance(words[0], bytes):
        return cast("Sequence[bytes]", words)
    return [word.encode() for word in cast("Sequence[str]", words)]


def _sizes(words: Column, size: Any) -> list[Any]:
    """What goes before each word on the wire."""
    lengths = list(map(len, words))
    if lengths.count(lengths[0]) == len(lengths):
        return [size % lengths[0]] * len(lengths)
    sizes = {length: size % length for length in set(lengths)}
    return list(map(sizes.__getitem__, lengths))


def packed_text(*words: str | int) -> str:
    """Words without the command's head, to be put together with others; plain ASCII only."""
    return "".join(f"${len(str(word))}\r\n{word}\r\n" for word in words)


def refusal(error: ServerError) -> Exception:
    """The exception for an error reply; the one place where the classes of the scripts are mapped."""
    if error.code == "EMQSTALE":
        return Stale(error.message)
    if error.code == "EMQIDLE":
        return NotActive(error.message)
    if error.code == "EMQKIND":
        return WrongKind(error.code, error.message)
    if error.code in ("EMQSTATE", "EMQFLOW"):
        return WrongState(error.message)
    if error.code == "EMQLOCK":
        return Locked(error.message)
    return ServerRefused(error.code, error.message)


def checked(reply: Reply) -> Reply:
    """``reply``, unless it is an error reply.

    Raises:
        Stale, NotActive, WrongKind, WrongState, Locked, ServerRefused: it is one.
    """
    if isinstance(reply, ServerError):
        raise refusal(reply)
    return reply


def pairs(reply: Reply) -> dict[str, bytes]:
    """A hash reply of either protocol."""
    fields = reply.items() if isinstance(reply, Mapping) else zip(reply[::2], reply[1::2], strict=True)
    return {name.decode(errors="replace"): value for name, value in fields}
