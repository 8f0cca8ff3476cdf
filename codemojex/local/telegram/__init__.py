"""A simulated Telegram for tests and `codemojex play`. It serves the Bot API on loopback and validates every request.

``LocalTelegram`` serves one bot over HTTP. Simulated people talk to it in private chats, groups and topics, and a test
can inject faults::

    async with LocalTelegram() as tg:
        ada, bo = tg.person("Ada"), tg.person("Bo")
        fruit = tg.group("Fruit", members=[bo], admins=[ada])
        await bo.say(fruit, "/new")
        board = await fruit.wait_for("420/600")
        await bo.press(board, "✅")

``python -m codemojex.local.telegram`` runs it as a separate process, with a control API. Unknown methods, parameters,
fields and markup are rejected.
"""

from codemojex.local.telegram.bot_api import Request
from codemojex.local.telegram.chats import Chat, Status
from codemojex.local.telegram.faults import Fault, FaultKind
from codemojex.local.telegram.groups import Channel, Group
from codemojex.local.telegram.inline import InlineAnswer, InlineResult
from codemojex.local.telegram.mini_apps import Launch
from codemojex.local.telegram.model import Event, EventKind, Message, User
from codemojex.local.telegram.people import Person
from codemojex.local.telegram.refusals import CannotDo
from codemojex.local.telegram.server import LocalTelegram
from codemojex.local.telegram.topics import Topic
from codemojex.local.telegram.updates import Delivery, WebhookRetries
from codemojex.local.telegram.world import Options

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
    "InlineAnswer",
    "InlineResult",
    "Launch",
    "LocalTelegram",
    "Message",
    "Options",
    "Person",
    "Request",
    "Status",
    "Topic",
    "User",
    "WebhookRetries",
]
