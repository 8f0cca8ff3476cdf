"""What an action runs in: who acts, in which transaction, under which rules, and with what effects."""

from codemojex.play.context.actor import Actor
from codemojex.play.context.context import Context
from codemojex.play.context.effects import AfterCommit, Effects
from codemojex.play.context.rules import Rules
from codemojex.play.context.session import Session

__all__ = ["Actor", "AfterCommit", "Context", "Effects", "Rules", "Session"]
