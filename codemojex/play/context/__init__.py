"""The objects that an action works with: the actor, the transaction, the configuration and the pending effects."""

from codemojex.play.context.actor import Actor
from codemojex.play.context.context import Context
from codemojex.play.context.effects import AfterCommit, Effects
from codemojex.play.context.rules import Rules
from codemojex.play.context.session import Session

__all__ = ["Actor", "AfterCommit", "Context", "Effects", "Rules", "Session"]
