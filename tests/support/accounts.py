"""The queue server accounts that the manual gives, as read from its pages."""

from __future__ import annotations

import re
import shlex
from pathlib import Path

from tests.support.servers import ServerProcess


def _read(page: str) -> str:
    text = (Path(__file__).parents[2] / "docs" / page).read_text("utf-8")
    return re.findall(r"^ACL SETUSER .*", text, re.MULTILINE)[0]


EMQ = _read("emq/deployment.md")
GAME = _read("operating/deploy.md")

EARLIER = (
    "ACL SETUSER codemojex on >PASSWORD resetkeys ~emq:{cm}:* ~emq:{cm.notify}:* ~emq:{cm.coach}:* ~{emq}:* "
    "~codemojex:* ~emq:receipts:* resetchannels &emq:{cm}:* &emq:{cm.notify}:* &emq:{cm.coach}:* -@all +@connection "
    "+@string +@hash +@list +@set +@sortedset +@pubsub +eval +evalsha +script|load +exists +del +unlink +persist "
    "+pexpire +pttl +type +scan +time -@dangerous"
)
"""The account of every release up to 0.6.0, with the keys that 0.6.0 added for an outbox. It must keep working."""


def create(server: ServerProcess, account: str, *rules: str, queue: str = "cm") -> str:
    """Create an account with further ``rules``, and return its URL. ``queue`` replaces the game's queue name."""
    words = shlex.split(re.sub(r"\{cm([.a-z]*)\}", rf"{{{queue}\1}}", account))
    assert server.command(*words, *rules) == b"+OK\r\n"
    return f"unix://{words[2]}:PASSWORD@{server.socket_path}?db=0"


def refusals(server: ServerProcess) -> set[str]:
    """Return the commands, keys and channels in the server's ``ACL LOG``."""
    return set(re.findall(r"object\r\n\$\d+\r\n(\S+)", server.command("ACL", "LOG", 128).decode()))
