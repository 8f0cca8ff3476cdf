"""What an operator should do about each audit violation. Shown by `codemojex audit` and in docs/reference/audit.md."""

from __future__ import annotations

import re
from collections.abc import Sequence

_RUN_REPAIR_ADVICE = "Run `codemojex repair --apply`, or let a running bot or worker repair it."
_MANUAL_EDIT_ADVICE = "Rows may have been edited by hand. If not, report a bug."
_REPORT_BUG_ADVICE = "Report a bug."
_MISSING_INDEX_ADVICE = "A unique index is missing; `codemojex db check` names it."

_CHECKS_BY_FIX = {
    f"{_MISSING_INDEX_ADVICE} Remove the duplicate row, then run `codemojex db upgrade`.": (
        "message_admitted_twice", "number_given_twice", "order_unclear", "told_by_two_notices",
    ),
    f"{_MISSING_INDEX_ADVICE} Close one of the games, then run `codemojex db upgrade`.": ("two_games_in_a_room",),
    "The machines' clocks differ. Run NTP.": ("admitted_after_the_end",),
    f"A clock was wrong; run NTP. {_RUN_REPAIR_ADVICE}": ("sending_since_the_future",),
    "Rows were deleted from `updates`. No action is needed if the result was delivered.": ("guess_without_its_update",),
    "Rows were deleted from `poison`, so the update's content is lost.": ("poison_not_recorded",),
    "Check that a bot is running. Its sweep enqueues the guess.": ("not_queued_in_time",),
    "Set the guess's score and `scored_at` to null so that the guess is scored again.": ("half_scored",),
    "Check that a worker is running and that the queue is not paused.": (
        "not_scored_in_time", "unscored_in_a_closed_game", "lease_not_returned", "due_job_not_moved",
    ),
    "Run `codemojex queue lanes QUEUE` to find a limited or broken lane. Check if `WORKER_LEASE_MS` is too high.": (
        "passed_over",
    ),
    _RUN_REPAIR_ADVICE: (
        "lost_by_the_queue", "astray_in_the_queue", "not_settled_in_time", "day_not_closed_in_time",
        "scored_without_a_notice", "sent_but_not_told", "waits_for_nobody",
    ),
    "Fix the error shown by `codemojex queue dead QUEUE`. The sweep then requeues the job.": ("set_aside_unscored",),
    "Two deployments share a queue name, or a backup was restored. The sweep removes the job.": (
        "job_without_a_guess",
    ),
    "Set the guess's `dropped_at` to null.": ("dropped_without_a_reason",),
    "Check that a bot or notifier is running and can reach Telegram.": ("not_told_in_time",),
    "Stop the bot and report a bug.": ("told_too_early",),
    "After a rolling upgrade, wait ten minutes for the sweep. Otherwise, report a bug.": (
        "totals_wrong", "points_wrong", "points_missing", "points_months_wrong",
    ),
    f"If the game is a daily puzzle, its ending was interrupted. {_RUN_REPAIR_ADVICE} Otherwise, report a bug.": (
        "finish_missing",
    ),
    _MANUAL_EDIT_ADVICE: (
        "crack_without_a_winner", "winner_without_a_crack", "won_by_a_later_crack", "late_flag_wrong", "half_closed",
        "room_misshapen", "in_two_rooms", "member_of_no_link_room", "left_behind",
        "finished_day_missing", "day_not_finished", "tally_wrong", "streak_wrong", "finish_wrong",
        "season_not_the_sum", "season_missing", "season_not_its_parts",
        "secret_does_not_match", "malformed_guess", "scored_wrongly",
    ),
    _REPORT_BUG_ADVICE: (
        "over_the_limit", "told_without_a_message", "sent_too_often", "guessed_on_after_solving", "forgotten_anew",
        "marked_too_long", "pin_impossible", "too_many_hints", "hint_untrue", "coached_gain",
        "rematch_without_challenge", "notes_invalid",
    ),
}  # fmt: skip

FIXES = {check: fix for fix, checks in _CHECKS_BY_FIX.items() for check in checks}


def fix_for(check: str, shards: Sequence[str]) -> str:
    """Return the fix for a violation, or "". A command that takes a QUEUE is repeated for each guess queue."""
    return re.sub(
        r"`([a-z ]+)QUEUE`",
        lambda command: " or ".join(f"`{command[1]}{shard}`" for shard in shards),
        FIXES.get(check, ""),
    )
