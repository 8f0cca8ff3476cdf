"""The live checks. Each returns None if Telegram behaves as the game assumes, and otherwise says what differs."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import dataclass

from telegram.error import BadRequest, TelegramError

from codemojex.cli.doctor.live.chat import TIMEOUT_S, TrialChat
from codemojex.game.keyboards import keyboard
from codemojex.outbound.messages import Document, ReactionEmoji, Rejected, Sent, Vanished
from codemojex.outbound.pictures import ResultCard, can_draw
from codemojex.outbound.send import remove_old_card
from codemojex.play.outbox.buttons import key_rows
from codemojex.play.people.languages import DEFAULT
from codemojex.texts import texts_in
from codemojex.texts.buttons import app_button, menu, share_url
from codemojex.texts.deep_links import bot_link
from codemojex.texts.language import language
from codemojex.texts.markup import MAX_CODE_POINTS, MAX_ENTITIES, collapsed_quote, sanitize

_INTRODUCTION = "🔧 <b>codemojex doctor</b> is testing Telegram. It will delete its messages."
_BOARD = f"{_INTRODUCTION}\n\n🍎🍌🍇🍓  🟢2 🔶1"
# A running bot receives any tap on the test's buttons, so they must not belong to a real game.
_UNUSED_GAME_ID = 2**62
_UNUSED_TOPIC_ID = 2**31 - 1
_PICTURE = ResultCard(rows=((0, 2), (2, 1), (4, 0)), places=4, limit=10, cracked=True)


@dataclass(frozen=True, slots=True)
class Check:
    """One assumption about Telegram. If it is not essential, a difference is a note and not a failure."""

    name: str
    run: Callable[[TrialChat], Awaitable[str | None]]
    is_essential: bool = True


def checks_for(chat: TrialChat) -> list[Check]:
    """Return the checks that apply to a chat, in the order in which they must run."""
    has_app = chat.is_private and bool(chat.app_url)
    checks = [
        (Check("message", _message), True),
        (Check("formatting", _formatting), True),
        (Check("players' names", _names), True),
        (Check("longest message", _longest_message), True),
        (Check("board", _board), True),
        (Check("unchanged edit", _unchanged_edit), True),
        (Check("reactions", _reactions, is_essential=False), True),
        (Check("confetti", _confetti, is_essential=False), chat.is_private),
        (Check("picture", _picture), can_draw()),
        (Check("file", _file), True),
        (Check("Mini App button", _app_button), has_app),
        (Check("Mini App sharing", _prepared_share, is_essential=False), has_app),
        (Check("invalid formatting", _invalid_formatting), True),
        (Check("empty message", _empty_message), True),
        (Check("missing topic", _missing_topic, is_essential=False), True),
        (Check("deletion", _deletion), True),
        (Check("edit after deletion", _edit_after_deletion), True),
        (Check("reply after deletion", _reply_after_deletion), True),
    ]
    return [check for check, applies in checks if applies]


def formatting_samples() -> dict[str, str]:
    """Return each kind of formatting that the game uses, by the type of entity that it must produce."""
    return {
        "bold": "<b>bold</b>",
        "code": "<code>code</code>",
        "pre": "<pre>table</pre>",
        "spoiler": "<tg-spoiler>spoiler</tg-spoiler>",
        "date_time": language(DEFAULT).time_of_day(int(time.time())),
        "expandable_blockquote": collapsed_quote("quote"),
    }


async def _message(chat: TrialChat) -> None:
    await chat.send_first(_INTRODUCTION)


async def _formatting(chat: TrialChat) -> str | None:
    samples = formatting_samples()
    delivery = await chat.send("\n".join(samples.values()))
    missing_types = [kind for kind in samples if kind not in delivery.entity_types]
    return f"the message lacks {', '.join(missing_types)}" if missing_types else None


async def _names(chat: TrialChat) -> str | None:
    names = ("/giveup", "@BotFather", "#winner", "$CASH", "example.org", "a@example.org", "<b>Bo</b>")
    delivery = await chat.send("\n".join(map(sanitize, names)))
    if not delivery.response.succeeded:
        return "the names were rejected"
    return f"a name became {', '.join(delivery.entity_types)}" if delivery.entity_types else None


async def _longest_message(chat: TrialChat) -> str | None:
    """Each of these emojis is two UTF-16 units, so this fails unless Telegram's limit counts code points."""
    formatted = "<b>a</b> " * MAX_ENTITIES
    delivery = await chat.send(formatted + "🍎" * (MAX_CODE_POINTS - len(formatted)))
    kept = len(delivery.entity_types)
    return None if kept == MAX_ENTITIES else f"{kept} of {MAX_ENTITIES} formatted words arrived"


def _board_keys(chat: TrialChat) -> dict[str, list[list[dict[str, str]]]]:
    symbols = keyboard()
    keys = key_rows(_UNUSED_GAME_ID, symbols, 1, used=symbols.chars[:1], complete=True)
    links = menu([("Share", share_url("🟢🔶⚪", bot_link(chat.bot)))])
    return {"inline_keyboard": [*keys["inline_keyboard"], *links["inline_keyboard"]]}


async def _board(chat: TrialChat) -> str | None:
    delivery = await chat.send(_BOARD, markup=_board_keys(chat), edits=chat.message_id)
    return None if "reply_markup" in delivery.message else "the edited message has no buttons"


async def _unchanged_edit(chat: TrialChat) -> str | None:
    delivery = await chat.send(_BOARD, markup=_board_keys(chat), edits=chat.message_id)
    return None if delivery.outcome == Sent(chat.message_id) else "the game would treat this as a failure"


async def _reactions(chat: TrialChat) -> str | None:
    rejected = []
    for emoji in ReactionEmoji:
        try:
            await chat.bot.set_message_reaction(chat.id, chat.message_id, emoji.value)
        except BadRequest:
            rejected.append(emoji)
    return f"{' '.join(rejected)} rejected, which a group's settings can cause" if rejected else None


async def _confetti(chat: TrialChat) -> str | None:
    delivery = await chat.send("🎉", celebrates=True)
    return None if delivery.response.succeeded else "wins are announced without the effect"


async def _picture(chat: TrialChat) -> str | None:
    for attempt in ("upload", "reuse"):
        delivery = await chat.send("<b>A shared result</b>", picture=_PICTURE)
        if "photo" not in delivery.message:
            return f"the picture's {attempt} failed"
    return None


async def _file(chat: TrialChat) -> str | None:
    delivery = await chat.send("A data export", document=Document("test.json", b'{"test": true}'))
    return None if "document" in delivery.message else "data exports cannot be sent"


async def _app_button(chat: TrialChat) -> str | None:
    delivery = await chat.send(
        "The Mini App", markup={"inline_keyboard": [[app_button("Open", chat.app_url)]]}
    )
    return None if delivery.response.succeeded else "Telegram rejects a button for MINIAPP_URL"


async def _prepared_share(chat: TrialChat) -> str | None:
    result = texts_in(DEFAULT).offer_puzzle(bot_link(chat.bot))
    with contextlib.suppress(BadRequest):
        await chat.bot.save_prepared_inline_message(chat.id, result, allow_user_chats=True)  # type: ignore[arg-type]
        return None
    return "the app shares a link instead of a prepared message"


async def _invalid_formatting(chat: TrialChat) -> str | None:
    delivery = await chat.send("<b>This tag is not closed.")
    return None if isinstance(delivery.outcome, Sent) else "the game would not fall back to plain text"


async def _empty_message(chat: TrialChat) -> str | None:
    """After an outage, the game tests the connection with an empty message, which must never be delivered."""
    delivery = await chat.send("")
    return None if isinstance(delivery.outcome, Rejected) else "it was not rejected"


async def _missing_topic(chat: TrialChat) -> str | None:
    """A chat without topics may give another error than a forum does, so a difference here is not conclusive."""
    delivery = await chat.send("This message is for a topic that does not exist.", thread_id=_UNUSED_TOPIC_ID)
    return None if isinstance(delivery.outcome, Sent) else "the game would not send it outside the topic"


async def _deletion(chat: TrialChat) -> str | None:
    """Delete a message twice. Neither time may the game fall back to removing the message's buttons."""
    for _ in range(2):
        with suppress(TelegramError):
            await remove_old_card(chat.bot, chat.id, chat.message_id, read_timeout=TIMEOUT_S)
    exchanges = chat.transport.exchanges
    if not exchanges or not exchanges[0].succeeded:
        return "old boards cannot be deleted"
    return None if len(exchanges) == 2 else "the game would not recognize a message that is already deleted"


async def _edit_after_deletion(chat: TrialChat) -> str | None:
    delivery = await chat.send(_INTRODUCTION, edits=chat.message_id)
    return None if isinstance(delivery.outcome, Vanished) else "the game would not replace a deleted board"


async def _reply_after_deletion(chat: TrialChat) -> str | None:
    delivery = await chat.send("This is a reply to a deleted message.", reply_to=chat.message_id)
    return None if delivery.response.succeeded else "a deleted guess would get no result"
