"""A Telegram poll that counts each person's vote exactly once. Run `bot.py`, and `bot.py worker` beside it."""

import asyncio
import logging
import os
import sys
from collections import Counter

from sqlalchemy import BigInteger, exc, select, update
from sqlalchemy.ext.asyncio import async_sessionmaker, create_async_engine
from sqlalchemy.orm import Mapped, declarative_base, mapped_column
from telegram import Bot, CallbackQuery, InlineKeyboardButton, InlineKeyboardMarkup, Message, error

import emq

QUESTION, CHOICES = "Which fruit is best?", ("🍎", "🍌", "🍒")
engine = create_async_engine(os.getenv("DATABASE_URL", "sqlite+aiosqlite:///poll.db"))
Base, Session = declarative_base(), async_sessionmaker(engine)


class Vote(Base):
    __tablename__ = "votes"
    voter_id: Mapped[int] = mapped_column(BigInteger, primary_key=True)
    choice: Mapped[str]
    job_id: Mapped[str] = mapped_column(unique=True)
    counted: Mapped[bool] = mapped_column(default=False, index=True)


class Total(Base):
    __tablename__ = "totals"
    choice: Mapped[str] = mapped_column(primary_key=True)
    votes: Mapped[int] = mapped_column(default=0)


async def receive(bot: Bot) -> None:
    """Commit first, and only then acknowledge: Telegram repeats an update until the offset has passed it."""
    offset = None
    while True:
        try:
            updates = await bot.get_updates(offset, timeout=30, allowed_updates=["message", "callback_query"])
            taps = [tap for each in updates if (tap := each.callback_query) and tap.data in CHOICES]
            await store(taps)
            offset = updates[-1].update_id + 1 if updates else None  # The next request acknowledges them.
            thanks = [tap.answer("Thanks! Your first vote is the one that counts.") for tap in taps]
            polls = [show_poll(each.message) for each in updates if each.message]
            for reply in await asyncio.gather(*thanks, *polls, return_exceptions=True):
                if isinstance(reply, Exception):
                    logging.warning("Cannot reply: %r", reply)
        except (error.TelegramError, exc.DBAPIError) as cause:
            logging.warning("Cannot receive updates: %s", cause)
            await asyncio.sleep(1)


async def store(taps: list[CallbackQuery]) -> None:
    """Commit each person's first vote with the id of its job. An update that arrives again adds nothing."""
    choices = {tap.from_user.id: tap.data for tap in reversed(taps)}
    async with Session.begin() as session:
        stored = await session.scalars(select(Vote.voter_id).where(Vote.voter_id.in_(choices)))
        for voter_id in choices.keys() - set(stored):
            session.add(Vote(voter_id=voter_id, choice=choices[voter_id], job_id=emq.mint("JOB")))


async def show_poll(message: Message) -> None:
    if message.text and message.text.startswith("/start"):
        async with Session() as session:
            totals = {total.choice: total.votes for total in await session.scalars(select(Total))}
        buttons = [InlineKeyboardButton(f"{each} {totals[each]}", callback_data=each) for each in CHOICES]
        await message.reply_text(QUESTION, reply_markup=InlineKeyboardMarkup.from_row(buttons))


async def flush(queue: emq.Queue) -> None:
    """Keep sending the uncounted votes as one burst. A job that the queue already has is a `duplicate`.

    This one rule recovers from a lost reply, a bot that died after its commit, and an emptied queue server.
    """
    while True:
        try:
            async with Session() as session:
                job_ids = await session.scalars(select(Vote.job_id).where(~Vote.counted).limit(1000))
            burst = [(job_id, "") for job_id in job_ids]  # The row has the data, so the payload is empty.
            if burst and (refusals := set(await queue.enqueue_many(burst)) - {emq.ENQUEUED, emq.DUPLICATE}):
                logging.warning("The queue refused votes: %s", refusals.pop())
        except (emq.EmqError, exc.DBAPIError) as cause:
            logging.warning("Cannot enqueue votes: %s", cause)
        await asyncio.sleep(1)


async def count(jobs: list[emq.HeldJob]) -> None:
    """Count a batch while the worker extends its leases. A job can run twice, so skip the counted votes."""
    mark = update(Vote).where(Vote.job_id.in_(job.id for job in jobs), ~Vote.counted).values(counted=True)
    async with Session.begin() as session:
        for choice, n in sorted(Counter(await session.scalars(mark.returning(Vote.choice))).items()):
            await session.execute(update(Total).filter_by(choice=choice).values(votes=Total.votes + n))


async def main() -> None:
    async with emq.connect(os.getenv("REDIS_URL", "redis://127.0.0.1:6379"), within_s=None) as conn:
        if sys.argv[1:] == ["worker"]:
            # A job that keeps failing becomes a dead letter. Delete it soon, so that `flush` can replace it.
            options = emq.WorkerOptions(keep_dead_ms=60_000)
            await emq.Worker(conn.queue("votes"), batch=count, options=options).run()
            return
        async with engine.begin() as connection:
            await connection.run_sync(Base.metadata.create_all)
        async with Session.begin() as session:
            for choice in CHOICES:
                await session.merge(Total(choice=choice))
        api_url = os.getenv("TELEGRAM_API_URL", "https://api.telegram.org")
        async with Bot(os.getenv("TELEGRAM_TOKEN", ""), f"{api_url}/bot") as bot:
            await asyncio.gather(receive(bot), flush(conn.queue("votes")))


if __name__ == "__main__":
    try:
        asyncio.run(main())
    except KeyboardInterrupt:
        sys.exit(130)
    except error.InvalidToken:  # Its traceback would show the token.
        sys.exit("TELEGRAM_TOKEN must be a valid token from @BotFather.")
