"""The behaviour that EchoMQ expects of a queue, and where emq is stricter, with the tests that cover each case.

A test is given as its folder, file and name: "conformance/claim: claim returns nothing from an empty queue" means
``conformance/test_claim.py::test_claim_returns_nothing_from_an_empty_queue``. `test_scenarios.py` checks that they
exist. emq has no streams (docs/contributing/emq/echomq.md). Repeats, rate limits and cancellation are tested separately
in ``conformance/``.
"""

from __future__ import annotations

SCENARIOS: dict[str, tuple[str, ...]] = {
    # -- one job ---------------------------------------------------------------------------------
    "The server's wire version matches the connector's.": (
        "conformance/handshake: first connection sets the version and later ones verify it",
    ),
    "A fresh row has its state, its attempts and its payload, and nothing else.": (
        "conformance/enqueue: a job is written with exactly its three fields",
    ),
    "A second enqueue returns duplicate and changes nothing.": (
        "conformance/enqueue: enqueue returns duplicate for a known id in any state",
    ),
    "An id outside the JOB namespace is refused and leaves no row.": (
        "conformance/enqueue: enqueue many refuses only the items with an invalid id",
        "conformance/enqueue: enqueue and schedule scripts reject non job ids",
    ),
    "Pending jobs are ordered by id.": ("conformance/enqueue: a burst of thousands keeps its order",),
    "A claim returns token 1 and the payload, and makes the job active.": (
        "conformance/claim: claim returns the oldest job with fencing token 1 and a lease",
    ),
    "A wrong token is refused and the right one completes, also after the scripts were flushed.": (
        "conformance/settle: stale token cannot settle a job",
        "conformance/burst_server_errors: enqueue many reloads a flushed script",
    ),
    "A completed job has no row and is no longer active.": (
        "conformance/settle: completed job is removed from every set and counted",
    ),
    "A retried job is scheduled with its error, comes back and has the next token.": (
        "conformance/settle: retry schedules the job stores its error and advances the token",
    ),
    "A job is dead-lettered after its last attempt, and dead letters are browsed in id order.": (
        "conformance/settle: job is dead lettered after its last attempt and not before",
        "control/dead_letters: dead letters are paginated in id order",
    ),
    "An expired lease is reaped, and the job is claimed again with token 2.": (
        "conformance/reap_and_promote: reap requeues an expired lease counts it and wakes a worker",
        "conformance/claim: each claim of a job increments its fencing token",
    ),
    "A scheduled job cannot be claimed until it is promoted.": (
        "conformance/enqueue: enqueue in and enqueue at schedule the job and reserve its id",
        "conformance/reap_and_promote: scheduled jobs are promoted when due and not before",
    ),
    "A job that always fails is retried with growing delays, then dies with its last error.": (
        "runtime/worker: job that always fails is dead lettered after its last attempt",
        "runtime/worker: exponential backoff doubles up to its cap",
    ),
    "An extended lease outlives its first deadline; extending a stale or missing job is an error.": (
        "conformance/extend: extend lock extends an active lease and raises for other states",
    ),
    "A batch extension returns exactly the stale and missing jobs.": (
        "conformance/extend: extend locks returns the ids it could not extend",
    ),
    "Expired leases count as attempts: the first requeues the job, the last dead-letters it.": (
        "runtime/worker: job that used its attempts on expired leases is dead lettered without running",
        "conformance/worker: expired leases count towards the attempts",
    ),
    # -- lanes -----------------------------------------------------------------------------------
    "Two lanes are served a, b, a, b.": (
        "conformance/lane_claim: lanes are served round robin oldest job first",
    ),
    "A paused lane is skipped, keeps its backlog, and is served once resumed.": (
        "conformance/lane_admin: paused lane is skipped and keeps its backlog",
    ),
    "A limit of one holds back the second claim until a completion.": (
        "conformance/lane_admin: lane limit caps jobs in flight until one is settled",
        "conformance/lane_admin: lane limit of one preserves job order",
    ),
    "Lanes report their depth.": ("conformance/lane_admin: depths reports every lane with pending jobs",),
    "A job whose lease expired returns to its lane.": (
        "conformance/lane_settle: reaped job returns to its lane and its holder can still complete it",
        "conformance/lane_bookkeeping: reap returns the job to its lane and the lane to the ring",
    ),
    "A job that is reassigned waits in its new lane, once, and is counted there when claimed.": (
        "conformance/lane_admin: a waiting job moves to another lane and is counted there",
    ),
    "Draining a lane deletes its rows, logs and ring entry, and leaves other lanes alone.": (
        "conformance/lane_admin: lane drain deletes only its pending rows and logs",
    ),
    "Reaping one group recovers that group alone.": (
        "conformance/lane_admin: reap group reaps only the named group",
    ),
    "Weights of 3:1 produce that ratio, and the light lane is still served.": (
        "lanes/fairness: three to one weights hold over 10 000 claims",
        "conformance/lane_claim: weights apply for any claim size",
    ),
    "Light lanes are served within nine turns beside heavy ones, and all drain.": (
        "lanes/fairness: light lanes are served within ten claims of a heavy one and all drain",
    ),
    # -- batches ---------------------------------------------------------------------------------
    "A batch claim takes exactly n, the oldest, under token 1 and one deadline.": (
        "conformance/claim: claim batch returns the oldest jobs in order with one deadline",
    ),
    "Claiming from a short, empty or paused queue is not an error.": (
        "conformance/claim: claim returns nothing from an empty queue",
        "conformance/claim: paused queue accepts jobs but refuses claims",
    ),
    "If one job of a batch is retried and the others complete, only that job returns, with token 2.": (
        "runtime/worker: batch handler returns an outcome per job",
    ),
    "A batch whose handler forgets one of its jobs settles the others.": (
        "runtime/worker_handlers: non outcome value in a batch result completes its job",
        "runtime/worker_handlers: unknown id in a batch result retries the unmentioned jobs",
    ),
    "A batch can come from one lane, with one deadline.": (
        "conformance/lane_claim: claim turn returns up to weight jobs from one lane",
    ),
    "A batch from lanes respects limits: three of eight, none, then one after a completion.": (
        "conformance/lane_admin: lane limit caps jobs in flight until one is settled",
    ),
    "A batch from lanes serves the light ones early.": (
        "conformance/lane_claim: a batch serves many lanes under one deadline",
    ),
    "A delayed job keeps its attempts, is hidden until promoted, and gets the next token.": (
        "conformance/lane_settle: delayed job is reclaimed with the same attempt number and a new token",
        "conformance/lane_settle: a delayed job frees its lane and keeps its attempts",
    ),
    "The old token of a delayed job is invalid.": (
        "conformance/lane_settle: token is invalid after a delay",
    ),
    # -- flows -----------------------------------------------------------------------------------
    "A parent becomes pending when its last child ends; a duplicate completion is ignored.": (
        "conformance/flows: parent waits for all children and reads their results",
        "conformance/flows: a late completion counts once",
    ),
    "Child results are read by id.": (
        "conformance/flows: parent waits for all children and reads their results",
        "runtime/worker_flows: parent reads the results of single and batch handlers",
    ),
    "A child in another queue is in the outbox until it is delivered, and counts once.": (
        "conformance/flows: cross queue result is delivered through the outbox and counted once",
    ),
    "A parent dies with its child, or goes on without it and reads why.": (
        "conformance/flows: child on death policy decides the outcome of the parent",
    ),
    "In a batch of flows, an invalid one is refused and the others are enqueued.": (
        "conformance/flows: flows enqueue many returns a verdict per flow",
    ),
    "A failure propagates up three levels, also between queues.": (
        "conformance/flows: child death propagates to all ancestors across queues",
    ),
    # -- control ---------------------------------------------------------------------------------
    "Counts are the exact sizes.": ("control/admin: counts covers every state and lane in one round trip",),
    "A job's state is reported in every set; a row in no set is unknown.": (
        "control/admin: state reports each job state",
        "control/admin: state reports orphaned rows as unknown and parents as awaiting children",
    ),
    "Completions are counted from zero.": (
        "control/admin: throughput samples the counters and validates its interval",
    ),
    "A paused queue refuses claims and keeps its pending jobs.": (
        "conformance/claim: paused queue accepts jobs but refuses claims",
    ),
    "A drain removes pending jobs with their rows, and leaves active jobs.": (
        "control/admin: drain removes only the requested waiting jobs",
    ),
    "An obliteration is refused before a pause and leaves no key at all, lanes included.": (
        "control/admin: obliterate requires a paused queue without active jobs",
        "control/admin: obliterate deletes every key of the queue and no others",
    ),
    "A payload can be replaced; a missing job raises Gone.": (
        "control/one_job: update data and update progress change the row",
        "control/one_job: job methods raise gone for a finished job and create no row",
    ),
    "Progress is stored and published.": (
        "control/events: update progress publishes an event only for an existing job",
    ),
    "A log keeps its last lines in order.": ("control/one_job: a log keeps its last lines in order",),
    "An unlocked job is removed with its deduplication key; a locked one is not.": (
        "control/one_job: remove frees a deduplication key only if the job holds it",
        "control/one_job: remove refuses a job locked by another client",
    ),
    "A requeued dead job is pending with its error cleared; a live job cannot be requeued.": (
        "control/dead_letters: requeued job returns to its lane with its attempts reset",
        "control/dead_letters: requeue and remove accept only dead jobs",
    ),
    "A published event arrives, also after the listener's connection was killed.": (
        "control/events: a published event arrives with all its fields",
        "control/events: listener reconnects after a disconnect",
    ),
}

STRICTER: dict[str, tuple[str, ...]] = {
    "An unexpected reply inside a batch is that item's verdict.": (
        "conformance/burst_server_errors: out of memory server refuses new jobs but processes existing ones",
        "conformance/burst_server_errors: read only replica refuses each item as transient",
        "conformance/lane_enqueue: a key of the wrong type refuses its item and leaves no half written job",
    ),
    "An unknown outcome and a call that was never sent raise different errors.": (
        "core/sent_or_not: disconnect mid burst keeps the verdicts read and a resend completes it",
        "core/sent_or_not: unreachable server raises not sent",
    ),
    "A job whose lease is lost is stopped and writes nothing.": (
        "runtime/worker_handlers: lost lease cancels the handler and settles nothing",
        "runtime/leases: failed extension reports the lease lost once and keeps the others",
    ),
    "An extension never reactivates a job.": (
        "conformance/extend: extend locks does not revive a reaped lease",
    ),
    "Settling requires the job to be active, or pending after a reap.": (
        "conformance/settle: settling a scheduled or dead job raises stale",
        "conformance/settle: holder can still settle a reaped job that is pending",
    ),
    "A waiting id without a row is dropped and counted, never served.": (
        "conformance/missing_rows: claim drops and counts an id without a row",
        "conformance/lane_claim: lane claim drops and counts ids without a row",
    ),
    "A pause is checked inside the claim.": (
        "conformance/claim: paused queue accepts jobs but refuses claims",
        "conformance/lane_claim: paused queue refuses lane claims",
    ),
    "One worker serves both lanes and pending, reaps and promotes.": (
        "conformance/worker: one worker serves both lanes and pending",
        "runtime/worker: busy worker still reaps expired leases",
        "runtime/worker: an idle worker reaps and promotes",
    ),
    "Completing and retrying a missing job both raise Gone.": (
        "conformance/settle: settling a completed job raises gone",
        "control/one_job: job methods raise gone for a finished job and create no row",
    ),
    "Delaying, removing and requeueing lane jobs keeps the lanes consistent.": (
        "conformance/lane_settle: a delayed job frees its lane and keeps its attempts",
        "control/one_job: remove deletes a job in any state and keeps the queue consistent",
        "control/dead_letters: requeued job respects the limit and pause of its lane",
        "lanes/no_leak: random operations keep the queue consistent and readable by echomq",
    ),
    "Expired leases are counted, up to the number of attempts.": (
        "conformance/reap_and_promote: reap counts every expired lease",
        "conformance/worker: expired leases count towards the attempts",
    ),
    "A plain enqueue wakes an idle worker.": (
        "runtime/worker: idle worker is woken by an enqueue",
        "conformance/worker: idle worker wakes for new work from any source",
    ),
    "A flow that is added again changes nothing but what is missing.": (
        "conformance/flows: resending a flow restarts no child",
        "conformance/flows: resending a partly written flow adds the missing children",
    ),
    "A parent with no children, or with a duplicate child, is refused.": (
        "conformance/flows: flows enqueue many returns a verdict per flow",
    ),
    "An undeliverable signal does not block the outbox.": (
        "conformance/flows: undeliverable signals are quarantined and do not block the outbox",
    ),
    "A queue's name is checked.": ("core/keyspace: invalid queue name is refused",),
}
