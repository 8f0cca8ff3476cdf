"""An embedded queue server that starts and stops with your program and keeps its data in a folder."""

from importlib import import_module
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from .server import EmbeddedServer as EmbeddedServer
else:

    def __getattr__(name: str) -> object:
        if name != "EmbeddedServer":
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        return import_module(".server", __name__).EmbeddedServer
