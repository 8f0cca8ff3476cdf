"""Batch enqueue is idempotent: after an interruption, send the same ids again and each job runs once."""

import asyncio
from collections import Counter
from datetime import timedelta

import emq

app = emq.App()
invoiced_customers: list[int] = []


@app.task(queue="invoices")
async def send_invoice(customer: int) -> None:
    invoiced_customers.append(customer)


async def main() -> None:
    burst = [send_invoice.job(customer) for customer in range(1_000)]  # create the ids once, and keep them
    async with emq.connect(app.url) as conn:
        queue = conn.queue("invoices")

        # Simulate an interrupted attempt: 400 jobs arrived and ran, but the producer never learned which.
        await emq.send_until_landed(queue, burst[:400])
        await emq.Worker(queue, emq.tasks(app)).run(until_empty=True)

        # Send the whole burst again. This call also retries by itself if the connection fails.
        verdicts = Counter(await emq.send_until_landed(queue, burst, within_s=timedelta(seconds=30)))
        print(verdicts[emq.DUPLICATE], "duplicate,", verdicts[emq.ENQUEUED], "enqueued")

        await emq.Worker(queue, emq.tasks(app)).run(until_empty=True)
        print(len(invoiced_customers), "invoices for", len(set(invoiced_customers)), "customers")


if __name__ == "__main__":
    asyncio.run(main())
