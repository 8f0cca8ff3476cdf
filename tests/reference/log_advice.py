"""The "What to do" column of the log event reference, for events whose message does not already say."""

_DATABASE = "Restore the database; `error` has the cause and the fix. Nothing is lost."
_QUEUE = "Restore the queue server. Nothing is lost."
_QUEUE_OR_ACL = "Restore the queue server, or give its user access to `codemojex:*`."
_SHARED_TOKEN = "If it repeats, another deployment uses this token. Give each its own."
_BOT_API = "Check what is answering at `TELEGRAM_API_URL`."
_SECRET = "Give all bots the same `WEBHOOK_SECRET`. Requests from strangers need no action."
_BUG = "Report it as a bug."

ADVICE = {
    "admins.lookup_failed": "The sender is treated as an ordinary member this time, and can try again.",
    "backup.delete_failed": "Delete the file, or let the bot's user delete it.",
    "backup.failed": "`error` has the cause and the fix. Earlier backups are kept.",
    "burst.database_unavailable": _DATABASE,
    "burst.queue_unavailable": _QUEUE,
    "burst.refused": "A queue key has the wrong type, or the user lacks a permission. The guess is retried.",
    "clock.jump_accepted": "If the new time is wrong, correct the clock. Only a backup has what retention deleted.",
    "clock.jumped": "If `system_time` is wrong, correct the clock within the hour. Otherwise no action is needed.",
    "clock.skew": "Run NTP.",
    "delay_notice.failed": _DATABASE,
    "delay_notice.sent": f"Enqueueing has failed for three seconds. {_QUEUE}",
    "emq.http.listener_full": "Limit connections at the proxy, or raise the [open-file limit](limits.md#listeners).",
    "heartbeat.write_failed": "Check the database. Until then, this process appears as lost.",
    "miniapp.button_rejected": "Set `MINIAPP_URL` to a public HTTPS address. The message was sent without the button.",
    "miniapp.database_unavailable": _DATABASE,
    "miniapp.membership_lookup_failed": "If it keeps failing for one group, make the bot an admin there.",
    "miniapp.prepare_share_failed": "The player shares a link instead.",
    "miniapp.request_failed": _BUG,
    "miniapp.subscription_failed": "Restore the queue server, or let its user subscribe to the guess queue's channels.",
    "notice.render_failed": "After a rollback, start the newer version to send it. Otherwise report it as a bug.",
    "polling.database_unavailable": _DATABASE,
    "polling.failed": "Check the network if it continues. Telegram keeps updates for a day.",
    "polling.standby": "Nothing, if the other process is yours. This one takes over when it stops.",
    "polling.updates_repeated": _BOT_API,
    "polling.webhook_conflict": _SHARED_TOKEN,
    "process.part_crashed": _BUG,
    "queue.owner_unknown": "Free memory on the queue server, or give its user access to the keys of all three queues.",
    "queue.shards_unknown": _QUEUE_OR_ACL,
    "rate_limit.backoff": "Normal under load. If it repeats, set `TELEGRAM_MAX_RATE` just below `per_second`.",
    "rate_limit.local": f"{_QUEUE_OR_ACL} It does not matter with a single sending process.",
    "retention.deleted": "The event has a count per table. Raise the `*_KEPT_DAYS` settings to keep more.",
    "scoring.batch_split": "If it continues, look for the error with `codemojex queue dead cm`.",
    "scoring.database_unavailable": _DATABASE,
    "scoring.guess_missing": "If two deployments share a queue, give each its own `GUESS_QUEUE` and `NOTIFY_QUEUE`.",
    "send.chat_locked": "End the transaction that holds the lock, often an idle `psql`. Other chats are unaffected.",
    "send.claim_expired": "The process or the database is overloaded. Give it more CPU.",
    "send.optional_call_failed": "Results are unaffected. Pinning and deleting need admin rights in the group.",
    "settings.unknown_in_environment": "Check the spelling; `meant` has the closest setting.",
    "settings.unknown_in_file": "Check the spelling; `meant` has the closest setting.",
    "startup.telegram_unreachable": "Check the network, or `TELEGRAM_API_URL`.",
    "startup.waiting_for_bot": "Start the bot with the same settings, or set `TELEGRAM_TOKEN` for this worker.",
    "sweep.lost_guesses_enqueued": "Check the queue server's persistence and `maxmemory-policy`.",
    "update.invalid": _BOT_API,
    "update.quarantined": f"`codemojex updates list` has the error. {_BUG}",
    "webhook.bad_request": "Check that your proxy forwards request bodies unchanged.",
    "webhook.database_unavailable": _DATABASE,
    "webhook.lost": _SHARED_TOKEN,
    "webhook.secret_missing": _SECRET,
    "webhook.secret_wrong": _SECRET,
    "webhook.set_failed": "`WEBHOOK_URL` needs HTTPS, a public host name, and port 443, 80, 88 or 8443.",
    "emq.console.request_failed": _BUG,
    "emq.server.unavailable": "Restore the queue server. It is logged once per outage, and retries continue.",
}
