"""The intended breaks of programs that follow the previous release's manual. Each has an upgrade step."""

from __future__ import annotations

from dataclasses import dataclass

GAME, EMQ = "CHANGELOG.md", "docs/emq/changelog.md"


@dataclass(frozen=True)
class Edit:
    """What a reader who follows an upgrade step changes in the examples of one page of the previous release."""

    page: str
    replacements: dict[str, str]
    error: str
    """A part of the error that the unchanged page gets, which names the remedy."""


@dataclass(frozen=True)
class Break:
    """A name or behaviour that is gone.

    Attributes:
        step: text that identifies the upgrade step in the current release's section of ``changelog``.
        edits: empty if no example of the previous release needs the step.
    """

    changelog: str
    step: str
    edits: tuple[Edit, ...] = ()


BREAKS: list[Break] = [
    Break(GAME, "If it is in UTF-32 or unmarked UTF-16, save it as UTF-8"),
    Break(GAME, "Each setting must be written as `NAME=value`"),
    Break(GAME, "A value must be on one line, without invisible characters"),
    Break(GAME, "the text that `broadcast -` reads must also be in UTF-8"),
    Break(GAME, "If a script runs `db downgrade`, add `--to VERSION` and `--yes`"),
    Break(GAME, "`db downgrade` no longer returns to 0.1.0 or 0.2.0"),
    Break(GAME, "`lib/codemojex` under your `PREFIX` is a folder"),
    Break(GAME, "`play --secret` with emojis from a larger keyboard"),
    Break(GAME, "use these names from early releases, replace them"),
    Break(GAME, "With Compose, first add `COMPOSE_PROJECT_NAME"),
    Break(GAME, "If `codemojex settings --effective` refuses shell syntax"),
    Break(GAME, "If a script passes part of a name"),
    Break(GAME, "If another account reads the settings file"),
    Break(GAME, "If `BACKUP_DIR` is unset or empty"),
    Break(GAME, "run `codemojex db accept` before you start the bot"),
    Break(GAME, "whose parent folder does not exist, create that folder first"),
    Break(GAME, "A new bot keeps every game"),
    Break(GAME, "To keep a new `before-*.backup`"),
    Break(GAME, "Only a running bot now ends expired games"),
    Break(GAME, "If a game flow expects today's puzzle"),
    Break(GAME, "If you use `codemojex console` without `CONSOLE_TOKEN`"),
    Break(GAME, "If you run the image without a volume"),
    Break(GAME, "If a script pauses a player who has not yet written"),
    Break(GAME, "To see every queue on the server in `queue console`"),
    Break(GAME, "If a game flow uses `LeakScan` with the default secret"),
    Break(EMQ, "gevent's `patch_all()` in a module that the worker imports"),
    Break(EMQ, "`emq.django.outbox` in `TENANT_APPS` |"),
    Break(EMQ, "The test server's host and port on Windows"),
    Break(EMQ, "A raw handler that returns exceptions"),
    Break(EMQ, "An `emq.App`'s `enqueue` inside `atomic`, which"),
    Break(EMQ, "`emq queues --check` on a new server"),
    Break(EMQ, "check the server's `maxmemory-policy`"),
    Break(EMQ, "If your workers log `emq.worker.permissions_missing`"),
    Break(EMQ, "One project's workers for another project's jobs"),
    Break(EMQ, "A test that loads the pytest plugin"),
    Break(EMQ, "Django's `enqueue` inside `atomic` without `OUTBOX`"),
    Break(EMQ, "A Django cache in the queue's database |"),
    Break(EMQ, "A long task with `attempts=1`"),
    Break(EMQ, "The console on loopback without a token"),
    Break(
        EMQ,
        "`@emq.task`, `emq.Task`",
        edits=(
            Edit(
                "docs/emq/low-level.md",
                {
                    "@emq.task\n": 'app = emq.App("redis://127.0.0.1:6379")\n\n@app.task(queue="mail")\n',
                    'invite.enqueue(mail, "Ada")': 'invite.aenqueue("Ada")',
                },
                error="decorate the function with @app.task",
            ),
        ),
    ),
    Break(EMQ, "An argument that caused `emq.tasks.argument_changed`"),
    Break(EMQ, "A form with a repeated field as an argument"),
    Break(EMQ, '`--lane ""` in a command'),
    Break(EMQ, "`emq drain --lane` with"),
    Break(EMQ, "`emq.console.Site(conn, [])`"),
    Break(EMQ, "A positional number in `Again`, `Later`,"),
    Break(EMQ, "A backoff function of your own"),
    Break(EMQ, "Two functions with one task name,"),
    Break(EMQ, "A second `@app.task` or `@options` that"),
    Break(EMQ, "A value other than `True` or"),
    Break(EMQ, "A decorator above the `@app.task` or"),
    Break(EMQ, "A cron step that exceeds its"),
    Break(EMQ, "A session with several binds for"),
    Break(EMQ, "One `key` for two tasks on"),
    Break(EMQ, "One task's `handle(id)` for the jobs"),
    Break(EMQ, "`handle.refused` after `app.enqueue_many`"),
    Break(EMQ, "`result()` in a task, for an"),
    Break(EMQ, "`await task.run(job, arguments)`"),
    Break(EMQ, "`emq.HeldJob` in a `def` task"),
    Break(EMQ, "`emq.from_thread(job.source.enqueue(...))`"),
    Break(EMQ, "`emq.from_thread` with another coroutine"),
    Break(EMQ, "A function that wraps or calls `emq.tasks(...)`"),
    Break(EMQ, "A worker's middleware that decodes the whole payload"),
    Break(EMQ, "`queue.enqueue(payload, key=...)`"),
    Break(EMQ, "`emq.Worker(conn, name, each=handler)`"),
    Break(EMQ, "`emq.queue.metrics`, `of_queue(conn, name)`"),
    Break(EMQ, "`emq.Jobs`, `emq.Kind`, `queue.queue`"),
    Break(EMQ, "`emq.lease_node`, `emq.NodeLease`"),
    Break(EMQ, "An import from a module that the manual does not show"),
]
