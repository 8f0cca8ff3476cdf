"""A test harness for the intake: builds Telegram updates, commits them, and reads back the replies."""

from __future__ import annotations

import itertools
import json
import random
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any

from sqlalchemy import select
from telegram import Bot, ChatMember, ChatMemberMember, User

import emq
from codemojex.bot.intake import Intake
from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode
from codemojex.net.bot_api import AiohttpRequest
from codemojex.play.actions.runner import Runner
from codemojex.play.admission.guesses import GuessJob, Limits
from codemojex.play.context import AfterCommit, Rules
from codemojex.play.lifecycle import scores, settlement
from codemojex.play.outbox import outbox
from codemojex.play.outbox.buttons import CallbackAnswer
from codemojex.play.outbox.outbox import NoticeRef
from codemojex.play.rooms.game_options import RequestedOptions
from codemojex.store import schema
from codemojex.store.engine import Store
from codemojex.texts import texts_in
from codemojex.texts.markup import to_plain_text
from codemojex.upkeep.privacy_requests import PrivacyWorker
from tests.support.statements import rows

T0 = datetime(2026, 11, 29, 12, tzinfo=UTC)
BOT_ID = 7_000_000_001
BOT_NAME = "codemojex_bot"
SECRET = "🍎🍌🍇🍓🍒🍍"
NEAR = "🍌🍎🍇🍓🍒🍍"
MISS = "🥝🍑🍋🍉🍈🍐"
ADA, BO, CY = 5_000_000_101, 5_000_000_102, 5_000_000_103
NAMES = {ADA: "Ada", BO: "Bo", CY: "Cy"}
FRUIT = -1_009_000_000_001

Raw = dict[str, Any]
REPLIED = {
    "message_id": 90,
    "date": 1,
    "chat": {"id": FRUIT, "type": "supergroup", "title": "Fruit"},
    "from": {"id": BOT_ID, "is_bot": True, "first_name": "codemojex"},
}
FORWARDED = {"forward_origin": {"type": "hidden_user", "date": 1, "sender_user_name": "Zoë"}}


class AdminBot(Bot):
    """A bot that returns fixed group admins and makes no requests."""

    def __init__(self, admins: dict[int, list[int]]) -> None:
        idle = AiohttpRequest()  # unlike the default transport, it costs nothing until it is opened
        token = f"{BOT_ID}:noTokenOfAnyBotInTheWorld0000000000"
        super().__init__(token, request=idle, get_updates_request=idle)
        self._bot_user = User(BOT_ID, "codemojex", True, username=BOT_NAME, can_read_all_group_messages=False)
        self._admins = admins

    async def get_chat_administrators(self, chat_id: int, **_: Any) -> tuple[ChatMember, ...]:
        ids = self._admins.get(chat_id, [])
        return tuple(ChatMemberMember(User(id, "Admin", False)) for id in ids)


@dataclass
class IntakeHarness:
    """An intake on a real database, which records the effects that follow each commit.

    Attributes:
        now: the bot's clock, which also dates the messages.
        fixed: the secret of every new game.
    """

    store: Store
    limits: Limits = field(default_factory=lambda: Limits(per_second=0))
    now: datetime = T0
    fixed: str = SECRET
    tz: str = "UTC"
    acts_per_second: float = 0.0
    admins: dict[int, list[int]] = field(default_factory=dict)
    queued: list[GuessJob] = field(default_factory=list)
    answers: list[CallbackAnswer] = field(default_factory=list)
    announced: list[NoticeRef] = field(default_factory=list)
    rereads: int = 0
    mint: Callable[[str], str] = emq.mint
    app_url: str | None = None
    numbers: itertools.count[int] = field(default_factory=lambda: itertools.count(1_000))

    def __post_init__(self) -> None:
        self.restart()

    def restart(self) -> None:
        """Replace the intake with a new one that has no in-memory state."""
        self.bot = AdminBot(self.admins)
        self.rules = rules = Rules(
            self.limits,
            self.mint,
            random.Random(7),
            RequestedOptions(Level.HARD, Mode.CLASSIC),
            fixed_secret=tuple(self.fixed),
            clock=lambda: self.now,
            tz=self.tz,
            acts_per_second=self.acts_per_second,
            key=b"the same after a restart",
            app_url=self.app_url,
        )
        after = AfterCommit(
            self.queued.extend, self.announced.extend, self.answers.extend, self._reread, lambda: None
        )
        self.runner = Runner(self.store, rules, after)
        self.intake = Intake(self.runner, self.bot, lambda _: False)
        self.privacy_worker = PrivacyWorker(
            self.store, self.announced.extend, rules.hash_id, self.tz, lambda: self.now
        )

    def _reread(self) -> None:
        self.rereads += 1

    async def take(self, *updates: Raw) -> None:
        """Process the updates as one batch."""
        await self.intake.handle(updates)

    # -- Player actions ------------------------------------------------------------------------

    async def private(self, user_id: int, *texts: str, **more: Any) -> None:
        """Send messages in a player's private chat, as one batch."""
        await self.take(*(self.message(user_id, text, **more) for text in texts))

    async def group(self, user_id: int, *texts: str, **more: Any) -> None:
        """Send a player's messages in the group Fruit, as one batch."""
        await self.take(*(self.message(user_id, text, FRUIT, **more) for text in texts))

    async def tap(self, user_id: int, data: str, chat: int | None = None) -> str:
        """Tap a button and return the text of the callback answer, which may be empty."""
        raw = self.callback(user_id, data, chat)
        await self.take(raw)
        [answer] = [answer for answer in self.answers if answer.id == raw["callback_query"]["id"]]
        return answer.text or ""

    def message(self, user_id: int, text: str, chat: int | None = None, **more: Any) -> Raw:
        """Build a message update. ``more`` adds fields to the message."""
        number = next(self.numbers)
        message: Raw = {
            "message_id": number,
            "date": int(self.now.timestamp()),
            "chat": chat_of(user_id if chat is None else chat),
            "from": person(user_id),
            "text": text,
        }
        if text.startswith("/"):
            command = text.split()[0]
            message["entities"] = [{"type": "bot_command", "offset": 0, "length": len(command)}]
        return {"update_id": number, "message": message | more}

    def callback(self, user_id: int, data: str, chat: int | None = None) -> Raw:
        """Build a callback query update."""
        number = next(self.numbers)
        message = {
            "message_id": 90,
            "date": int(self.now.timestamp()),
            "chat": chat_of(user_id if chat is None else chat),
            "from": {"id": BOT_ID, "is_bot": True, "first_name": "codemojex"},
            "text": "board",
        }
        query = {"id": str(number), "from": person(user_id), "chat_instance": "-11", "data": data}
        return {"update_id": number, "callback_query": query | {"message": message}}

    def member(self, chat: int, user_id: int, before: str, after: str) -> Raw:
        """Build an update that changes the bot's membership status in a chat."""
        number = next(self.numbers)
        bot = {"id": BOT_ID, "is_bot": True, "first_name": "codemojex"}
        change = {
            "chat": chat_of(chat),
            "from": person(user_id),
            "date": int(self.now.timestamp()),
            "old_chat_member": chat_member(bot, before),
            "new_chat_member": chat_member(bot, after),
        }
        return {"update_id": number, "my_chat_member": change}

    # -- Results -------------------------------------------------------------------------------

    async def guesses(self) -> list[str]:
        """Return the symbols of every admitted guess, in order."""
        found = await rows(self.store, schema.guesses)
        return [row.symbols for row in sorted(found, key=lambda row: (row.game_id, row.ordinal))]

    async def games(self, **where: Any) -> list[Any]:
        """Return the game rows, oldest first."""
        return await rows(self.store, schema.games, **where)

    async def game(self, chat: int) -> Any:
        """Return the newest game in a chat's own room."""
        [room] = await rows(self.store, schema.rooms, chat_id=chat)
        return (await self.games(room_id=room.id))[-1]

    async def score(self, *, settles: bool = True) -> None:
        """Score every queued guess and settle the games that end, as the worker does."""
        ids = [job.id for job in self.queued]
        scored = await self.store.transact(lambda tx: scores.score(tx, ids, self.now, emq.mint, tz="UTC"))
        for game_id in scored.to_settle if settles else ():
            await self.store.transact(
                lambda tx, game_id=game_id: settlement.settle(tx, game_id, self.now, emq.mint, tz=self.tz)
            )

    async def notices(self, chat: int | None = None) -> list[Any]:
        """Return the outbox rows, in order."""
        found = await rows(self.store, schema.notices)
        return [row for row in found if chat is None or row.chat_id == chat]

    async def replies(self, chat: int) -> list[str]:
        """Return a chat's notices as plain text, in order. A card appears as ``[card]``."""
        texts = []
        for row in await self.notices(chat):
            data = json.loads(row.data)
            texts.append(
                "[card]" if row.kind == "card" else to_plain_text(texts_in("en").notice(row.kind, data))
            )
        return texts

    async def last_reply(self, chat: int) -> str:
        """Return the text of a chat's newest notice."""
        return (await self.replies(chat))[-1]

    async def outcomes(self, updates: Sequence[Raw]) -> list[str]:
        """Return the stored outcome of each update, or "nothing" if it was not recorded."""
        seen = {row.update_id: row.outcome for row in await rows(self.store, schema.updates)}
        return [seen.get(update["update_id"], "nothing") for update in updates]


def person(user_id: int) -> Raw:
    """Build a Bot API ``User`` object."""
    return {
        "id": user_id,
        "is_bot": False,
        "first_name": NAMES.get(user_id, f"P{user_id}"),
        "language_code": "en",
    }


def chat_of(id: int) -> Raw:
    """Build a Bot API ``Chat`` object: private for a positive id, otherwise a supergroup."""
    if id > 0:
        return {"id": id, "type": "private", "first_name": NAMES.get(id, f"P{id}")}
    return {"id": id, "type": "supergroup", "title": "Fruit"}


def chat_member(bot: Raw, status: str) -> Raw:
    """Build a Bot API ``ChatMember`` object for the bot."""
    member: Raw = {"user": bot, "status": status}
    if status == "kicked":
        member["until_date"] = 0
    if status == "administrator":
        rights = (
            "can_be_edited",
            "is_anonymous",
            "can_manage_chat",
            "can_delete_messages",
            "can_manage_video_chats",
            "can_restrict_members",
            "can_promote_members",
            "can_change_info",
            "can_invite_users",
            "can_post_stories",
            "can_edit_stories",
            "can_delete_stories",
        )
        member |= dict.fromkeys(rights, False)
    return member


async def show_cards(harness: IntakeHarness) -> None:
    """Mark everything as sent, and the groups' posts as the message that `IntakeHarness.callback` presses."""

    def mark(tx: Any) -> None:
        outbox.mark_delivered(tx, tx.scalars(select(schema.notices.c.id)).all(), None, harness.now)
        posts = schema.cards.update().where(schema.cards.c.kind == "post")
        tx.execute(posts.values(message_id=90, shown_at=harness.now))

    await harness.store.transact(mark)
