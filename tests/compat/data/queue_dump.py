"""Dump a queue server as JSON and load it again.

RDB files and DUMP payloads are not portable between Valkey and Redis, so keys are stored by type and value.
"""

from __future__ import annotations

import json
import re
from datetime import timedelta
from pathlib import Path
from typing import Any

import redis

from tests.compat.data.recordings import read_json

# A sorted-set score above this is a server time in milliseconds: a due time or a lease deadline.
_FIRST_TIMESTAMP_MS = 10**12
# The same inside a value, such as the expiry of a rate limit's bucket.
_TIMESTAMP_MS = re.compile(r"\b\d{13}\b")
_MINUTE_MS, _HOUR_MS = 60_000, 3_600_000
# Hours since 1970, which end the name of a journal's key and begin the value of a receipt.
_JOURNAL_HOUR, _RECEIPT_HOUR = re.compile(r"(?<=:journal:runs:)\d+$"), re.compile(r"^\d+")
# Minutes since 1970, which end the name of a key with job counts and begin a sample of the backlog.
_JOURNAL_MINUTE, _SAMPLE_MINUTE = re.compile(r"(?<=:journal:jobs:)\d+$"), re.compile(r"^\d+")
_HEARTBEAT_HOST = re.compile(r'(?<="host":")[^"]*')
# Latin-1 maps every byte to one character, so binary payloads survive JSON.
_ENCODING = "latin-1"


def dump(url: str, file: Path) -> None:
    """Write every key to ``file``, except node id leases, which name the recording process. Hide the host's name."""
    with _connect(url) as client:
        keys = {
            key: {"type": client.type(key), "ttl_ms": client.pttl(key), "value": _read(client, key)}
            for key in sorted(client.scan_iter())
            if not key.startswith("{emq}:node:")
        }
        file.write_text(json.dumps({"at_ms": _now_ms(client), "keys": keys}, indent=1) + "\n", "utf-8")


def load(file: Path, url: str, *, age: timedelta) -> None:
    """Load ``file`` as if it had been dumped ``age`` ago, whatever today's date is."""
    dumped = read_json(file)
    age_ms = age // timedelta(milliseconds=1)
    with _connect(url) as client:
        shift_ms = _now_ms(client) - age_ms - dumped["at_ms"]
        hours = (dumped["at_ms"] + shift_ms) // _HOUR_MS - dumped["at_ms"] // _HOUR_MS
        minutes = (dumped["at_ms"] + shift_ms) // _MINUTE_MS - dumped["at_ms"] // _MINUTE_MS
        for name, entry in dumped["keys"].items():
            key, value = _add(minutes, _JOURNAL_MINUTE, _add(hours, _JOURNAL_HOUR, name)), entry["value"]
            if key.endswith("}:journal:backlog"):
                value = [_add(minutes, _SAMPLE_MINUTE, sample) for sample in value]
            if re.fullmatch(r"emq:receipts:{.*}", key):
                value = {receipt: _add(hours, _RECEIPT_HOUR, text) for receipt, text in value.items()}
            _write(client, _raw(key), entry["type"], value, shift_ms)
            if entry["ttl_ms"] >= 0:
                client.pexpire(_raw(key), entry["ttl_ms"] - age_ms)


def _connect(url: str) -> redis.Redis:
    return redis.Redis.from_url(url, decode_responses=True, encoding=_ENCODING)


def _now_ms(client: redis.Redis) -> int:
    seconds, microseconds = client.time()
    return seconds * 1_000 + microseconds // 1_000


def _read(client: redis.Redis, key: str) -> Any:
    match client.type(key):
        case "string":
            return client.get(key)
        case "hash":
            fields = client.hgetall(key).items()
            return {field: _HEARTBEAT_HOST.sub("recorded.invalid", text) for field, text in fields}
        case "list":
            return client.lrange(key, 0, -1)
        case "set":
            return sorted(client.smembers(key))
        case "zset":
            return dict(client.zrange(key, 0, -1, withscores=True))
        case other:
            raise ValueError(f"cannot dump {key}: unsupported type {other}")


def _raw(text: str) -> bytes:
    """Encode explicitly: hiredis sends text as UTF-8 whatever the client's encoding is."""
    return text.encode(_ENCODING)


def _add(amount: int, numbers: re.Pattern[str], text: str) -> str:
    return numbers.sub(lambda found: str(int(found[0]) + amount), text)


def _shifted(text: str, shift_ms: int) -> bytes:
    return _raw(_add(shift_ms, _TIMESTAMP_MS, text))


def _write(client: redis.Redis, key: bytes, kind: str, value: Any, shift_ms: int) -> None:
    match kind:
        case "string":
            client.set(key, _shifted(value, shift_ms))
        case "hash":
            client.hset(key, mapping={_raw(field): _shifted(text, shift_ms) for field, text in value.items()})
        case "list":
            client.rpush(key, *map(_raw, value))
        case "set":
            client.sadd(key, *map(_raw, value))
        case "zset":
            for member, score in value.items():
                client.zadd(key, {_raw(member): score + shift_ms if score > _FIRST_TIMESTAMP_MS else score})
        case other:
            raise ValueError(f"cannot load {key!r}: unsupported type {other}")
