"""A flow: count the words of each chapter in parallel, then add up the counts."""

import asyncio

import emq

CHAPTERS = ["It was a dark night", "The queue was empty", "Then a job arrived"]

app = emq.App()


@app.task(queue="books")
async def count_words(text: str) -> int:
    return len(text.split())


@app.task(queue="books")
async def add_up(job: emq.HeldJob) -> int:
    return sum(await job.results(count_words))


async def main() -> None:
    handle = await add_up.prepare().after(*map(count_words.prepare, CHAPTERS)).aenqueue()

    async with emq.connect(app.url) as conn:  # in place of `emq work flow:app --until-empty`
        await emq.Worker(conn.queue("books"), emq.tasks(app)).run(until_empty=True)

    print(await handle.result(), "words")


if __name__ == "__main__":
    asyncio.run(main())
