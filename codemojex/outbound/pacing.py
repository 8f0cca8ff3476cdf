"""Time the edits that show a draft, so that they fall between the player's taps.

Telegram Desktop drops a click if the message is edited while the button is down. An edit is safe right after a slow
player's tap, and once a player has paused.
"""

from __future__ import annotations

from codemojex.outbound.limits.rate_limits import Budgets


def edit_delay_s(gap_s: float | None, budgets: Budgets) -> float:
    """Return how long after a tap to edit the draft. A later tap cancels that edit, and requests its own.

    Args:
        gap_s: the time since the previous tap; None if the player's pace is not known yet.
    """
    is_slow = gap_s is not None and gap_s > budgets.draft_interval_s
    return 0.0 if is_slow else budgets.draft_delay_s
