"""End-to-end tests of the game: the real bot, worker, queue and database against a local Telegram.

The pytest plugin ``codemojex.testing.plugin`` provides the ``game`` fixture. Its API is in the ``game``, ``chats``,
``groups`` and ``participants`` modules, and ``docs/testing.md`` has an example. Importing this package loads neither
the bot nor a database driver, so it does not slow down other tests.
"""
