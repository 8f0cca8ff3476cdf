"""Telegram's rate limits: for each chat, for the bot, and shared between processes."""
