"""Check numbers, ids and payloads before anything is sent."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import datetime
from typing import cast

from ..durations import Milliseconds, as_ms
from ..errors import MalformedArgument, MalformedId, MalformedPayload, ServerRefused
from ..ids import is_valid, surely_valid
from ..limits import KEY_CHARS, MIB, VALUE_BYTES, is_oversized, require_length
from ..results import Admission, Refused, Verdict
from ..support.digits import short_repr
from .lane_names import Lane, Payload, resolve, with_name


def require_positive(number: int, name: str) -> int:
    """Return ``number``, which must be an integer above 0."""
    if type(number) is not int or not 0 < number < 10**15:
        raise MalformedArgument(
            f"{name} must be an integer above 0 and below 10**15, not {short_repr(number)}"
        )
    return number


def require_non_negative(number: int, name: str) -> int:
    """Return ``number``, which must be an integer of at least 0."""
    if type(number) is not int or not 0 <= number < 10**15:
        raise MalformedArgument(
            f"{name} must be an integer of at least 0 and below 10**15, not {short_repr(number)}"
        )
    return number


def require_bool(value: bool, name: str) -> bool:
    """Return ``value``, which must be a boolean. Text such as ``"False"`` would otherwise count as true."""
    if type(value) is not bool:
        raise MalformedArgument(f"{name} must be True or False, not {short_repr(value)}")
    return value


def positive_ms(duration: Milliseconds, name: str) -> int:
    """Return ``duration`` in milliseconds. It must be above 0."""
    return require_positive(as_ms(duration, name), name)


def non_negative_ms(duration: Milliseconds, name: str) -> int:
    """Return ``duration`` in milliseconds. It must be at least 0."""
    return require_non_negative(as_ms(duration, name), name)


_LIKELY_SECONDS_RANGE = range(10**9, 10**11)
"""A timestamp in this range was probably given in seconds by mistake. As seconds, it is in 2001 or later, but as
milliseconds it would be in the 1970s.
"""


def to_unix_ms(moment: int | datetime) -> int:
    """Return a time as Unix milliseconds.

    Raises:
        MalformedArgument: ``moment`` appears to be in seconds, or is a datetime without a time zone.
    """
    if isinstance(moment, datetime):
        if moment.tzinfo is None:
            raise MalformedArgument("a datetime must have a time zone, as datetime.now(UTC) does")
        return int(moment.timestamp() * 1_000)
    if isinstance(moment, float) or moment in _LIKELY_SECONDS_RANGE:
        raise MalformedArgument(
            f"{moment!r:.40} looks like seconds: give whole milliseconds, int(seconds * 1000), or a datetime"
        )
    return moment


NOT_A_JOB = Refused(
    "kind", "a job id must be JOB followed by 11 base62 digits: create one with emq.mint('JOB')"
)


def place_in_lane(lane: Lane, payload: Payload) -> tuple[str, Payload, Refused | None]:
    """Return a lane's group id, the payload with the lane's name, and a refusal if the lane is invalid."""
    try:
        group, name = resolve(lane)
    except MalformedId as error:
        return "", payload, Refused("kind", str(error))
    return group, with_name(payload, name), None


def encode_payload(payload: object) -> bytes:
    """Return a payload, result or checkpoint as bytes.

    Raises:
        MalformedPayload: the value is neither bytes nor valid text, or is too large.
    """
    if type(payload) is str and len(payload) <= VALUE_BYTES and payload.isascii():
        return payload.encode()
    if is_oversized(payload) or len(body := _as_bytes(payload)) > VALUE_BYTES:
        raise MalformedPayload(TOO_LARGE_MESSAGE)
    return body


def _as_bytes(payload: object) -> bytes:
    if isinstance(payload, bytes):
        return payload
    if not isinstance(payload, str):
        raise MalformedPayload(
            f"a payload must be bytes or text, not {type(payload).__name__}; nothing was sent"
        )
    try:
        return payload.encode()
    except UnicodeEncodeError as error:
        raise MalformedPayload(f"a text payload must be encodable as UTF-8 ({error.reason})") from error


def encode_payloads(payloads: Sequence[object], verdicts: list[Verdict | None]) -> Sequence[bytes]:
    """Return payloads as bytes. For an invalid payload, return empty bytes and store a refusal in ``verdicts``."""
    bodies = [
        item.encode() if type(item) is str and item.isascii() and len(item) <= VALUE_BYTES else item
        for item in payloads
    ]
    for index, payload in enumerate(bodies if set(map(type, bodies)) != {bytes} else ()):
        if type(payload) is not bytes and not is_oversized(payload):
            try:
                bodies[index] = _as_bytes(payload)
            except MalformedPayload as error:
                bodies[index], verdicts[index] = b"", verdicts[index] or Refused("payload", str(error))
    encoded_bodies = cast("list[bytes]", bodies)
    if max(map(len, encoded_bodies)) > VALUE_BYTES:
        for index, body in enumerate(encoded_bodies):
            if len(body) > VALUE_BYTES:
                encoded_bodies[index] = b""
                verdicts[index] = verdicts[index] or Refused("size", TOO_LARGE_MESSAGE)
    return encoded_bodies


TOO_LARGE_MESSAGE = (
    f"a payload, result or checkpoint must be at most {VALUE_BYTES // MIB} MiB: store larger data elsewhere"
)


def raise_if_refused(id: str, verdict: Verdict) -> Admission:
    """Return the verdict of a single job, or raise ``ServerRefused`` if it was refused."""
    if isinstance(verdict, Refused):
        raise ServerRefused(verdict.code, f"{id!s:.40}: {verdict.message}")
    return verdict


def item_shape_error(item: object, shape: str) -> MalformedArgument:
    """Return the error for a batch item of the wrong shape."""
    size = f" of length {len(item)}" if isinstance(item, tuple | list) else ""  # its content may be a payload
    return MalformedArgument(
        f"an item to enqueue must be {shape}, not {type(item).__name__}{size}; nothing was sent"
    )


def refuse_invalid_ids(ids: Sequence[str]) -> list[Verdict | None]:
    """Return a refusal for each id that is not a JOB id, and ``None`` for the others."""
    if surely_valid(ids, "JOB"):
        return [None] * len(ids)
    return [None if is_valid(id, "JOB") else NOT_A_JOB for id in ids]


def require_keys(keys: Iterable[str | None], ttl_ms: object, debounce_ms: object) -> None:
    """Raise ``MalformedArgument`` unless jobs can be enqueued with these deduplication keys and options."""
    for key in keys:
        if not key or not isinstance(key, str):
            raise MalformedArgument(f"a key must be a non-empty string, not {key!r:.40}")
        require_length(key, KEY_CHARS, "a natural key")
    if ttl_ms is not None and debounce_ms is not None:
        raise MalformedArgument(
            "ttl_ms and debounce_ms cannot be combined: ttl_ms keeps the first job, and debounce_ms the last"
        )
