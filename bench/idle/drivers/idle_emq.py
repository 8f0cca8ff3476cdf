"""The idle benchmark's app. BENCH_FEATURES lists what it has besides one task; `cron` may be repeated."""

from __future__ import annotations

import os

import emq

FEATURES = os.environ["BENCH_FEATURES"].split()

outbox = None
if "outbox" in FEATURES:
    from sqlalchemy import MetaData, create_engine

    engine, metadata = create_engine("sqlite:///shop.db"), MetaData()
    outbox = emq.sqlalchemy.Outbox(engine, metadata)
    metadata.create_all(engine)
app = emq.App(outbox=outbox)


def noop() -> None:
    pass


for queue in ("default", "mail", "reports") if "queues" in FEATURES else ("default",):
    app.task(name=queue, queue=queue)(noop)
for number in range(FEATURES.count("cron")):
    app.task(name=f"daily{number}", cron="0 3 * * *")(noop)
