"""The names of lanes: the group id that a name stands for, and how the name travels in a task's payload.

The server knows a lane only by its group id, which is a hash of the name. A task's payload therefore has a ``lane``
member just before its arguments, where an excerpt of a large payload still includes it.
"""

from __future__ import annotations

import functools
import json
import re
from json.encoder import encode_basestring
from typing import TYPE_CHECKING, TypeAlias, TypeVar, Union, cast

from ..errors import MalformedId
from ..ids import group, group_number, is_valid
from ..limits import LANE_CHARS
from ..support.digits import short_repr
from ..support.escaping import printable

if TYPE_CHECKING:
    from uuid import UUID

Lane: TypeAlias = Union[str, int, "UUID"]
"""A lane's name, or a group id. An integer or a UUID stands for its text."""

Payload = TypeVar("Payload")

NAMED_LANES = "LAN"
"""The namespace of the lanes that have names."""

TASK_LANES = "TSK"
"""A task that has a limit or a rate gets a lane of its own. This is the prefix of those lanes' ids."""

NO_LANE = "-"
"""Pass this as the ``group`` of a flow's child to keep it out of its parent's lane."""

_NUMERIC_GROUP_LIMIT = 2**53
"""A group without a name is shown as a number if that is below this limit, which hashed text rarely is."""

_STRING = r'"(?:[^"\\]|\\.)*+"'
_CALL_HEAD = rf'(\{{"task":{_STRING}(?:,"on_dead":{_STRING})?)(?:,"lane":({_STRING}))?'
_ARGUMENTS_FOLLOW = '(?=,"arguments":)'
_match_head = re.compile(_CALL_HEAD.encode()).match
_match_text_call = re.compile(_CALL_HEAD + _ARGUMENTS_FOLLOW).match
_match_bytes_call = re.compile((_CALL_HEAD + _ARGUMENTS_FOLLOW).encode()).match
_match_namespaced = re.compile(r"([A-Z]{3}):(.*)", re.DOTALL).fullmatch


def resolve(lane: Lane) -> tuple[str, str]:
    """Return a lane's group id and its name. The name is empty if the lane was given as a group id.

    Raises:
        MalformedId: ``lane`` is neither a group id nor a valid name.
    """
    if not isinstance(lane, str):
        return _resolve_name(_as_text(lane))
    return (lane, "") if is_valid(lane) else _resolve_name(lane)


def lane_id(lane: Lane) -> str:
    """Like `resolve`, but return only the group id."""
    return resolve(lane)[0]


def _as_text(lane: object) -> str:
    from uuid import UUID  # deferred, because the module is slow to import

    if isinstance(lane, UUID):
        return str(lane)
    if isinstance(lane, int) and not isinstance(lane, bool) and abs(lane) < 10**LANE_CHARS:
        return str(int(lane))
    raise MalformedId(f"a lane must be a name such as 'acme', an integer or a UUID, not {short_repr(lane)}")


@functools.lru_cache(maxsize=1_024)
def _resolve_name(name: str) -> tuple[str, str]:
    name = str.__str__(name)  # a member of an enum stands for its value
    if len(name) > LANE_CHARS:
        raise MalformedId(f"a lane's name must be at most {LANE_CHARS} characters, not {len(name):,}")
    if name in ("", NO_LANE):
        raise MalformedId(f"a lane must be a name such as 'acme', not {name!r}")
    # Two lanes must not look the same in a list, and an operator must be able to type either.
    if name != name.strip() or name != printable(name) or "\n" in name or "\t" in name:
        raise MalformedId(
            f"a lane's name must have no control characters and no spaces at its ends, not {name!r:.60}; "
            "remove them, or name the lane by a number"
        )
    return group(NAMED_LANES, name), name


def with_name(payload: Payload, name: str) -> Payload:
    """Put a lane's name, unless it is empty, into a task's payload. Any other payload is returned unchanged."""
    if name and isinstance(payload, str) and (head := _match_text_call(payload)):
        return cast("Payload", head[1] + _member(name) + payload[head.end() :])
    if name and isinstance(payload, bytes) and (raw_head := _match_bytes_call(payload)):
        return cast("Payload", raw_head[1] + _member(name).encode() + payload[raw_head.end() :])
    return payload


def _member(name: str) -> str:
    # Braces are escaped, because `task_name` recognizes a call by the absence of braces before its arguments.
    return ',"lane":' + encode_basestring(name).replace("{", r"\u007b").replace("}", r"\u007d")


def read_name(group_id: str | None, payload: bytes) -> str:
    """Return the name of a job's lane, given its payload or the part before its arguments. It is empty if unknown.

    A name that does not stand for ``group_id`` is ignored. The job may have been moved to another lane, or debouncing
    may have given it another lane's payload.
    """
    if not (group_id and (head := _match_head(payload)) and head[2]):
        return ""
    try:
        named_id, name = resolve(json.loads(head[2]))
    except ValueError:
        return ""
    return name if named_id == group_id else ""


def spell_lane(group_id: str, name: str = "") -> str:
    """Return a lane as operators see and type it: ``acme``, ``CUS:7`` or a group id. `parse_lane` reverses this."""
    if name:
        return f"{NAMED_LANES}:{name}" if _match_namespaced(name) else name
    if is_valid(group_id) and abs(number := group_number(group_id)) < _NUMERIC_GROUP_LIMIT:
        return f"{group_id[:3]}:{number}"
    return group_id


def parse_lane(text: str) -> str:
    """Return the name or group id of a lane that an operator has typed. ``CUS:7`` means ``emq.group("CUS", 7)``.

    Raises:
        MalformedId: the text is not a valid lane.
    """
    if not (parts := _match_namespaced(text)):
        return resolve(text)[1] or text
    namespace, key = parts.groups()
    if not key:
        raise MalformedId(f"a lane must have a key after {namespace}:, as in {namespace}:7")
    return resolve(key)[1] if namespace == NAMED_LANES and _match_namespaced(key) else group(namespace, key)


def limited_lane(task: str) -> str:
    """Return the lane of a task that has a limit or a rate."""
    return group(TASK_LANES, f"emq task {task}")
