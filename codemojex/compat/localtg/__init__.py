"""Backward-compatible alias that keeps ``codemojex.localtg`` importable."""

from codemojex.compat.fields import with_keyword_only
from codemojex.local import telegram
from codemojex.local.telegram import (
    CannotDo,
    Channel,
    Delivery,
    Event,
    EventKind,
    Fault,
    FaultKind,
    Group,
    LocalTelegram,
    Message,
    Person,
    Request,
    Status,
    Topic,
    User,
)
from codemojex.local.telegram import (
    WebhookRetries as Patience,
)

__all__ = [
    "CannotDo",
    "Channel",
    "Chat",
    "Delivery",
    "Event",
    "EventKind",
    "Fault",
    "FaultKind",
    "Group",
    "LocalTelegram",
    "Message",
    "Options",
    "Patience",
    "Person",
    "Request",
    "Status",
    "Topic",
    "User",
]

Chat = with_keyword_only(telegram.Chat, "pinned")
Options = with_keyword_only(telegram.Options, "topics", "inline", "feedback")
