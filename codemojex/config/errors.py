"""The base class for errors that a command reports in one message, without a traceback."""


class CommandError(Exception):
    """A command cannot do what was asked. The message is for the operator, and names the cause and the fix."""
