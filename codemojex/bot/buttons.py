"""Buttons whose callback data is not a command.

The bot no longer sends them, but they remain in players' chats and must keep working.
"""

COMMANDS = {
    "s:language:auto": "/settings language auto",
    "s:language:en": "/settings language en",
    "s:language:ru": "/settings language ru",
    "s:mode:blind": "/settings mode blind",
    "s:mode:classic": "/settings mode classic",
    "s:mode:pegs": "/settings mode pegs",
    "p:forget": "/privacy forget yes",
    "p:keep": "/privacy forget no",
}
"""The command for each button's callback data."""
