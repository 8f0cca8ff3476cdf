"""Defines `Turn`, through which a handler reads its update and sends replies to Telegram."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Any

from telegram import Bot, Chat, Message, Update

from codemojex.bot.raw_updates import GROUP_TYPES, RawUpdate, part, pressed_command
from codemojex.game.refusals import AdminsOnly, GameRefused, GuessRefused, TopicUnknown
from codemojex.game.words import Vocabulary
from codemojex.play.actions import chats, contests
from codemojex.play.actions.types import language_for
from codemojex.play.context import Context
from codemojex.play.outbox import kinds, payloads
from codemojex.play.outbox.buttons import Answer, CallbackAnswer
from codemojex.play.outbox.menus import is_menu
from codemojex.texts import Texts, symbols
from codemojex.texts.markup import Html, to_plain_text

_MAX_TOAST_LENGTH = 200  # Telegram's limit on the length of a callback query answer
_CLOCK_TOLERANCE = timedelta(seconds=5)  # Telegram dates messages in whole seconds, by its own clock
_GREETING_COMMANDS = frozenset({"/new", "/settings", "/help"})  # no other message has all three buttons


@dataclass(frozen=True, slots=True)
class Press:
    """A press of a button that carries a command.

    Attributes:
        id: the id of the callback query.
        message_id: the message with the button.
        shown_at: the Unix time at which that message was sent or last edited; 0 if Telegram no longer says.
        commands: the callback data of all of that message's buttons; empty if Telegram no longer says.
        lacks_topic: the message is in a forum, and Telegram no longer says in which topic.
    """

    id: str
    message_id: int
    shown_at: int
    commands: frozenset[str] = frozenset()
    lacks_topic: bool = False


def read_press(raw: RawUpdate) -> Press | None:
    """Return the press of a command's button; None for any other update."""
    if not pressed_command(raw):
        return None
    query = part(raw, "callback_query")
    message = part(query, "message")
    chat, shown_at = part(message, "chat"), message.get("edit_date") or message.get("date")
    keyboard = part(message, "reply_markup").get("inline_keyboard", ())
    return Press(
        str(query.get("id")),
        message.get("message_id") or 0,
        shown_at if isinstance(shown_at, int) else 0,
        frozenset(button.get("callback_data", "") for row in keyboard for button in row),
        lacks_topic=not shown_at and chat.get("is_forum") is True and chat.get("type") in GROUP_TYPES,
    )


@dataclass(slots=True)
class Turn:
    """The argument of a handler: one update, with methods for replying to it.

    Replies are written to the outbox in the update's transaction.

    Attributes:
        ctx: the first argument of every action.
        texts: the messages in the chat's language.
        menu: the names of the commands that ``/help`` lists.
        pressed: set if the command came from a button.
        quiet: the group is in quiet mode, which suppresses unsolicited messages.
        args: the words after a command.
    """

    update: Update
    ctx: Context
    texts: Texts
    menu: Sequence[str]
    pressed: Press | None = None
    quiet: bool = False
    args: list[str] = field(default_factory=list)  # set by CommandHandler

    @property
    def bot(self) -> Bot:
        """The bot that received the update."""
        return self.update.get_bot()

    @property
    def message(self) -> Message:
        """The new or edited message. For a command button, this is a synthetic message that contains the command."""
        message = self.update.message or self.update.edited_message
        if message is None:
            raise TypeError("the update must contain a message; check the handler's filter")
        return message

    @property
    def text(self) -> str:
        """The text of the message."""
        return self.message.text or ""

    @property
    def command(self) -> str:
        """The command as it was typed, such as ``/top``, without the bot's name."""
        return self.text.split()[0].partition("@")[0].lower()

    @property
    def words(self) -> list[str]:
        """`args` in lower case."""
        return [word.lower() for word in self.args]

    @property
    def forwarded(self) -> bool:
        """Whether the message was forwarded. Someone else may have written it, so it never confirms or guesses."""
        return self.message.forward_origin is not None

    @property
    def private(self) -> bool:
        """Whether the update comes from a private chat."""
        return self.ctx.actor.private

    @property
    def vocabulary(self) -> Vocabulary:
        """The words that the sender may type in a guess: those of the chat's language and of their Telegram app."""
        person = self.ctx.actor.person
        return symbols.vocabulary(self.texts.code, language_for(None if person is None else person.language))

    @property
    def links_open_app(self) -> bool:
        """Whether shared links can open the Mini App, which the operator must also have registered with BotFather."""
        return self.ctx.rules.app_url is not None and bool(self.bot.bot.has_main_web_app)

    @property
    def pressed_message(self) -> int | None:
        """The id of the message whose button was pressed, if it is a menu that may be overwritten; otherwise None.

        A group's greeting is meant for every member, so one member's tap does not overwrite it.
        """
        press = self.pressed
        if press is None or (not self.private and press.commands >= _GREETING_COMMANDS):
            return None
        return press.message_id if is_menu(self.ctx.tx, self.ctx.actor.chat.id, press.message_id) else None

    @property
    def reply_to(self) -> int | None:
        """The id of the message to quote in a reply; None unless the message was typed in a group."""
        message = self.update.message or self.update.edited_message
        return None if message is None or self.private or self.pressed is not None else message.message_id

    def is_button_older_than(self, moment: datetime) -> bool:
        """Return whether the command came from a button that was shown before ``moment``.

        Buttons stay in a chat forever, so an old confirmation must not apply to something that began after it.
        """
        return self.pressed is not None and self.pressed.shown_at < (moment - _CLOCK_TOLERANCE).timestamp()

    def check_topic(self) -> None:
        """Raise `TopicUnknown` for a button whose command would run in General, whichever topic it was pressed in.

        A daily post's buttons always work, because the bot stores the post's topic.
        """
        press = self.pressed
        if press is not None and press.lacks_topic and not contests.is_post(self.ctx, press.message_id):
            raise TopicUnknown(self.text)

    def register_for_preference(self) -> None:
        """Register the sender of a private command that is about to store a preference.

        A button counts only on a menu that the bot still knows, because old ones stay in the chat after a deletion.
        """
        if self.private and (self.pressed is None or self.pressed_message is not None):
            chats.register(self.ctx)

    def reply(self, text: str, markup: Mapping[str, Any] | None = None) -> None:
        """Send a message to the chat and topic of the update."""
        data: payloads.Text = {"text": text} if markup is None else {"text": text, "markup": markup}
        self._send(kinds.TEXT, data)

    def show(self, text: str, markup: Mapping[str, Any] | None = None) -> None:
        """Replace the menu whose button was pressed with ``text``.

        If the command was typed, or the button is not on a menu (but on a result, for example), send a new message.
        """
        menu = self.pressed_message
        if menu is None:
            self.reply(text, markup)
        else:
            self._send(kinds.TEXT, payloads.Text(text=text, markup=markup, edits=menu))

    def send_picture(self, data: payloads.Picture) -> None:
        """Reply with a picture of a result."""
        self._send(kinds.PICTURE, data)

    def send_daily_result(self, data: payloads.DailyDone) -> None:
        """Reply with the player's result in the daily puzzle."""
        self._send(kinds.DAILY_DONE, data)

    def _send(self, kind: kinds.Kind[kinds.Payload], data: kinds.Payload) -> None:
        actor = self.ctx.actor
        self.ctx.write(kind.to(actor.chat.id, data, thread_id=actor.reply_thread, reply_to=self.reply_to))

    def toast(self, text: str | None = None, *, alert: bool = False, link: str | None = None) -> None:
        """Answer the callback query, if the update is a button press. See `CallbackAnswer` for the arguments."""
        query = self.pressed or self.update.callback_query
        if query is not None:
            self.answer(toast_answer(query.id, text, self.texts, alert=alert, link=link))

    def answer(self, answer: Answer) -> None:
        """Make a best-effort call to Telegram after the commit, bypassing the outbox."""
        self.ctx.effects.answers.append(answer)

    def refuse(self, refusal: GuessRefused | GameRefused) -> None:
        """Explain a refusal in a reply, or in a toast for a button press. Some refusals are silent."""
        text = self.texts.refused(refusal)
        if text is None:
            return
        if isinstance(refusal, AdminsOnly):
            text = self.with_typed_form(text)
        buttons = self.texts.refusal_buttons(refusal, private=self.private)
        if self.update.message is not None and (suggestion := self.texts.suggest_fix(refusal, self.text)):
            text, buttons = suggestion
        if self.pressed is not None and buttons is None:
            self.toast(to_plain_text(text), alert=True)
        elif self.update.callback_query is not None:
            self.toast(to_plain_text(text))
        elif self.update.message is not None and not (self.quiet and isinstance(refusal, GuessRefused)):
            self.reply(text, buttons)

    def with_typed_form(self, refusal_text: Html) -> Html:
        """Add the pressed button's command to a text that says that only admins may use it.

        An anonymous admin's tap has her own id, which the list of admins omits, so only a typed command shows that she
        is an admin. Only supergroups have anonymous admins.
        """
        if self.pressed is None or self.ctx.actor.chat.type != Chat.SUPERGROUP:
            return refusal_text
        return self.texts.with_typed_forms(refusal_text, [self.text])

    def warn_anonymous(self) -> None:
        """Tell an anonymous admin, or someone posting as a channel, to use their own account."""
        self.reply(self.texts.anonymous_hint())


def toast_answer(
    query_id: str, text: str | None, texts: Texts, *, alert: bool = False, link: str | None = None
) -> CallbackAnswer:
    """Return the answer to a tap, with its text adapted to the reader and cut to Telegram's limit."""
    toast_text = None if text is None else texts.adapt_text(text)
    if toast_text is not None and len(toast_text) > _MAX_TOAST_LENGTH:
        toast_text = toast_text[: _MAX_TOAST_LENGTH - 1] + "…"
    return CallbackAnswer(query_id, toast_text, alert, link)
