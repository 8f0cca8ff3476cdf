"""The daily puzzle: its game, results, streaks, reminders and group posts."""
