"""A CPU-bound task in child processes, with a hard time limit."""

import asyncio
import math
import os
from datetime import timedelta

import emq

app = emq.App()


@app.task(queue="primes", process=True, timeout=timedelta(seconds=2), attempts=1)
def count_primes(below: int) -> int:
    return sum(all(n % divisor for divisor in range(2, math.isqrt(n) + 1)) for n in range(2, below))


async def main() -> None:
    async with emq.connect(app.url) as conn:
        handles = {below: await count_primes.aenqueue(below) for below in (10**12, 10_000)}

        options = emq.WorkerOptions(concurrency=os.cpu_count())
        await emq.Worker(conn.queue("primes"), emq.tasks(app), options=options).run(until_empty=True)

        for below, handle in handles.items():
            try:
                print(f"below {below}: {await handle.result()} primes")
            except emq.Died as error:
                print(f"below {below}: {error.reason}")


if __name__ == "__main__":  # required: each child process imports this file
    asyncio.run(main())
