"""Deliver messages from the database to Telegram, in order and within its rate limits."""
