"""What helps a player within a game: drafts, pins, hints, notes and the coach."""
