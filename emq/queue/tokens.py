"""Validate job ids with their fencing tokens, and name the job in the errors that a stale token causes."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from ..connection.resp import Reply, checked
from ..errors import (
    EmptyPipeline,
    Gone,
    Locked,
    MalformedArgument,
    NotActive,
    ServerRefused,
    Stale,
    WrongState,
)
from ..ids import is_valid, surely_valid
from ..results import Held, Refused, Settlement
from ..support.digits import short_repr

NOT_AN_ID = Refused("kind", "not a valid job id")


@contextlib.contextmanager
def about(id: str) -> Iterator[None]:
    """Prepend the job's id to the message of any job-related error that the block raises."""
    try:
        yield
    except (Gone, Stale, NotActive, WrongState, Locked) as error:
        raise type(error)(f"{id}: {error}") from None
    except ServerRefused as error:
        if error.code.startswith("EMQ"):
            raise type(error)(error.code, f"{id}: {error.message}") from None
        raise


def require_job(reply: Reply, missing: int = 0) -> Reply:
    """Return a script's reply. If the reply is an error, raise it. If it equals ``missing``, raise ``Gone``."""
    if checked(reply) == missing:
        raise Gone("there is no such job: it was completed or removed")
    return reply


def split_held_jobs(
    held_jobs: Iterable[tuple[str, int] | Held], action: str
) -> tuple[list[str], list[str], list[Settlement | Refused | None]]:
    """Return the jobs' ids, tokens and initial outcomes. An outcome is a refusal for a malformed id, else ``None``."""
    pairs = id_token_pairs(held_jobs)
    if not pairs:
        raise EmptyPipeline(f"there is nothing to {action}")
    ids = [id for id, _ in pairs]
    if surely_valid(ids):
        return ids, format_tokens(pairs), [None] * len(pairs)
    outcomes: list[Settlement | Refused | None] = [None if is_valid(id) else NOT_AN_ID for id in ids]
    tokens = [
        "" if refusal else format_token(token) for (_, token), refusal in zip(pairs, outcomes, strict=True)
    ]
    return ids, tokens, outcomes


def id_token_pairs(held_jobs: Iterable[tuple[str, int] | Held]) -> list[tuple[str, int]]:
    """Return the job id and the fencing token of each claim or pair."""
    return [item if type(item) is tuple else _id_token_pair(item) for item in held_jobs]


def _id_token_pair(job: Any) -> tuple[str, int]:
    try:
        return (job.id, job.token) if hasattr(job, "token") else tuple(job)
    except TypeError as error:
        raise MalformedArgument(
            f"each item must be a claim or a (job id, fencing token) pair, not {type(job).__name__}"
        ) from error


def format_tokens(pairs: Sequence[tuple[str, int]]) -> list[str]:
    """Return the token of each pair as a script argument."""
    return [f"{token}" if type(token) is int else format_token(token) for _, token in pairs]


def format_token(token: int) -> str:
    """Return a token as a script argument. Raise ``MalformedArgument`` unless it is an integer."""
    if type(token) is not int:
        raise MalformedArgument(
            f"a fencing token must be the integer that the claim returned, not {short_repr(token)}"
        )
    return str(token)


def require_row(reply: Reply, id: str) -> None:
    """Raise ``Gone`` if a script replied that there is no such job."""
    if reply == 0:
        raise Gone(f"{id} has no row: it was completed or removed")
