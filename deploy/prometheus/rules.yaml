# Prometheus alerting rules. Severity "page" means that players are affected; "ticket" can wait for working hours.
# docs/reference/alerts.md is generated from this file by `make docs`.
groups:
  - name: codemojex
    rules:
      - alert: RoleDown
        expr: max by (role) (codemojex_role_down) == 1
        for: 1m
        labels:
          severity: page
        annotations:
          summary: A role has no working process
          description: "Run `codemojex doctor` to see when the {{ $labels.role }} was last seen. Check the process's log and restart it."
      - alert: MaintenanceOn
        expr: max(codemojex_maintenance) == 1
        for: 15m
        labels:
          severity: page
        annotations:
          summary: Maintenance mode is still on
          description: "Incoming messages are being held. Run `codemojex maintenance off`, or silence this alert during planned work."
      - alert: NobodyTakesUpdates
        expr: max(codemojex_ready{part="updates"}) < 1 or absent(codemojex_ready{part="updates"})
        for: 2m
        labels:
          severity: page
        annotations:
          summary: No bot is receiving updates
          description: "Start a bot. If one is running, its `/ready` endpoint shows the reason. Telegram keeps updates for a day."
      - alert: NobodyScores
        expr: max(codemojex_ready{part="worker"}) < 1 or absent(codemojex_ready{part="worker"})
        for: 2m
        labels:
          severity: page
        annotations:
          summary: No worker is claiming guesses
          description: "Start a worker. If one is running, its `/ready` endpoint shows the reason."
      - alert: DatabaseAway
        expr: min(codemojex_ready{part="database"}) < 1
        for: 2m
        labels:
          severity: page
        annotations:
          summary: The database is unavailable or rejects writes
          description: "See `/ready` for the error and restore access. Processes reconnect, and Telegram resends unacknowledged updates."
      - alert: QueueAway
        expr: min(codemojex_ready{part="queue"}) < 1
        for: 2m
        labels:
          severity: page
        annotations:
          summary: The queue server is unavailable or rejects guesses
          description: "Check the server, its memory and `maxmemory-policy`. Guesses wait in the database and are enqueued again automatically."
      - alert: MiniAppFailing
        expr: sum(rate(codemojex_miniapp_errors_total{reason=~"internal_error|unavailable|server_full"}[5m])) > 0.05 * sum(rate(codemojex_miniapp_responses_total{route!="static"}[5m]))
        for: 5m
        labels:
          severity: page
        annotations:
          summary: More than 5% of the Mini App's API requests fail on the server
          description: "Check `codemojex_miniapp_errors_total` for the reason. `server_full` means that the bot is overloaded and refuses newcomers. For any other, check `/ready` and the bot's log."
      - alert: DiskFull
        expr: min by (part) (codemojex_disk_free_bytes) < 500e6
        for: 2m
        labels:
          severity: page
        annotations:
          summary: SQLite or embedded Valkey has less than 500 MB of free disk space
          description: "Delete old logs, backups and `queue/appendonlydir.unreadable-*` folders. Never delete a `-wal` file. No guesses can be processed while the disk is full."
      - alert: WebhookFailing
        expr: max(codemojex_check_failing{check="webhook"}) == 1
        for: 2m
        labels:
          severity: page
        annotations:
          summary: Requests to WEBHOOK_URL do not arrive at the bot
          description: "Run `codemojex doctor` and correct the proxy. If the proxy answers 200 by itself, every update is lost."
      - alert: MiniAppUnreachable
        expr: max(codemojex_check_failing{check="mini app"}) == 1
        for: 2m
        labels:
          severity: page
        annotations:
          summary: MINIAPP_URL does not serve the Mini App
          description: "Run `codemojex doctor`, then check the proxy and its certificate."
      - alert: PlayersUnserved
        expr: max by (check) (codemojex_check_failing{check=~"diverted updates|failed updates|unscored guesses|missing replies|failed app requests"}) == 1
        for: 2m
        labels:
          severity: page
        annotations:
          summary: Most of the latest players are not served
          description: "Run `codemojex doctor`, which gives the cause and the fix under `{{ $labels.check }}`."
      - alert: GamesOverdue
        expr: max(codemojex_check_failing{check="overdue games"}) == 1
        for: 6m
        labels:
          severity: page
        annotations:
          summary: Games stay open after their time is up
          description: "Run `codemojex doctor`, and check the bot's log for failed polls, deliveries or sweeps."
      - alert: MessagesLate
        expr: histogram_quantile(0.9, sum by (le) (rate(codemojex_message_age_seconds_bucket[5m]))) > 10
        for: 5m
        labels:
          severity: page
        annotations:
          summary: Incoming message delay (p90) is above 10 s
          description: "Check the database's commit latency, then the bot's CPU usage. After downtime, this alert resolves on its own."
      - alert: AnswersLate
        expr: histogram_quantile(0.9, sum by (le) (rate(codemojex_answer_seconds_bucket[5m]))) > 10 or histogram_quantile(0.9, sum by (le) (rate(codemojex_queue_wait_seconds_bucket[5m]))) > 10
        for: 5m
        labels:
          severity: page
        annotations:
          summary: Chat reply latency or the wait for scoring (p90) is above 10 s
          description: "Compare the latency histograms on the dashboard to find the slow stage."
      - alert: UpdatesWait
        expr: max(codemojex_updates_pending) > 1000
        for: 2m
        labels:
          severity: page
        annotations:
          summary: More than 1,000 updates are pending at Telegram
          description: "Check the bot's `/ready`. Either Telegram cannot reach the webhook, or the database cannot keep up."
      - alert: ScoresStop
        expr: sum(rate(codemojex_guesses_admitted_total[5m])) > 0 unless sum(rate(codemojex_guesses_scored_total{outcome="scored"}[5m])) > 0
        for: 2m
        labels:
          severity: page
        annotations:
          summary: Guesses arrive, but none are scored
          description: "Check `codemojex queue queues` for a paused queue, then the workers' logs."
      - alert: PlayersWait
        expr: max(codemojex_oldest_untold_notice_seconds) > 300
        for: 2m
        labels:
          severity: page
        annotations:
          summary: An outgoing message has been pending for 5 minutes
          description: "Check `codemojex_messages_total` by outcome. If a single chat is rate limited, the alert resolves on its own. If nothing is sent, check the network."
      - alert: QueueProblem
        expr: max by (queue, kind) (emq_problems) > 0
        for: 2m
        labels:
          severity: page
        annotations:
          summary: A queue's jobs hang, fail, pile up or have no worker
          description: "Run `codemojex queue stats {{ $labels.queue }}`, which explains the problem and names the next command."
      - alert: ProcessDown
        expr: up{job="codemojex"} == 0
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: Prometheus cannot scrape a process
          description: "The process has exited or is frozen. Check its log and restart it."
      - alert: GuessesWait
        expr: max(codemojex_oldest_unscored_guess_seconds) > 60
        for: 2m
        labels:
          severity: ticket
        annotations:
          summary: A guess has been unscored for a minute
          description: "Check `codemojex player paused` and `codemojex queue queues`. If nothing is paused and the sweep is running, add workers."
      - alert: VersionsDiffer
        expr: count(count by (version) (codemojex_build_info)) > 1
        for: 1h
        labels:
          severity: ticket
        annotations:
          summary: Processes are running different versions
          description: "Finish the upgrade by restarting the processes that run the old version."
      - alert: IndexesMissing
        expr: max(codemojex_indexes_missing) > 0
        for: 2m
        labels:
          severity: ticket
        annotations:
          summary: Database indexes are missing
          description: "Queries may fail or be slow. Run `codemojex db upgrade` to create the indexes."
      - alert: SendsFail
        expr: sum(rate(codemojex_messages_total{outcome=~"unknown|unsent"}[5m])) > 0.2 * sum(rate(codemojex_messages_total[5m]))
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: More than 20% of sends time out, fail to connect or get a server error
          description: "If this continues, check the network connection to Telegram."
      - alert: FloodWaits
        expr: sum(rate(codemojex_flood_waits_total[10m])) > 0.1 + 0.02 * sum(rate(codemojex_messages_total[10m]))
        for: 2m
        labels:
          severity: ticket
        annotations:
          summary: Telegram refuses more than 2% of sends with 429
          description: "Check that no other program uses this token and that all bots use the same queue server. Then set TELEGRAM_MAX_RATE below `codemojex_send_rate`."
      - alert: UpdatesSetAside
        expr: sum(increase(codemojex_updates_total{outcome="poison"}[15m])) > 0
        for: 0m
        labels:
          severity: ticket
        annotations:
          summary: An update failed and was quarantined
          description: "Other updates are unaffected. Report the error from the `poison` table as a bug."
      - alert: JobsDead
        expr: max by (queue) (emq_jobs{state="dead"}) > 0
        for: 2m
        labels:
          severity: ticket
        annotations:
          summary: A queue has dead-letter jobs
          description: "Run `codemojex queue dead {{ $labels.queue }}` to see the errors, then `codemojex queue requeue {{ $labels.queue }} ID` or `codemojex queue remove {{ $labels.queue }} ID`."
      - alert: StrangeJobs
        expr: sum(increase(codemojex_guesses_scored_total{outcome="missing"}[15m])) > 0
        for: 0m
        labels:
          severity: ticket
        annotations:
          summary: Jobs refer to guesses that are not in the database
          description: "This is normal after a restore. If two deployments share a queue, give each deployment its own `GUESS_QUEUE` and `NOTIFY_QUEUE`."
      - alert: QueueForgot
        expr: sum(increase(codemojex_sweep_mended_total{what="guess"}[15m])) > 0
        for: 0m
        labels:
          severity: ticket
        annotations:
          summary: The queue lost jobs, and the sweep enqueued them again
          description: "Check the queue server's persistence and `maxmemory-policy`."
      - alert: SweepStuck
        expr: min(codemojex_sweep_age_seconds) > 120
        for: 2m
        labels:
          severity: ticket
        annotations:
          summary: No sweep has finished for 2 minutes
          description: "Timed games are not being closed. Check whether `/ready` reports an unavailable server."
      - alert: LeasesLost
        expr: sum by (queue) (increase(emq_leases_lost_total[15m])) > 0
        for: 2m
        labels:
          severity: ticket
        annotations:
          summary: A worker stalled or disconnected and its leases expired
          description: "Other workers take over its jobs. Check the machine's load and memory, or raise `WORKER_LEASE_MS`."
      - alert: LeasesUnanswered
        expr: sum by (queue) (rate(emq_lease_extensions_failed_total[5m])) > 0.1
        for: 2m
        labels:
          severity: ticket
        annotations:
          summary: Lease extensions are failing
          description: "Check the queue server's load and latency."
      - alert: DatabaseSlow
        expr: sum(rate(codemojex_database_wait_seconds_total[5m])) > 0.5 * sum(rate(codemojex_database_transactions_total[5m]))
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: Transactions wait more than 0.5 s to begin, on average
          description: "On SQLite, look for long writes by another process, or move to PostgreSQL. On PostgreSQL, check its load and connections."
      - alert: MiniAppFull
        expr: max(codemojex_miniapp_streams / codemojex_miniapp_streams_limit) > 0.8
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: A bot holds more than 80% of the Mini App's event streams that it can accept
          description: "Add a bot. If `codemojex_miniapp_streams_limit` is below 5,000, raise the hard limit on open files."
      - alert: PartFails
        expr: sum by (part) (increase(codemojex_part_restarts_total[15m])) > 0
        for: 0m
        labels:
          severity: ticket
        annotations:
          summary: A component crashed and was restarted
          description: "Report the traceback in the log as a bug."
      - alert: DiskLow
        expr: max(codemojex_check_failing{check="disk"}) == 1
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: The disk that holds the data is nearly full
          description: "Delete old logs and backups, set retention periods, or enlarge the disk."
      - alert: BackupsFailing
        expr: max(codemojex_check_failing{check="backups"}) == 1
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: The last backup failed or is overdue
          description: "Run `codemojex doctor` to see the cause."
      - alert: CertificateExpiring
        expr: max(codemojex_check_failing{check="certificate"}) == 1
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: A certificate is overdue for renewal
          description: "Check the log of the proxy or certbot, and that ports 80 and 443 are open."
      - alert: StillPaused
        expr: max by (queue) (emq_paused) == 1
        for: 1h
        labels:
          severity: ticket
        annotations:
          summary: A queue is still paused
          description: "Run `codemojex queue resume {{ $labels.queue }}` when you are done."
