"""The behaviour that EchoMQ expects of a queue, and where emq is stricter, with the tests that cover each case.

A test is given as its folder, file and name: "conformance/claim: claim returns nothing from an empty queue" means
``conformance/test_claim.py::test_claim_returns_nothing_from_an_empty_queue``. `test_scenarios.py` checks that they
exist. emq has no streams (docs/emq/internals/echomq.md). Repeats, rate limits and cancellation are tested separately
in ``conformance/``.
"""

from __future__ import annotations

SCENARIOS: dict[str, tuple[str, ...]] = {
    # -- one job ---------------------------------------------------------------------------------
    "The version on the server is the connector's.": (
        "conformance/fence: the first connection claims the version and later ones verify it",
    ),
    "A fresh row has its state, its attempts and its payload, and nothing else.": (
        "conformance/enqueue: a job is written with exactly its three fields",
    ),
    "A second enqueue says duplicate and changes nothing.": (
        "conformance/enqueue: a known id is a duplicate in whatever state",
    ),
    "An id of another kind is refused and leaves no row.": (
        "conformance/enqueue: an id that is no job id is refused at its place and touches nothing",
        "conformance/enqueue: the scripts refuse another kind themselves",
    ),
    "What waits is in the order of minting.": ("conformance/enqueue: a burst of thousands keeps its order",),
    "A claim hands out token 1, the payload and the state active.": (
        "conformance/claim: a claim is the oldest job with token 1 and a lease",
    ),
    "A wrong token is refused and the right one completes, also after the scripts were flushed.": (
        "conformance/settle: a token that is not the fence settles nothing",
        "conformance/burst_trouble: a flushed script inside a burst is healed for the items that missed it",
    ),
    "A completed job has no row and is in flight no more.": (
        "conformance/settle: a completed job is gone from everywhere and counted",
    ),
    "A retried job is scheduled with its error, comes back and has the next token.": (
        "conformance/settle: a retry schedules with its delay its error and the next token",
    ),
    "A job is dead at the cap and can be browsed in the order of minting.": (
        "conformance/settle: a job is dead at its last attempt and not before",
        "control/dead_letters: the dead are browsed by pages in mint order",
    ),
    "A lapsed lease is reaped and the job is claimed under token 2.": (
        "conformance/moving: a lapsed lease is reaped counted and wakes a worker",
        "conformance/claim: each claim of a job has the next token",
    ),
    "A job for later is hidden from claims until it is promoted.": (
        "conformance/enqueue: a job for later is scheduled and known",
        "conformance/moving: scheduled jobs are promoted when due and not before",
    ),
    "A poisoned job dies at its last attempt with the last error, waiting longer each time.": (
        "runtime/worker: a job that always fails is dead after its last attempt",
        "runtime/worker: failures wait longer each time up to a cap",
    ),
    "An extended lease outlives its first deadline; stale and gone ones say so.": (
        "conformance/extend: one lease is extended or answers with an error of its own",
    ),
    "A batch of extensions returns exactly the stale and the gone.": (
        "conformance/extend: the batch collects what it could not extend",
    ),
    "Lapses count: the first brings a job back, the last one lets it die.": (
        "runtime/worker: a job whose leases lapsed too often is dead without being handed out",
        "conformance/worker: lapsed leases count towards the attempts",
    ),
    # -- lanes -----------------------------------------------------------------------------------
    "Two lanes are served a, b, a, b.": (
        "conformance/lane_claim: two lanes are served by turns the oldest of each first",
    ),
    "A paused lane is skipped, keeps its backlog, and is served once resumed.": (
        "conformance/steering: a parked lane is skipped and keeps its backlog",
    ),
    "A limit of one holds back the second claim until a completion.": (
        "conformance/steering: a limit lets so many out and the next when one is settled",
        "conformance/steering: a limit of one keeps the order of a lane",
    ),
    "Lanes tell their depth.": ("conformance/steering: depths tell of every lane that has work",),
    "A lapsed job returns to its lane.": (
        "conformance/lane_settle: a lapsed job returns to its lane and its late holder may still settle it",
        "conformance/lanes_books: a reaped job returns to its lane and the lane to the rota",
    ),
    "A job that is reassigned waits in its new lane, once, and is counted there when claimed.": (
        "conformance/steering: a waiting job moves to another lane and is counted there",
    ),
    "A drained lane is gone with rows, logs and its place in the rota; its neighbours stay.": (
        "conformance/steering: a drained lane is gone with rows and logs and touches nothing else",
    ),
    "Reaping one group recovers that group alone.": (
        "conformance/steering: only the named group is reaped however many others lapsed before",
    ),
    "Weights of 3:1 give that, and the light lane is served.": (
        "lanes/fairness: weights of three to one hold over 10 000",
        "conformance/lane_claim: weights hold whatever the size of a claim",
    ),
    "Light lanes are served within nine turns beside heavy ones, and all drain.": (
        "lanes/fairness: light lanes appear within nine turns and all drain",
    ),
    # -- batches ---------------------------------------------------------------------------------
    "A batch claim takes exactly n, the oldest, under token 1 and one deadline.": (
        "conformance/claim: a batch is the oldest in order under one deadline",
    ),
    "A short, an empty and a paused queue are no errors.": (
        "conformance/claim: an empty queue hands out nothing",
        "conformance/claim: a paused queue hands out nothing and takes in everything",
    ),
    "Of a batch one is retried and the others complete; it alone comes back, under token 2.": (
        "runtime/worker: a batch handler decides job by job",
    ),
    "A batch whose handler forgets one of its jobs settles the others.": (
        "runtime/worker_handlers: a value of its own beside outcomes means done as well",
        "runtime/worker_handlers: an id that was not given is refused and silence about a job means nothing then",
    ),
    "A batch can be of one lane, under one deadline.": (
        "conformance/lane_claim: a turn is as many jobs as the weight all of one lane",
    ),
    "A batch from lanes respects limits: three of eight, none, then one after a completion.": (
        "conformance/steering: a limit lets so many out and the next when one is settled",
    ),
    "A batch from lanes serves the light ones early.": (
        "conformance/lane_claim: a batch serves many lanes under one deadline",
    ),
    "A job given back for later keeps its attempts, is hidden until promoted, and has the next token.": (
        "conformance/lane_settle: a delayed job comes back as the same attempt under the next token",
        "conformance/lane_settle: a delayed job frees its lane and keeps its attempts",
    ),
    "The token of a job that was given back opens nothing.": (
        "conformance/lane_settle: a token spent on a delay opens nothing",
    ),
    # -- flows -----------------------------------------------------------------------------------
    "A parent is held until its last child has ended, and then waits; a second completion counts for nothing.": (
        "conformance/flows: a parent waits for all its children and reads what they came to",
        "conformance/flows: a late completion counts once",
    ),
    "What children came to is read by their ids.": (
        "conformance/flows: a parent waits for all its children and reads what they came to",
        "runtime/worker_flows: a parent reads what handlers returned alone and in batches",
    ),
    "A child in another queue is in the outbox until it is delivered, and counts once.": (
        "conformance/flows: a parent in another queue hears through the outbox and once",
    ),
    "A parent dies with its child, or goes on without it and reads why.": (
        "conformance/flows: what a death means to the parent is said by the child",
    ),
    "Many flows land together; one that cannot be is told, and the others land.": (
        "conformance/flows: many flows have a verdict each",
    ),
    "A death goes up three levels, also between queues.": (
        "conformance/flows: a death goes up from parent to parent",
    ),
    # -- control ---------------------------------------------------------------------------------
    "Counts are the exact sizes.": (
        "control/admin: counts are of every state lanes included in one round trip",
    ),
    "A job's state is read wherever it is; a row in no set is unknown.": (
        "control/admin: the state of a job is where it is",
        "control/admin: a row in no set is unknown and a parent of a flow waits",
    ),
    "Completions are counted from nought.": (
        "control/admin: throughput is told by two looks at the counters",
    ),
    "A paused queue hands out nothing and keeps what waits.": (
        "conformance/claim: a paused queue hands out nothing and takes in everything",
    ),
    "A drain removes what waits with its rows, and leaves what is in flight.": (
        "control/admin: a drain removes what waits and nothing else",
    ),
    "An obliteration is refused before a pause and leaves no key at all, lanes included.": (
        "control/admin: only a paused queue without jobs in flight is obliterated",
        "control/admin: an obliteration leaves nothing whatever there was and touches no other queue",
    ),
    "A payload can be replaced; a missing job says gone.": (
        "control/one_job: a payload is replaced and progress kept",
        "control/one_job: every verb about a job that is gone says so and makes no row",
    ),
    "Progress is kept and told.": ("control/events: progress is told and a missing job tells nothing",),
    "A log keeps its last lines in order.": ("control/one_job: a log keeps its last lines in order",),
    "A free job is removed with its deduplication key; one that is locked is not.": (
        "control/one_job: a deduplication key goes with its job and with no other",
        "control/one_job: a job that a foreign worker locked is not removed",
    ),
    "A dead job waits again, its error cleared; a live one cannot be requeued.": (
        "control/dead_letters: a requeued job waits in its lane with all its attempts before it",
        "control/dead_letters: only the dead are requeued or removed here",
    ),
    "A published event arrives, also after the listener's connection was killed.": (
        "control/events: a published event arrives with all its fields",
        "control/events: a listener outlives cut connections",
    ),
}

STRICTER: dict[str, tuple[str, ...]] = {
    "An unexpected reply inside a batch is that item's verdict.": (
        "conformance/burst_trouble: a full server refuses new jobs and lets held ones go on",
        "conformance/burst_trouble: a read only replica refuses each item for now",
        "conformance/lane_enqueue: a key of the wrong type refuses its item and leaves no half written job",
    ),
    "Sent with an unknown outcome and never sent are different errors.": (
        "core/sent_or_not: a cut after k of n keeps the verdicts that were read and a second burst converges",
        "core/sent_or_not: a server that cannot be reached is not sent",
    ),
    "A job whose lease is lost is stopped and writes nothing.": (
        "runtime/worker_handlers: a job whose lease is lost is stopped and nothing is settled for it",
        "runtime/leases: an id in the failed list is lost once and the others go on",
    ),
    "An extension brings nothing back into flight.": (
        "conformance/extend: a reaped lease is never brought back and its job can be claimed",
    ),
    "A settle needs its job in flight, or waiting after a reap.": (
        "conformance/settle: a job that was settled otherwise is stale and leaves no ghost",
        "conformance/settle: a holder whose lease was reaped may still settle while the job waits",
    ),
    "A waiting id without a row is dropped and counted, never served.": (
        "conformance/ghosts: a member without a row is dropped counted and never served",
        "conformance/lane_claim: members without a row are dropped and counted and never served",
    ),
    "A pause is checked inside the claim.": (
        "conformance/claim: a paused queue hands out nothing and takes in everything",
        "conformance/lane_claim: a paused queue hands out nothing of its lanes",
    ),
    "One worker serves lanes and what is outside of them, reaps and promotes.": (
        "conformance/worker: one worker serves lanes and what is outside of them",
        "runtime/worker: a busy worker still reaps for the others",
        "runtime/worker: an idle worker reaps and promotes",
    ),
    "Completing and retrying a missing row both say gone.": (
        "conformance/settle: a second completion finds it gone",
        "control/one_job: every verb about a job that is gone says so and makes no row",
    ),
    "Delay, removal and requeueing of lane jobs are counted and placed right.": (
        "conformance/lane_settle: a delayed job frees its lane and keeps its attempts",
        "control/one_job: a job is removed from wherever it is and the books stay right",
        "control/dead_letters: a requeued job does not slip past the limit or the pause of its lane",
        "lanes/no_leak: after any operations the books are right and an echomq node can read them",
    ),
    "Lapsed leases are counted, and the cap is the number of attempts.": (
        "conformance/moving: every lapse is counted",
        "conformance/worker: lapsed leases count towards the attempts",
    ),
    "A plain enqueue wakes a parked worker.": (
        "runtime/worker: a parked worker is woken by a plain enqueue",
        "conformance/worker: a parked worker wakes on new work wherever it is",
    ),
    "A flow that is added again changes nothing but what is missing.": (
        "conformance/flows: a flow sent again starts nothing anew",
        "conformance/flows: what a producer did not get to send is added",
    ),
    "A parent without children, or with one twice, is refused.": (
        "conformance/flows: many flows have a verdict each",
    ),
    "What cannot be delivered holds up nobody.": (
        "conformance/flows: what cannot be delivered is set aside and holds up nobody",
    ),
    "A queue's name is checked.": ("core/keyspace: any other queue name is refused",),
}
