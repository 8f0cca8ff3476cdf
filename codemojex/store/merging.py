"""`merged` lets the requests of a round share a query. Outside `pipelining.run_together` it changes nothing."""

from __future__ import annotations

from collections.abc import Callable, Collection, Hashable, Mapping
from functools import partial, wraps
from typing import Any, TypeVar, cast

from sqlalchemy import Connection

from codemojex.store.pipelining import run_pipelined, together

_Arguments = tuple[Hashable, ...]
_Keyed = TypeVar("_Keyed", bound=Callable[..., Mapping[Any, Any] | None])


def merged(query: _Keyed) -> _Keyed:
    """Combine the concurrent calls of ``query(tx, keys, *args)`` that have equal ``args`` into one with all their keys.

    ``query`` returns a dict by key, or None. Each caller receives only the entries for its own keys. The arguments must
    be positional and hashable, and ``query`` must not raise a refusal, because an error stops every call.
    """

    def answer(tx: Connection, calls: list[tuple[Collection[Hashable], _Arguments]]) -> list[Any]:
        all_keys: dict[_Arguments, dict[Hashable, None]] = {}
        for keys, args in calls:
            all_keys.setdefault(args, {}).update(dict.fromkeys(keys))
        queries = [partial(query, tx, list(keys), *args) for args, keys in all_keys.items()]
        results = dict(zip(all_keys, run_pipelined(tx, *queries), strict=True))
        return [_select(results[args], keys) for keys, args in calls]

    @wraps(query)
    def call(tx: Connection, keys: Collection[Hashable], *args: Hashable) -> Any:
        return together(answer, tx, (keys, args))

    return cast(_Keyed, call)


def _select(results: Mapping[Hashable, Any] | None, keys: Collection[Hashable]) -> dict[Hashable, Any] | None:
    return None if results is None else {key: results[key] for key in keys if key in results}
