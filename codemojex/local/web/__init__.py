"""A browser-based chat client for the local Telegram, in which the user can switch between several people."""

from codemojex.local.web.listener import Listener
from codemojex.local.web.rendering import Symbols
from codemojex.local.web.site import Site
from codemojex.local.web.storage import People, Storage

__all__ = ["Listener", "People", "Site", "Storage", "Symbols"]
