"""The RESP encoding, through hiredis: pack commands, read replies and map error replies to exceptions.

RESP2 and RESP3 replies are read alike. Where they differ (maps, doubles), the code that uses the reply accepts both.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, TypeAlias, cast

import hiredis

from ..errors import Locked, NotActive, ServerRefused, Stale, WrongKind, WrongState
from .advice import script_advice, with_advice

Word: TypeAlias = str | int | bytes
Reply: TypeAlias = Any
Column: TypeAlias = Sequence[str] | Sequence[bytes]
Call: TypeAlias = (
    tuple[Sequence[str], Sequence[Word]] | tuple[Sequence[str], Sequence[Word], Sequence[Column]]
)
"""One call's keys, arguments and optional per-item argument columns, in the form that :func:`pack_items` takes."""

# hiredis's type stub wrongly declares a one-element tuple.
pack_text: Callable[[tuple[Word, ...]], bytes] = cast(Any, hiredis.pack_command)
"""Encode one command whose words are all text or bytes. `_as_text` says why it must not be given a number."""

_TEXT = frozenset({str, bytes})

# The fakeredis server puts ERR in front of a script's own error code. `ServerError.read` removes that ERR if one of
# these prefixes follows it.
_SCRIPT_ERROR_PREFIXES = ("EMQ", "WRONGTYPE ")

# ACL errors inside a script lack the NOPERM code. Redis 7 uses the first prefix, and other servers use the second.
_SCRIPT_ACL_ERROR_PREFIXES = ("The user executing the script", "ACL failure in script")

INCOMPLETE = object()
"""Returned by a reader when the next reply is incomplete."""


@dataclass(frozen=True, slots=True)
class ServerError:
    """An error reply. It is returned rather than raised, so that it does not hide the other replies of a batch.

    Attributes:
        code: its first word, such as ``WRONGTYPE``.
        message: the rest.
    """

    code: str
    message: str

    @classmethod
    def read(cls, text: str) -> ServerError:
        """Parse an error reply. If it shows that the server lacks something that emq needs, add advice on the fix."""
        code, _, message = text.partition(" ")
        if code == "ERR" and message.startswith(_SCRIPT_ERROR_PREFIXES) and not message.startswith("EMQ."):
            code, _, message = message.partition(" ")
        elif code == "ERR" and message.startswith(_SCRIPT_ACL_ERROR_PREFIXES):
            code = "NOPERM"
        elif code == "ERR":
            message = with_advice(message, script_advice(message))
        return cls(code, message)


def reader() -> Any:
    """Return a hiredis reader that leaves strings as bytes and returns errors as :class:`ServerError`."""
    # The type stub expects an exception class, but hiredis only calls `replyError`, and accepts any result.
    read_error: Any = ServerError.read
    return hiredis.Reader(
        protocolError=hiredis.ProtocolError, replyError=read_error, notEnoughData=INCOMPLETE
    )


def pack(words: Sequence[Word]) -> bytes:
    """Encode one command."""
    return pack_text(tuple(_as_text(words)))


def pack_script(sha: str, keys: Sequence[str], args: Iterable[Word]) -> bytes:
    """Encode one EVALSHA command."""
    return pack_text(("EVALSHA", sha, f"{len(keys)}", *keys, *_as_text(args)))


def _as_text(words: Iterable[Word]) -> list[Word]:
    """Convert the numbers among ``words`` to text.

    hiredis can do that itself, but it crashes if a signal handler raises an exception during the conversion.
    """
    return [
        repr(word) if type(word) not in _TEXT and isinstance(word, int | float) else word for word in words
    ]


def pack_items(
    command: Sequence[str], keys: Sequence[str], leading_args: Sequence[Any], columns: Sequence[Column] = ()
) -> bytes:
    """Encode one call that carries many items, such as a batch of jobs.

    Each column holds one value for each item. The items' arguments are sent item by item: the first value of every
    column, then the second value of every column, and so on.

    For large batches this takes half the time of :func:`pack`, because it only needs each word's length.

    Args:
        command: ``EVALSHA`` and a script, or a native command.
        leading_args: the arguments before those of the items.
        columns: of equal length. Each column is either all ASCII strings or all bytes.
    """
    count, width = len(columns[0]) if columns else 0, 2 * len(columns)
    if count < 2:
        return pack((*command, len(keys), *keys, *leading_args, *(column[0] for column in columns)))
    is_text = all(isinstance(column[0], str) for column in columns)
    length_format, line_break = ("$%d", "\r\n") if is_text else (b"$%d", b"\r\n")
    # The extra element at the end makes the join add a final line break.
    words: list[Any] = [line_break[:0]] * (count * width + 1)
    for index, column in enumerate(columns):
        values = column if is_text else _encode_column(column)
        words[2 * index : -1 : width] = _length_prefixes(values, length_format)
        words[1 + 2 * index : -1 : width] = values
    items: str | bytes = cast(Any, line_break).join(words)
    head = pack_words(*command, len(keys), *keys, *leading_args)
    total = len(command) + 1 + len(keys) + len(leading_args) + count * len(columns)
    return f"*{total}\r\n{head}".encode() + (items.encode() if isinstance(items, str) else items)


def _encode_column(words: Column) -> Sequence[bytes]:
    if isinstance(words[0], bytes):
        return cast("Sequence[bytes]", words)
    return list(map(str.encode, cast("Sequence[str]", words)))


def _length_prefixes(words: Column, length_format: Any) -> list[Any]:
    """Return the length prefix of each word."""
    lengths = list(map(len, words))
    if lengths.count(lengths[0]) == len(lengths):
        return [length_format % lengths[0]] * len(lengths)
    prefixes = {length: length_format % length for length in set(lengths)}
    return list(map(prefixes.__getitem__, lengths))


def pack_words(*words: str | int) -> str:
    """Encode ASCII words without a command header, for concatenation with others."""
    return "".join(f"${len(str(word))}\r\n{word}\r\n" for word in words)


def refusal(error: ServerError) -> Exception:
    """Return the exception for an error reply. This is the only place that maps script error codes to exceptions."""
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


def is_error(reply: Reply, code: str) -> bool:
    """Return whether ``reply`` is an error with this code."""
    return isinstance(reply, ServerError) and reply.code == code


def checked(reply: Reply) -> Reply:
    """Return ``reply``, or raise if it is an error reply.

    Raises:
        Stale, NotActive, WrongKind, WrongState, Locked, ServerRefused: depending on the error code.
    """
    if isinstance(reply, ServerError):
        raise refusal(reply)
    return reply


def pairs(reply: Reply) -> dict[str, bytes]:
    """Convert a RESP2 or RESP3 hash reply to a dict."""
    fields = reply.items() if isinstance(reply, Mapping) else zip(reply[::2], reply[1::2], strict=True)
    return {name.decode(errors="replace"): value for name, value in fields}


# A sorted set's score is a double, which can represent every integer up to this one exactly.
_MAX_SCORE = 2**53


def parse_scores(reply: list[Reply]) -> dict[bytes, int]:
    """Convert a RESP2 or RESP3 ``WITHSCORES`` reply to a dict that maps each member to its score."""
    is_flat = not reply or not isinstance(reply[0], list)
    score_pairs = zip(reply[::2], reply[1::2], strict=True) if is_flat else reply
    # The score is clamped, because another client may have stored an infinite one, which int() cannot convert.
    return {id: int(max(-_MAX_SCORE, min(float(score), _MAX_SCORE))) for id, score in score_pairs}
