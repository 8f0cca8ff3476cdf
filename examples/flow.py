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
    children = await job.children()
    return sum(count_words.decode_result(result) for result in children.results.values())


async def main() -> None:
    async with emq.connect(app.url) as conn:
        queue = conn.queue("books")
        id, payload = add_up.job()
        flow = emq.Flow((id, payload), [count_words.job(text) for text in CHAPTERS])
        await emq.send_until_landed(queue.flows, [flow])

        await emq.Worker(queue, emq.tasks(app)).run(until_empty=True)

        print(await add_up.async_handle(id).result(), "words")


if __name__ == "__main__":
    asyncio.run(main())
