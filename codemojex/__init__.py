"""A Mastermind-style Telegram game."""
