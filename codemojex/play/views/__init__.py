"""Read-only queries for boards, cards, leaderboards and statistics."""
