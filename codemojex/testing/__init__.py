"""Play the game in a test: the real bot, worker, queue and database against a local Telegram.

The plugin ``codemojex.testing.plugin`` gives a test the fixture ``game``; see
``codemojex.testing.game``, ``chats`` and ``participants``.
``docs/testing.md`` shows a flow and lists the words. Importing this package loads neither the bot nor a
database driver, so pytest runs without flows stay fast.
"""

from codemojex.compat import earlier_modules

__path__.append(earlier_modules(__name__))
