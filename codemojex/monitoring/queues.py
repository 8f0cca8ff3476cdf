"""The game's queues, as an operator sees them."""

from __future__ import annotations

from codemojex.config.settings import Settings
from codemojex.scoring.guess_lanes import shard_names


def work_by_queue(settings: Settings) -> dict[str, str]:
    """Return the names of the configured queues, each with what its jobs do."""
    shards = dict.fromkeys(shard_names(settings.guess_queue, settings.guess_shards), "scoring")
    return shards | {settings.coach_queue: "coaching", settings.notify_queue: "notifications"}
