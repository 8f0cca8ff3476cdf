"""Measures a crowd that plays as people do: they arrive together, tap, and use the Mini App.

New people arrive at a fixed rate whatever the bot does, open a game, guess, win and share. In chat, they come by the
link, by the greeting or from a group, and tap a key a second. The database `far` is PostgreSQL behind a relay that adds
2 ms to each round trip, which exposes statements that SQLite hides.

Avoid running across midnight UTC, when the daily changes. Compare only runs of the same day, because a weekend's code
is longer.
"""
