"""The whole messages of the log events whose arguments supply words of the sentence.

The reference prints these instead of the call's format string, so that an operator can find a line from the log.
`…` stands for a value, such as a name, a number or an error.
"""

_ENDINGS = ("exited with status …", "was killed by signal …")

WORDINGS = {
    "emq.flows.check_failed": [
        f"cannot check the {subject} of …: …"
        for subject in ("waiting parents", "ordered lanes", "dead letters")
    ],
    "emq.jobs.ended": [
        f"… {verb} after … s" for verb in ("succeeded", "failed", "was interrupted", "was postponed for … s")
    ],
    "emq.jobs.started": ["started JOB… in queue …", "started … jobs from … on in queue …"],
    "emq.outbox.backlog": ["the outbox has a backlog; unsent rows: …, the oldest for … s"],
    "emq.server.recovered": ["…: the server is available again", "…: … works again"],
    "emq.tasks.error": [
        "task error: …. Such jobs are kept, because another worker may be able to run them",
        "task error: …. Such jobs fail their attempts",
    ],
    "emq.work.awaiting_change": [
        f"the worker {ending}; it restarts when a file changes" for ending in _ENDINGS
    ],
    "emq.work.batch_doubtful": [
        "… seems to take a list of jobs; add --batch N",
        "… seems to take one job; remove --batch",
    ],
    "emq.work.restarting": [
        *(f"worker process … {ending}; restarting in … s" for ending in _ENDINGS),
        "cannot start a worker process: …; restarting in … s",
    ],
    "emq.work.retired_failed": [f"worker process … {ending} after it was replaced" for ending in _ENDINGS],
    "emq.work.shutdown_failed": [f"shutdown failed: worker process … {ending}" for ending in _ENDINGS],
    "emq.work.started": ["working on … at …, with an outbox", "working on … at …, without an outbox"],
    "emq.work.stuck": [
        "this process is stuck, because its event loop is blocked; exiting",
        "this process is stuck, because a handler that timed out or was cancelled is still running; …",
    ],
    "emq.worker.isolating": [
        f"running … {manner} because its lease expired on earlier runs"
        for manner in ("alone", "as the only suspect in this process")
    ],
    "emq.worker.timeout": ["the handler took longer than … ms for …, and is cancelled. It waited here:\n…"],
    "emq.worker.unknown_ids": [
        "invalid batch result: the handler returned … ids that it was not given, such as …; "
        "the jobs missing from its result are retried"
    ],
}
