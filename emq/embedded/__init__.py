"""A queue server of the program's own: found on this machine, started in a folder, stopped with the program."""

from importlib import import_module
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from .server import EmbeddedServer as EmbeddedServer
else:

    def __getattr__(name: str) -> object:
        if name != "EmbeddedServer":
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        return import_module(".server", __name__).EmbeddedServer
