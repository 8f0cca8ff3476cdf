"""`Game`: a test's interface to the running bot, worker, queue, database and local Telegram."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator, Sequence
from datetime import timedelta
from typing import TypeVar

from sqlalchemy import Connection

from codemojex.audit import AuditReport, audit
from codemojex.local.telegram import Event, LocalTelegram, Message, Request
from codemojex.local.telegram.faults import FaultKind
from codemojex.monitoring.queries import backlog
from codemojex.process.wiring import App
from codemojex.testing import facts, queues
from codemojex.testing._state import StoredState
from codemojex.testing.chats import Chat
from codemojex.testing.clock import MovableClock
from codemojex.testing.groups import Group
from codemojex.testing.logs import Log
from codemojex.testing.miniapps import MiniApps
from codemojex.testing.participants import Participant
from codemojex.testing.transcript import Transcript
from codemojex.testing.waiting import until_none
from codemojex.testing.whereabouts import Whereabouts
from codemojex.upkeep.queries import sweep

_AnyChat = TypeVar("_AnyChat", bound=Chat)


class Game:
    """A running game system, with methods to create players and groups, control time and inspect results.

    Attributes:
        telegram: the local Telegram, with its fault injection and request log.
        app: the running application.
        clock: the shared clock.
        log: the bot's and the worker's log.
        transcript: all messages and actions so far.
        miniapps: the Mini App's address, and everything that its API has sent.
    """

    def __init__(self, telegram: LocalTelegram, app: App, clock: MovableClock, log: Log) -> None:
        self.telegram, self.app, self.clock, self.log = telegram, app, clock, log
        self.transcript = Transcript()
        self.miniapps = MiniApps(self)
        self._participants: dict[str, Participant] = {}
        self._chats: dict[tuple[int, int], Chat] = {}
        self._unanswered_presses: dict[str, Participant] = {}
        self._press_ids: list[str] = []
        self._state = StoredState(
            Whereabouts(clock, app.settings.daily_tz),
            lambda: [each.id for each in self._participants.values()],
        )
        self._skip_waiting = False
        self._loop = asyncio.get_running_loop()
        telegram.world.listen(None, self._on_event)

    # -- people and chats ------------------------------------------------------------------------

    async def person(
        self, name: str, *, language: str = "en", username: str | None = None, id: int | None = None
    ) -> Participant:
        """Return a person in their private chat with the bot. The same name returns the same person.

        Raises:
            RuntimeError: the test and the fixture run on different event loops.
            ValueError: the person with this name has another id.
        """
        if asyncio.get_running_loop() is not self._loop:
            raise RuntimeError(
                "this test and its `game` fixture use different event loops. Give asyncio_default_test_loop_scope and "
                "asyncio_default_fixture_loop_scope the same value in your pytest configuration."
            )
        if name not in self._participants:
            person = self.telegram.person(name, id, language, username=username)
            self._participants[name] = Participant(self, person, self.show(Chat(self, person.id, name)))
        participant = self._participants[name]
        if id is not None and id != participant.id:
            raise ValueError(
                f"the id of {name} must be {participant.id}, not {id}, because the same name returns the same person. "
                "Give the second person another name."
            )
        return participant

    async def group(
        self,
        title: str,
        *names: str,
        admins: Sequence[str] = (),
        language: str = "en",
        forum: bool = False,
        supergroup: bool = False,
    ) -> Group:
        """Create a group with the bot and these people.

        Args:
            names, admins: the first names of the members and the admins. The first admin owns the group. If there are
                no admins, an extra person is created as the owner.
            language: the language of any newly created people.
        """
        participants = [await self.person(name, language=language) for name in (*admins, *names)]
        group = self.telegram.group(
            title,
            [each.person for each in participants[len(admins) :]],
            [each.person for each in participants[: len(admins)]],
            forum=forum,
            supergroup=supergroup,
        )
        shared_chat = self.show(Group(self, group, title))
        for each in participants:
            shared_chat.add(each)
        await self.rest()
        return shared_chat

    def show(self, chat: _AnyChat) -> _AnyChat:
        """Start recording a chat's events."""
        self._chats[chat.id, chat.thread] = chat
        return chat

    def name_of(self, id: int) -> str:
        """Return the name of the person with this id, or the id itself if it is unknown."""
        name = next((each.name for each in self._participants.values() if each.id == id), None)
        user = self.telegram.world.users.get(id)
        return name or (str(id) if user is None else user.first_name)

    # -- time ------------------------------------------------------------------------------------

    async def rest(self) -> None:
        """Wait until the system is idle: updates handled, results sent, due games closed and presses answered.

        Also wait until every open Mini App shows the state that is in the database.

        Raises:
            AssertionError: it is still busy after a minute.
        """
        if not self._skip_waiting:
            await until_none(self._unfinished_work)
            await self.miniapps.catch_up()

    @contextlib.asynccontextmanager
    async def hurry(self) -> AsyncIterator[None]:
        """Make actions in this block return without waiting for the bot. On exit, wait until the system is idle."""
        self._skip_waiting = True
        try:
            with self._state.following(self.app.store.url):
                yield
        finally:
            self._skip_waiting = False
        await self.rest()

    async def pass_time(self, **step: float) -> None:
        """Advance the clock, as in ``pass_time(minutes=15)``, and run the sweep to handle anything that is now due."""
        await self.rest()  # let earlier actions finish before the clock moves
        self.clock.forward(timedelta(**step))
        await self.sweep()

    async def sweep(self) -> None:
        """Run the periodic maintenance sweep immediately, then wait until the system is idle."""
        assert self.app.sweeper is not None
        if (bot := self.app.watched.bot) is not None:
            await bot.renewer.once()
        await self.app.sweeper.once()
        await self.rest()

    @contextlib.asynccontextmanager
    async def paused(self) -> AsyncIterator[None]:
        """Pause scoring for the duration of the block.

        Actions in the block return without waiting for results. On exit, scoring resumes and the context manager waits
        until the system is idle.
        """
        async with self.hurry():
            async with queues.paused(self.app.settings):
                await self.app.guess_lanes.read_pauses()
                yield
                await self.taken()
            await self.app.guess_lanes.read_pauses()

    async def taken(self) -> None:
        """Wait until all updates are handled and their guesses are enqueued, whether or not they are scored."""
        await until_none(self._unqueued_work)

    # -- stored state  ---------------------------------------------------------------------------

    @property
    def games(self) -> list[facts.StoredGame]:
        """All stored games, oldest first, as of the last `rest`. Inside `hurry`, they are read when needed."""
        return self._state.current().games

    @property
    def whereabouts(self) -> Whereabouts:
        """The game that each player is in, as of the same moment as `games`."""
        return self._state.current().whereabouts

    async def played(self) -> list[facts.StoredGame]:
        """Return all games."""
        return await self.app.store.read(facts.all_games)

    async def guesses_of(self, played: facts.StoredGame) -> list[facts.StoredGuess]:
        """Return a game's guesses in admission order."""
        return await self.app.store.read(lambda tx: facts.guesses_of(tx, played.id))

    async def finishes(self, played: facts.StoredGame) -> list[facts.StoredFinish]:
        """Return the players' results in a closed game, best first."""
        return await self.app.store.read(lambda tx: facts.finishes_of(tx, played.id))

    async def mentions(self, player_id: int) -> list[str]:
        """Return each ``table.column`` that contains this id."""
        return await self.app.store.read(lambda tx: facts.mentions_of(tx, player_id))

    def document(self, message: Message) -> bytes:
        """Return the content of the file attached to a bot message."""
        return self.telegram.document(message).content

    async def audit(self) -> AuditReport:
        """Run the audit and return its report."""
        return await self.app.store.read(lambda tx: audit(tx, self.clock()))

    async def ends_well(self) -> None:
        """Check that the system is idle, the audit is clean, and there are no failed updates or logged errors.

        If the test used the Mini App, also check its responses and the log for leaks.

        Raises:
            AssertionError: a check failed.
        """
        await self.rest()
        report = await self.audit()
        assert report.holds, f"the audit found {[each.name for each in report.violations]}"
        assert report.counts["poison"] == 0, "an update could not be handled"
        errors = self.log.at_least("error", "critical")
        assert not errors, f"the log has errors: {errors}"
        await self.miniapps.ends_well(self.log.stream.getvalue())

    def waits_for(self, press: str, who: Participant) -> None:
        """Make `rest` wait for the answer to this button press, and store that answer in ``who.toast``."""
        self._press_ids.append(press)
        self._unanswered_presses[press] = who

    def presses(self) -> list[str]:
        """Return the ids of the button presses so far."""
        return list(self._press_ids)

    def answers(self) -> list[str]:
        """Return the ids of the presses whose answers Telegram accepted, in the order of those answers."""
        answers = [each for each in self.telegram.requests if each.method == "answerCallbackQuery"]
        return [str(each.params["callback_query_id"]) for each in answers if self._was_accepted(each)]

    # -- internals -------------------------------------------------------------------------------

    def _on_event(self, event: Event) -> None:
        """Record an event from the local Telegram."""
        thread = 0 if event.message is None else event.message.thread_id or 0
        chat = self._chats.get((event.chat_id, thread))
        title = self._title_of(event) if chat is None else chat.title
        sender_name = "bot" if event.by is None else self.name_of(event.by)
        recipient_suffix = "" if event.to is None else f" to {self.name_of(event.to)}"
        self.transcript.heard(title, sender_name + recipient_suffix, event)
        if chat is not None and event.by is None and event.to is None:
            chat.hear(event)

    def _title_of(self, event: Event) -> str:
        """Return the title of a chat that is not recorded yet, such as a group being created."""
        raw_chat = {} if event.message is None else event.message.raw["chat"]
        return str(raw_chat.get("title", f"chat {event.chat_id}"))

    async def _unfinished_work(self) -> str | None:
        """Describe the unfinished work, or return None."""
        if self.telegram.pending():
            return "updates are pending"
        if self._unanswered_presses:
            self._collect_answers()
            if self._unanswered_presses:
                bot = self.app.watched.bot
                has_failed = bot is not None and bot.answers.failed
                cause = "; an answer failed or timed out, and answers are not retried" if has_failed else ""
                return f"a button press is unanswered{cause}"
        if description := await self.app.store.read(self._check_database):
            return description
        # The database is not enough: after marking a message as sent, the notifier still updates metrics, writes logs,
        # and sets reactions and pins.
        notifier = self.app.notifier
        return "the notifier is still working" if notifier and notifier.in_flight() else None

    async def _unqueued_work(self) -> str | None:
        """Describe what has not reached the queue yet, or return None."""
        if self.telegram.pending():
            return "updates are pending"
        return "guesses are not enqueued yet" if await self.app.store.read(facts.any_unqueued) else None

    def _collect_answers(self) -> None:
        for request in self.telegram.requests:
            participant = self._unanswered_presses.pop(str(request.params.get("callback_query_id")), None)
            if participant is None:
                continue
            if self._was_accepted(request):
                participant.toast = str(request.params.get("text", ""))
                participant.link = str(request.params.get("url", ""))
            else:
                participant.toast = participant.link = ""
                reason = (request.reply or {}).get("description", "the request was lost")
                self.transcript.did(participant.chat.title, participant.name, f"sees no answer: {reason}")

    def _was_accepted(self, answer: Request) -> bool:
        """Return whether Telegram accepted the answer to a press, even if a fault hid that from the bot."""
        if answer.fault == FaultKind.FAIL_AFTER:
            press = self.telegram.world.callbacks.get(str(answer.params["callback_query_id"]))
            return press is not None and press.answered
        return bool(answer.reply and answer.reply["ok"])

    def _check_database(self, tx: Connection) -> str | None:
        if backlog.has_pending_work(tx):
            return "a result or a message is pending"
        if sweep.games_to_settle(tx, self.clock(), self.app.settings.daily_tz):
            return "a game is due to be settled"
        self._state.update(tx)
        return None
