"""Playing aids: drafts, pins, hints, notes and the coach."""
