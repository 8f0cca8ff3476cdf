"""The native commands check the caller's ACL for each row. A denial is reported and logged, and writes nothing."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from emq.connection.resp import ServerError
from emq.keys import Keyspace
from tests.emq.native.calls import ONE, TWO, extend_many, extend_one, make_job
from tests.emq.native.raw import Raw
from tests.support.servers import ServerProcess


@pytest.fixture
def k(queue: str) -> Keyspace:
    return Keyspace(queue)


@pytest.fixture
def user(raw: Raw, k: Keyspace) -> Iterator[str]:
    """A user who may write the active set. Each test grants its own permissions on rows."""
    raw.ask("ACL", "SETUSER", k.queue, "reset", "on", ">secret", "+@all", f"~{k.active}", f"~{k.base}")
    yield k.queue
    raw.ask("ACL", "DELUSER", k.queue)


def denials(raw: Raw, user: str) -> list[tuple[bytes, bytes, bytes]]:
    """Return (reason, context, object) for each ACL log entry about a user, newest first."""
    found = []
    for entry in raw.ask("ACL", "LOG"):
        fields = dict(zip(entry[::2], entry[1::2], strict=True))
        if fields[b"username"] == user.encode():
            found.append((fields[b"reason"], fields[b"context"], fields[b"object"]))
    return found


@pytest.mark.parametrize("rights", [[], ["%R~{}job:*"]], ids=["no rights on rows", "may only read rows"])
def test_missing_write_permission_on_rows_is_refused_and_logged(
    raw: Raw, shared: ServerProcess, k: Keyspace, user: str, rights: list[str]
) -> None:
    make_job(raw, k, ONE)
    make_job(raw, k, TWO)
    for right in rights:
        assert raw.ask("ACL", "SETUSER", user, right.format(k.base)) == b"OK"

    with Raw(shared.socket_path, user=user) as caller:
        reply = caller.ask(*extend_many(k, ONE, "1", TWO, "1"))

    assert isinstance(reply, ServerError)
    assert reply.code == "NOPERM"
    assert denials(raw, user)[0] == (b"key", b"module", k.job(ONE).encode())
    assert raw.ask("ZMSCORE", k.active, ONE, TWO) == [b"5", b"5"]
    assert raw.ask("HGET", k.job(ONE), "lease_epoch") is None


def test_one_forbidden_row_causes_the_whole_call_to_be_refused(
    raw: Raw, shared: ServerProcess, k: Keyspace, user: str
) -> None:
    make_job(raw, k, ONE)
    make_job(raw, k, TWO)
    raw.ask("ACL", "SETUSER", user, f"~{k.job(ONE)}", f"%R~{k.job(TWO)}")

    with Raw(shared.socket_path, user=user) as caller:
        assert caller.ask(*extend_many(k, ONE, "1", TWO, "1")).code == "NOPERM"
        assert raw.ask("ZMSCORE", k.active, ONE, TWO) == [b"5", b"5"]
        assert denials(raw, user)[0][2] == k.job(TWO).encode()

        # A row that will not be written needs no write permission.
        assert caller.ask(*extend_many(k, ONE, "1", TWO, "9")) == [TWO.encode()]
        assert caller.ask(*extend_one(k, ONE)) == 1


def test_a_row_the_caller_may_write_but_not_read_is_refused(
    raw: Raw, shared: ServerProcess, k: Keyspace, user: str
) -> None:
    make_job(raw, k, ONE)
    raw.ask("ACL", "SETUSER", user, f"%W~{k.base}job:*")

    with Raw(shared.socket_path, user=user) as caller:
        assert caller.ask(*extend_many(k, ONE, "1")).code == "NOPERM"

    assert raw.ask("ZSCORE", k.active, ONE) == b"5"


def test_server_enforces_acls_on_the_declared_keys_and_the_command(
    raw: Raw, shared: ServerProcess, k: Keyspace, user: str
) -> None:
    make_job(raw, k, ONE)
    raw.ask("ACL", "SETUSER", user, f"~{k.base}job:*")

    with Raw(shared.socket_path, user=user) as caller:
        assert caller.ask(*extend_many(k, ONE, "1")) == []
        raw.ask("ACL", "SETUSER", user, "resetkeys", f"~{k.base}job:*", f"%R~{k.active}", f"~{k.base}")
        assert caller.ask(*extend_many(k, ONE, "1")).code == "NOPERM"
        raw.ask("ACL", "SETUSER", user, "allkeys", "-emq.extends")
        reply = caller.ask(*extend_many(k, ONE, "1"))
        assert (reply.code, "emq.extends" in reply.message) == ("NOPERM", True)
        assert caller.ask(*extend_one(k, ONE)) == 1


def test_repeated_calls_do_not_change_the_acl_user(
    raw: Raw, shared: ServerProcess, k: Keyspace, user: str
) -> None:
    make_job(raw, k, ONE)
    raw.ask("ACL", "SETUSER", user, f"~{k.base}job:*")
    rules = raw.ask("ACL", "GETUSER", user)

    with Raw(shared.socket_path, user=user) as caller:
        assert caller.flush([extend_one(k, ONE)] * 1_000) == [1] * 1_000

        assert caller.ask("ACL", "WHOAMI") == user.encode()
    assert raw.ask("ACL", "GETUSER", user) == rules
