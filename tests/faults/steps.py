"""The named steps on the path of a guess, and where each one is in the code."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Seam:
    """A step, and the call before or after which a process has reached it.

    Attributes:
        who: the process that takes this step.
        target: ``module:attribute`` or ``module:Class.method``, as the caller looks it up.
        edge: before or after the call.
        description: the state of the system at this step, for reports.
        within: if set, the step counts only during a call to this other target.
    """

    step: str
    who: str
    target: str
    edge: str
    description: str
    within: str = ""


SEAMS = (
    Seam("received", "bot", "codemojex.bot.intake:Intake.handle", "before", "updates have arrived"),
    Seam(
        "in_transaction",
        "bot",
        "codemojex.bot.intake:Intake._handle_all",
        "after",
        "guesses are written, nothing is committed",
    ),
    Seam("committed", "bot", "codemojex.scoring.bursts:Bursts.add", "before", "committed, not acknowledged"),
    Seam(
        "buffered",
        "bot",
        "codemojex.scoring.bursts:Bursts.add",
        "after",
        "in the burst buffer, not acknowledged",
    ),
    Seam(
        "acknowledging",
        "bot",
        "codemojex.bot.polling:UpdateSource.fetch",
        "before",
        "about to acknowledge the updates",
    ),
    Seam(
        "flushing",
        "bot",
        "codemojex.scoring.guess_lanes:GuessLanes.enqueue_many",
        "before",
        "a burst is about to be sent",
    ),
    Seam(
        "flush_sent",
        "bot",
        "emq.connection.wire:Wire._write",
        "after",
        "the burst is sent, no reply is read",
        within="codemojex.scoring.guess_lanes:GuessLanes.enqueue_many",
    ),
    Seam(
        "flush_doubtful",
        "bot",
        "codemojex.scoring.bursts:Bursts._pause",
        "before",
        "the connection broke: the burst is partly enqueued, or its reply was lost",
    ),
    Seam(
        "landed",
        "bot",
        "codemojex.play.admission.enqueued:mark_enqueued",
        "before",
        "verdicts are read, `enqueued_at` is not written",
    ),
    Seam("claimed", "worker", "codemojex.scoring.worker:ScoreWorker._score", "before", "jobs are claimed"),
    Seam(
        "scored",
        "worker",
        "codemojex.scoring.worker:ScoreWorker._write",
        "after",
        "scores are written, nothing is committed",
    ),
    Seam(
        "settling",
        "worker",
        "codemojex.scoring.worker:ScoreWorker._settle",
        "before",
        "a crack is committed, its game is open",
    ),
    Seam(
        "settled",
        "worker",
        "codemojex.scoring.worker:ScoreWorker._settle",
        "after",
        "the game is closed, the job is not completed",
    ),
    Seam(
        "scores_committed",
        "worker",
        "codemojex.scoring.worker:ScoreWorker._count",
        "before",
        "scores are committed, jobs are not completed",
    ),
    Seam(
        "completing",
        "worker",
        "emq.worker.settling.completer:Completer._send",
        "before",
        "jobs are about to be completed",
    ),
    Seam(
        "completed",
        "worker",
        "emq.worker.settling.completer:Completer._send",
        "after",
        "jobs are completed",
    ),
    Seam(
        "announcing",
        "worker",
        "codemojex.outbound.wakeups:announce",
        "before",
        "notices are committed, no notifier has been woken",
    ),
    Seam(
        "announced",
        "worker",
        "codemojex.outbound.wakeups:announce",
        "after",
        "the queue has the wake-up",
    ),
    Seam(
        "notice_claimed",
        "bot",
        "codemojex.outbound.wakeups:NoticeIntake._wake_chats",
        "after",
        "a wake-up is claimed, nothing is marked",
    ),
    Seam(
        "taken",
        "bot",
        "codemojex.outbound.send:deliver",
        "before",
        "a message is claimed, but not sent",
    ),
    Seam(
        "unanswered",
        "bot",
        "codemojex.outbound.send:deliver",
        "after",
        "Telegram has the message, its answer was lost",
    ),
    Seam(
        "answered",
        "bot",
        "codemojex.outbound.send:deliver",
        "after",
        "Telegram has answered, nothing is recorded",
    ),
    Seam(
        "told", "bot", "codemojex.outbound.claims:Outbox.settle", "after", "the guess is marked as delivered"
    ),
)
# The steps that only a guess from the Mini App takes.
APP_SEAMS = (
    Seam(
        "app_received",
        "bot",
        "codemojex.play.actions.runner:Runner.submit",
        "before",
        "a request has arrived",
    ),
    Seam(
        "app_in_transaction",
        "bot",
        "codemojex.play.actions.miniapp.guesses:submit",
        "after",
        "the guess is written, but not committed",
    ),
    Seam(
        "publishing",
        "worker",
        "codemojex.process.change_relay:ChangeRelay._send",
        "before",
        "the score is committed, and no bot has been woken",
    ),
    Seam(
        "pushing", "bot", "codemojex.miniapp.push.hub:Hub.read", "after", "a snapshot is read, but not sent"
    ),
)
BY_STEP = {seam.step: seam for seam in SEAMS}
