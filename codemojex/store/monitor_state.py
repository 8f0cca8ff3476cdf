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
DAMAGE = "damage"
"""What the last integrity check found wrong with the SQLite file."""
AUDIT = "audit"
"""The time of the last audit, and the violations in stored data that it found."""
DAILY_CHECK = "daily check"
"""When the next daily check is due."""
GUESS_COUNTS = "guess counts"
"""The numbers of stored and of recent guesses at the last daily check."""
MAINTENANCE_END = "maintenance end"
"""When maintenance mode was last turned off."""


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


def write(tx: Connection, name: str, value: str) -> None:
    """Store a value, whatever it was before."""
    insert = upsert(tx.dialect.name, monitor_state).values(name=name, value=value)
    tx.execute(insert.on_conflict_do_update(index_elements=["name"], set_={"value": value}))


def open_invitation(tx: Connection, payload: str) -> None:
    """Make ``payload`` the only valid invitation. An empty payload leaves none."""
    write(tx, INVITATION, payload)


def accept_invitation(tx: Connection, payload: str, chat_id: int) -> None:
    """Record the first chat that sends the open invitation's payload. Any other call changes nothing."""
    is_open = (monitor_state.c.name == INVITATION) & (monitor_state.c.value == payload)
    tx.execute(monitor_state.update().where(is_open), {"value": f"{payload} {chat_id}"})


def invited_chat(tx: Connection, payload: str) -> int | None:
    """Return the chat that has accepted an invitation, if any."""
    stored_payload, _, chat_id = read(tx, INVITATION).partition(" ")
    return int(chat_id) if chat_id and stored_payload == payload else None
