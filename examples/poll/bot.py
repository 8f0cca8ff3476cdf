"""A Telegram poll that counts each person's vote exactly once. Run `bot.py`, and `emq work bot:app` beside it."""

import asyncio
import logging
import os
import sys
from collections import Counter
from collections.abc import Callable
from weakref import WeakValueDictionary

from sqlalchemy import BigInteger, select, update
from sqlalchemy.ext.asyncio import async_sessionmaker, create_async_engine
from sqlalchemy.orm import Mapped, declarative_base, mapped_column
from telegram import Bot, CallbackQuery, InlineKeyboardButton, InlineKeyboardMarkup
from telegram.error import InvalidToken, RetryAfter, TelegramError

import emq.sqlalchemy

QUESTION, CHOICES = "Which fruit is best?", ("🍎", "🍌", "🍒")
os.environ["PTB_TIMEDELTA"] = "true"  # python-telegram-bot then gives `retry_after` as a timedelta.
engine = create_async_engine(os.getenv("DATABASE_URL", "sqlite+aiosqlite:///poll.db"), pool_pre_ping=True)
Base, Session = declarative_base(), async_sessionmaker(engine)
app = emq.App(outbox=emq.sqlalchemy.Outbox(engine, Base.metadata))
chat_locks, connections = WeakValueDictionary[int, asyncio.Lock](), asyncio.Semaphore(16)


class Vote(Base):
    __tablename__ = "votes"
    voter_id: Mapped[int] = mapped_column(BigInteger, primary_key=True)
    choice: Mapped[str]
    job_id: Mapped[str]  # Its first job. Once a worker has run, `emq job count ID` shows it.
    counted: Mapped[bool] = mapped_column(default=False)


class Total(Base):
    __tablename__ = "totals"
    choice: Mapped[str] = mapped_column(primary_key=True)
    votes: Mapped[int] = mapped_column(default=0)


@app.batch(size=100, attempts=10_000)  # The retries outlast a database outage of several days.
async def count(voters: list[int]) -> None:
    """Count a batch of votes in one transaction. A job can run twice, so skip the counted votes."""
    mark = update(Vote).where(Vote.voter_id.in_(voters), ~Vote.counted).values(counted=True)
    async with Session.begin() as session:
        for choice, n in sorted(Counter(await session.scalars(mark.returning(Vote.choice))).items()):
            await session.execute(update(Total).filter_by(choice=choice).values(votes=Total.votes + n))


async def store(taps: list[CallbackQuery]) -> InlineKeyboardMarkup:
    """Commit each person's first vote together with its job, and return buttons that show the totals."""
    choices = {tap.from_user.id: tap.data for tap in reversed(taps)}
    async with Session.begin() as session:
        stored = set(await session.scalars(select(Vote.voter_id).where(Vote.voter_id.in_(choices))))
        jobs = {voter: count.using(transaction=session).prepare(voter) for voter in choices.keys() - stored}
        session.add_all(Vote(voter_id=voter, choice=choices[voter], job_id=jobs[voter].id) for voter in jobs)
        await app.aenqueue_many(jobs.values())
        totals = {total.choice: total.votes for total in await session.scalars(select(Total))}
    buttons = [InlineKeyboardButton(f"{each} {totals[each]}", callback_data=each) for each in CHOICES]
    return InlineKeyboardMarkup.from_row(buttons)


async def receive(bot: Bot, spawn: Callable) -> None:
    """Commit first, and only then acknowledge: Telegram repeats an update until the offset has passed it."""
    offset = None
    while True:
        try:
            updates = await bot.get_updates(offset, timeout=30, allowed_updates=["message", "callback_query"])
            taps = [tap for each in updates if (tap := each.callback_query) and tap.data in CHOICES]
            keyboard = await store(taps)
            offset = updates[-1].update_id + 1 if updates else None  # The next request acknowledges them.
            for tap in taps:
                spawn(reply(tap.from_user.id, tap.answer, "Thanks! Your first vote is the one that counts."))
            for each in updates:
                if (message := each.message) and (message.text or "").startswith("/start"):
                    spawn(reply(message.chat_id, message.reply_text, QUESTION, reply_markup=keyboard))
        except Exception as cause:  # While the database is down, asyncpg raises errors such as OSError.
            logging.warning("Cannot receive updates: %r", cause)
            await asyncio.sleep(cause.retry_after.total_seconds() if isinstance(cause, RetryAfter) else 1)


async def reply(chat_id: int, send: Callable, text: str, **options: object) -> object:
    """Send a chat's replies one at a time, so that its rate limit delays all of them, but no other chat."""
    async with chat_locks.setdefault(chat_id, asyncio.Lock()):
        while True:
            try:
                async with connections:
                    return await send(text, **options)
            except RetryAfter as limit:
                await asyncio.sleep(limit.retry_after.total_seconds())
            except TelegramError as cause:
                return logging.warning("Cannot reply: %r", cause)


async def main() -> None:
    api_url = os.getenv("TELEGRAM_API_URL", "https://api.telegram.org")
    async with Bot(os.getenv("TELEGRAM_TOKEN", ""), f"{api_url}/bot") as bot, asyncio.TaskGroup() as replies:
        async with Session.begin() as session:
            await (await session.connection()).run_sync(Base.metadata.create_all)
            for choice in CHOICES:
                await session.merge(Total(choice=choice))
            # The outbox does not keep a job that has died, so give each uncounted vote a new one.
            uncounted = await session.scalars(select(Vote.voter_id).where(~Vote.counted))
            await app.aenqueue_many(map(count.using(transaction=session).prepare, uncounted))
        await receive(bot, replies.create_task)


if __name__ == "__main__":
    try:
        asyncio.run(main())
    except KeyboardInterrupt:
        sys.exit(130)
    except InvalidToken:  # Its traceback would show the token.
        sys.exit("TELEGRAM_TOKEN must be a valid token from @BotFather.")
