"""An app whose tasks die in real processes. Each hook appends the death to a file."""

import os
import signal
from pathlib import Path

import emq

app = emq.App()


@app.task
def note_death(job: emq.SyncJob, report: Path) -> None:
    with report.open("a") as file:
        file.write(f"{job.death.id} died: {job.death.error}\n")


@app.task(attempts=1, process=True, on_dead=note_death)
def kill_child(report: Path) -> None:
    os.kill(os.getpid(), signal.SIGKILL)


@app.task(attempts=1, on_dead=note_death)
def kill_worker(report: Path) -> None:
    os.kill(os.getpid(), signal.SIGKILL)
