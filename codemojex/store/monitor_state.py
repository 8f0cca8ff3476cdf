"""Read and write the small values that the checks and alerts of all processes share. A missing value reads as ""."""

from __future__ import annotations

from sqlalchemy import Connection, select

from codemojex.store.schema import monitor_state
from codemojex.store.statements import upsert

ALERTS = "alerts"
"""Which problems the operator has been alerted to."""
WEBHOOK_FAILURE = "webhook failure"
"""How and since when the check of WEBHOOK_URL has been failing."""
INVITATION = "invitation"
"""The payload of the link that chooses the operator's chat. Once the link is opened, the chat's id follows it."""


def read(tx: Connection, name: str) -> str:
    """Return a value."""
    return tx.scalar(select(monitor_state.c.value).where(monitor_state.c.name == name)) or ""


def replace(tx: Connection, name: str, old_value: str, new_value: str) -> bool:
    """Store ``new_value`` and return True, unless another transaction has changed ``old_value``."""
    insert = upsert(tx.dialect.name, monitor_state).values(name=name, value=new_value)
    statement = insert.on_conflict_do_update(
        index_elements=["name"], set_={"value": new_value}, where=monitor_state.c.value == old_value
    )
    return tx.execute(statement.returning(monitor_state.c.name)).first() is not None


def open_invitation(tx: Connection, payload: str) -> None:
    """Make ``payload`` the only valid invitation. An empty payload leaves none."""
    replace(tx, INVITATION, read(tx, INVITATION), payload)


def accept_invitation(tx: Connection, payload: str, chat_id: int) -> None:
    """Record the first chat that sends the open invitation's payload. Any other call changes nothing."""
    is_open = (monitor_state.c.name == INVITATION) & (monitor_state.c.value == payload)
    tx.execute(monitor_state.update().where(is_open), {"value": f"{payload} {chat_id}"})


def invited_chat(tx: Connection, payload: str) -> int | None:
    """Return the chat that has accepted an invitation, if any."""
    stored_payload, _, chat_id = read(tx, INVITATION).partition(" ")
    return int(chat_id) if chat_id and stored_payload == payload else None
