"""The Telegram front end: receives updates, calls actions, and writes their replies to the outbox."""
