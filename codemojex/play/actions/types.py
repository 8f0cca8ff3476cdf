"""Re-exports of the argument and result types of actions, and of related constants and helpers.

Front ends import them from here, because the modules that define them also write to the database.
"""

from codemojex.game.calendar import MAX_MINUTES, MIN_MINUTES
from codemojex.play.actions.touches import Touches
from codemojex.play.context import Actor
from codemojex.play.context.rate_limits import RateLimitKind
from codemojex.play.context.session import Session
from codemojex.play.friends.friendships import MAX_FRIENDS, Contact
from codemojex.play.outbox.buttons import ButtonAction as Key
from codemojex.play.outbox.buttons import InlineAnswer, MessageDeletion, Tap, read_tap
from codemojex.play.people.languages import language_for
from codemojex.play.people.players import Person, full_name
from codemojex.play.people.preferences import PERSONAL_SETTINGS, Setting, settings_of
from codemojex.play.people.sightings import Presence
from codemojex.play.privacy.requests import RequestKind
from codemojex.play.rooms.game_options import RequestedOptions
from codemojex.play.rooms.games import INSTEAD, NEXT, GameOptions
from codemojex.play.rooms.games import format_options as option_words
from codemojex.play.rooms.rooms import ChatRef
from codemojex.play.views.leaderboards import Period

__all__ = [
    "INSTEAD",
    "MAX_FRIENDS",
    "MAX_MINUTES",
    "MIN_MINUTES",
    "NEXT",
    "PERSONAL_SETTINGS",
    "Actor",
    "ChatRef",
    "Contact",
    "GameOptions",
    "InlineAnswer",
    "Key",
    "MessageDeletion",
    "Period",
    "Person",
    "Presence",
    "RateLimitKind",
    "RequestKind",
    "RequestedOptions",
    "Session",
    "Setting",
    "Tap",
    "Touches",
    "full_name",
    "language_for",
    "option_words",
    "read_tap",
    "settings_of",
]
