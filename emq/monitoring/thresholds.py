"""The thresholds of the health rules. None is a setting, and docs/emq/health.md quotes the main ones."""

from .journal import HOUR_MS, MINUTE_MS

WINDOW_MINUTES = 5
"""The minutes whose jobs count as recent, including the current one."""

LASTING_MS = 3 * MINUTE_MS
"""How long failures or an unknown task must last. A short outage or a deploy ends sooner."""

UNCLAIMED_MS = 5_000
ABANDONED_MS = 30_000
"""How long work waits without a worker until it is worth a note, and until it is a problem."""

OVERDUE_MS = MINUTE_MS
STUCK_PARENT_MS = HOUR_MS

STALLED_MS = 4 * MINUTE_MS
"""How long live workers may leave a step undone, or keep failing at it."""

HUNG_MS = 4 * MINUTE_MS
HUNG_FACTOR = 2
"""A run without a timeout hangs once it has shown no progress for HUNG_MS, and for this multiple of its usual time.

So does a run with a timeout, if its task has a usual time and jobs wait for its slot.
"""

HUNG_SLOTS = 0.5
"""The share of the slots that must hang for the lack of a free one to be blamed on them."""

TREND_STEPS = 4
"""The minutes over which a backlog is judged. Slow growth is judged over as many windows."""

GROWTH_JOBS = 10
GROWTH_SHARE = 0.1
"""A growing backlog has gained this many jobs, and this share of the jobs that finished meanwhile."""

LATE_MS = WINDOW_MINUTES * MINUTE_MS
"""A queue keeps up while its due jobs need at most this long, and no lane goes unserved for longer."""

ESTIMATE_MS = MINUTE_MS
"""How long a backlog must last before its pace is known. The queue may have been idle until it began."""

DOMINANT_SHARE = 2 / 3
SLOWER_FACTOR = 10
"""A task dominates with this share of the due jobs or of the slots. Its last run is notably slow at this
multiple of its median."""

FAILED_JOBS = 3
FAILED_RUNS = 5
FAILED_SHARE = 0.1
FAILED_FACTOR = 2
"""The least failures of a failing task: in number, as a share of its jobs, and as a multiple of its successes."""

FAILURE_MEMORY_MS = HOUR_MS
"""How long a task that does not run again counts as failing."""

CRASHES = 3
CRASH_MEMORY_MS = 15 * MINUTE_MS
