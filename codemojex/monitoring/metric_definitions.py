"""The name, type, labels and help text of every metric. docs/reference/metrics.md is generated from this table."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal


@dataclass(frozen=True, slots=True)
class Definition:
    """One metric. A counter's name omits the ``_total`` suffix, which Prometheus adds."""

    kind: Literal["counter", "gauge", "histogram"]
    help: str
    labels: tuple[str, ...] = ()


def _counter(help: str, *labels: str) -> Definition:
    return Definition("counter", help, labels)


def _gauge(help: str, *labels: str) -> Definition:
    return Definition("gauge", help, labels)


def _histogram(help: str) -> Definition:
    return Definition("histogram", help)


DEPLOYMENT_METRICS = {
    "codemojex_role_down": _gauge(
        "1 while the `bot`, `worker` or `notifier` role is down or stalled.", "role"
    ),
    "codemojex_role_processes": _gauge("Number of live `bot`, `worker` or `notifier` processes.", "role"),
    "codemojex_heartbeat_age_seconds": _gauge(
        "Age of the newest `bot`, `worker` or `notifier` heartbeat; absent if there is no heartbeat.", "role"
    ),
    "codemojex_maintenance": _gauge("1 while maintenance mode is on."),
    "codemojex_indexes_missing": _gauge("Missing database indexes."),
    "codemojex_games_open": _gauge("Games in progress. A count of 100 or more may be a minute old."),
    "codemojex_guesses_unqueued": _gauge("Guesses not yet confirmed as enqueued."),
    "codemojex_guesses_unscored": _gauge("Unscored guesses, including those of paused players."),
    "codemojex_oldest_unscored_guess_seconds": _gauge(
        "Age of the oldest unscored guess, or 0 if there is none."
    ),
    "codemojex_notices_untold": _gauge("Pending notices. One message can deliver several notices."),
    "codemojex_oldest_untold_notice_seconds": _gauge(
        "Age of the oldest pending notice, or 0 if there is none."
    ),
}

PROCESS_METRICS = {
    "codemojex_build_info": _gauge("Always 1; the label is the running version.", "version"),
    "codemojex_ready": _gauge("1 while `/ready` reports the component as ready.", "part"),
    "codemojex_part_restarts": _counter("Restarts of a component after a crash.", "part"),
    "codemojex_database_transactions": _counter("Transactions begun, including reads."),
    "codemojex_database_wait_seconds": _counter(
        "Time spent waiting for a connection or, on SQLite, for other writers."
    ),
    "codemojex_database_repeats": _counter("Transactions retried after a conflict."),
    "codemojex_database_outages": _counter("Transactions abandoned because the database was unavailable."),
    "codemojex_sweep_mended": _counter(
        "Repairs by the sweep: a `guess` was enqueued again, a `game` was ended, or a `notice` was written.",
        "what",
    ),
    "codemojex_sweep_age_seconds": _gauge("Time since the last completed sweep."),
    "codemojex_disk_free_bytes": _gauge(
        "Free disk space for SQLite (`database`) and embedded Valkey (`queue`).", "part"
    ),
    "codemojex_check_failing": _gauge(
        "1 while a check fails or warns: `disk`, `backup disk`, `backups`, the checks of outcomes, "
        "and in a bot also `webhook`, `mini app` and `certificate`.",
        "check",
    ),
    "codemojex_backup_age_seconds": _gauge("Age of the last good daily backup; absent if there is none."),
    "codemojex_certificate_expiry_seconds": _gauge(
        "Time until the first certificate of WEBHOOK_URL and MINIAPP_URL expires; absent if it is unknown."
    ),
}

BOT_METRICS = {
    "codemojex_updates": _counter(
        "Committed updates: `handled`, `refused`, `duplicate`, `ignored`, `unknown`, `poison`, "
        "or `waiting` for a lock or the end of maintenance.",
        "outcome",
    ),
    "codemojex_polls": _gauge("1 if this bot is polling, 0 if it is on standby; absent in webhook mode."),
    "codemojex_intake_age_seconds": _gauge(
        "Time since the last getUpdates reply or committed webhook request."
    ),
    "codemojex_updates_pending": _gauge("Updates pending at Telegram, checked every 20 s."),
    "codemojex_webhook_failure_age_seconds": _gauge(
        "Time since Telegram last failed to post an update; absent if no post has failed."
    ),
    "codemojex_guesses_admitted": _counter("Guesses admitted from chats and the Mini App."),
    "codemojex_bursts": _counter("Bursts sent to the queue."),
    "codemojex_guesses_enqueued": _counter(
        "Guesses sent to the queue: `enqueued`, `duplicate`, `refused`.", "verdict"
    ),
    "codemojex_guesses_resent": _counter("Guesses resent after a lost reply or a temporary error."),
    "codemojex_burst_held": _gauge("Guesses in the burst buffer."),
    "codemojex_burst_failing_seconds": _gauge("How long enqueueing has been failing, or 0 if it is working."),
    "codemojex_taps": _counter("Answers to button taps: `sent`, `dropped`, `failed`.", "outcome"),
    "codemojex_reassured": _counter(
        "Chats notified during an outage that their guesses are delayed but saved."
    ),
    "codemojex_message_age_seconds": _histogram(
        "Time from a message's Telegram timestamp (in whole seconds) to its database commit."
    ),
    "codemojex_admission_seconds": _histogram("Time from a guess's arrival to its database commit."),
}

MINIAPP_METRICS = {
    "codemojex_miniapp_responses": _counter(
        "HTTP responses. The route is an API route's method and path pattern, `static`, or `none` if the request "
        "was rejected before routing. An event stream is counted when it ends.",
        "route",
        "status",
    ),
    "codemojex_miniapp_errors": _counter(
        "Errors by the API's reason. Authentication failures are `auth_missing`, `auth_invalid` and `auth_expired`; "
        "server failures are `internal_error`, `unavailable` and `server_full`. Others appear when they first occur.",
        "reason",
    ),
    "codemojex_miniapp_newcomers": _counter(
        "Session requests of players whom this process has not served for ten minutes: `admitted`, or `refused` "
        "because it was full. A refused page asks again every five to ten seconds, and each attempt counts.",
        "outcome",
    ),
    "codemojex_miniapp_streams": _gauge("Open event streams, about one for each connected player."),
    "codemojex_miniapp_streams_limit": _gauge("The most event streams that this process accepts."),
    "codemojex_miniapp_events": _counter("Snapshots pushed to event streams."),
    "codemojex_miniapp_request_seconds": _histogram(
        "Time taken to answer an API request, except event streams."
    ),
}

WORKER_METRICS = {
    "codemojex_guesses_scored": _counter(
        "Claimed guesses: `scored`, `already` scored, `missing` from the database.", "outcome"
    ),
    "codemojex_games_settled": _counter("Games ended by this worker."),
    "codemojex_queue_wait_seconds": _histogram("Time from admission to the start of scoring."),
    "codemojex_scoring_seconds": _histogram("Time from the start of scoring to the database commit."),
}

NOTIFIER_METRICS = {
    "codemojex_messages": _counter(
        "Send attempts: `sent`, `edited`, `unknown`, `unsent`, `rejected`, `blocked`, `moved`, `vanished`.",
        "outcome",
    ),
    "codemojex_messages_repeated": _counter("Resent messages that may have arrived already."),
    "codemojex_flood_waits": _counter("Sends that Telegram rate limited."),
    "codemojex_send_rate": _gauge("Messages per second that Telegram accepts from all processes together."),
    "codemojex_send_rate_limit": _gauge(
        "The current bot-wide limit in messages per second; 0 means no limit."
    ),
    "codemojex_send_backoffs": _counter(
        "Times this process lowered the limit because several chats got a 429."
    ),
    "codemojex_notices_told": _counter("Notices delivered, including results."),
    "codemojex_chats_waiting": _gauge("Chats that this process knows to have pending messages."),
    "codemojex_reactions": _counter("Reactions added to guesses."),
    "codemojex_send_seconds": _histogram("Time from a send request to Telegram's response."),
    "codemojex_answer_seconds": _histogram(
        "Time from admission to delivery of the result to Telegram. Excludes Mini App guesses, which get no message."
    ),
}

DEFINITIONS = (
    DEPLOYMENT_METRICS | PROCESS_METRICS | BOT_METRICS | MINIAPP_METRICS | WORKER_METRICS | NOTIFIER_METRICS
)
