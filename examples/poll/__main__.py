"""Run the poll bot and its worker against the simulated Telegram and a temporary queue server."""

import asyncio
import contextlib
import os
import random
import sys
from collections import Counter
from collections.abc import AsyncIterator
from pathlib import Path
from tempfile import TemporaryDirectory

from codemojex.local.telegram import LocalTelegram, Message, Person
from emq.testing import queue_server

BOT = Path(__file__).with_name("bot.py")
WORKER = ("-m", "emq", "work", "bot:app", "--log-level=warning")
VOTERS = 200


async def main(folder: str, queue_url: str) -> None:
    async with LocalTelegram() as telegram:
        settings = {
            "TELEGRAM_TOKEN": telegram.token,
            "TELEGRAM_API_URL": telegram.url,
            "REDIS_URL": queue_url,
            "DATABASE_URL": f"sqlite+aiosqlite:///{folder}/poll.db",
            "no_proxy": "127.0.0.1",
        }
        voters = [telegram.person(f"Voter {number}") for number in range(VOTERS)]
        group = telegram.group("Fruit", voters, known=True)
        async with running(settings, BOT.name), asyncio.timeout(120):
            await voters[0].say(group, "/start")
            poll = await group.wait_for(lambda message: bool(message.keyboard), timeout_s=120)
            async with running(settings, *WORKER):  # The bot has created the tables by now.
                await vote(voters, poll)


async def vote(voters: list[Person], poll: Message) -> None:
    """Let everyone tap twice, and show the poll until it has counted them all."""
    choices = Counter(dict.fromkeys(totals(poll), 0))
    for voter in voters:
        choices[choice := random.choice(list(choices))] += 1
        await voter.press(poll, choice)
        await voter.press(poll, choice)
    print(f"{poll.text}\n{VOTERS} people tap twice each:", *(f"{key} {n}" for key, n in choices.items()))

    while (counted := await read_totals(voters[0])) != choices:  # noqa: ASYNC110 (another process counts)
        await asyncio.sleep(1)
    print("The bot has counted:      ", *(f"{key} {n}" for key, n in counted.items()))


async def read_totals(person: Person) -> dict[str, int]:
    """Ask for the poll in a private chat, and return what it shows."""
    request = await person.start()
    return totals(await person.wait_for(lambda message: message.message_id > request.message_id))


def totals(poll: Message) -> dict[str, int]:
    return {key["callback_data"]: int(key["text"].split()[-1]) for key in poll.keyboard[0]}


@contextlib.asynccontextmanager
async def running(settings: dict[str, str], *arguments: str) -> AsyncIterator[None]:
    """Run Python in the bot's folder during the block, and then kill it, which is always safe."""
    process = await asyncio.create_subprocess_exec(
        sys.executable, *arguments, cwd=BOT.parent, env=os.environ | settings
    )

    async def fail_on_exit() -> None:
        raise RuntimeError(f"python {' '.join(arguments)} exited early, with status {await process.wait()}")

    try:
        async with asyncio.TaskGroup() as tasks:
            watch = tasks.create_task(fail_on_exit())
            yield
            watch.cancel()
    finally:
        with contextlib.suppress(ProcessLookupError):
            process.kill()
        await process.wait()


if __name__ == "__main__":
    with TemporaryDirectory() as folder, queue_server() as url:
        asyncio.run(main(folder, url))
