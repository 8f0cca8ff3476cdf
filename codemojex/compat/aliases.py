"""Keeps the module paths of early 0.1.0 importable, such as ``codemojex.bursts``."""

from __future__ import annotations

import os
from importlib.machinery import ModuleSpec
from importlib.util import spec_from_file_location

# The format is that of `emq.compat.aliases.Aliases`.
ALIASES = {
    "codemojex.bursts": {"codemojex.scoring.bursts": "BurstCounts, BurstLimits, Bursts, Enqueues"},
    "codemojex.guess_lanes": {"codemojex.scoring.guess_lanes": "GuessLanes, in_queue, lane_of"},
    "codemojex.minting": {"emq": "mint"},
    "codemojex.play.games": {
        "codemojex.compat.play": "game, latest, open_game, running",
        "codemojex.play.rooms.games": "EndReason as Cause, GameOptions, GameState, GameView",
    },
    "codemojex.play.guesses": {"codemojex.compat.play": "Guesses, Limits, Receipt, Source"},
    "codemojex.play.limits": {"codemojex.play.rooms.games": "Limits"},
    "codemojex.play.payloads": {"codemojex.play.admission.guesses": "GuessJob, guess_job"},
    "codemojex.play.players": {
        "codemojex.compat.play": "is_known, seen",
        "codemojex.play.people.players": "Person, Player",
    },
    "codemojex.testing.seats": {"codemojex.testing.participants": "Participant as Seat"},
    "codemojex.testing.table": {
        "codemojex.compat.testing": "Setup",
        "codemojex.testing.setup": "SECRET, Servers, running_game as dealt",
    },
}


class AliasFinder:
    """An entry for ``sys.meta_path`` that finds those modules, and ignores all other imports."""

    def find_spec(self, name: str, path: object = None, target: object = None) -> ModuleSpec | None:
        if name == "codemojex.localtg":
            # This one has real files, because `python -m` must be able to run it.
            return spec_from_file_location(
                name, os.path.join(os.path.dirname(__file__), "localtg", "__init__.py")
            )
        if name not in ALIASES:
            return None
        from emq.compat.aliases import AliasImporter  # `import codemojex` alone must not load emq

        return AliasImporter(ALIASES).find_spec(name)
