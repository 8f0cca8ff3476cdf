"""A Mastermind-style Telegram game."""

from codemojex.compat import earlier_modules

__path__.append(earlier_modules(__name__))
