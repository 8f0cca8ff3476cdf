"""Support the buttons that early 0.1.0 sent to chats. Current menu buttons use their command as callback data."""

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
