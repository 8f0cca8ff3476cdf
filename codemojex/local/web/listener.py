"""The web client's listening socket."""

from __future__ import annotations

import socket
from pathlib import Path

from codemojex.local.access import Address, load_address, save_address

HOST = "127.0.0.1"


class Listener:
    """A loopback socket, opened before the page is served so that the Mini App can be given the page's origin.

    Args:
        address_file: the file that keeps the address between runs; None picks a new address each time.

    Attributes:
        key: the secret first segment of the page's path.
    """

    def __init__(self, address_file: Path | None = None) -> None:
        address = load_address(address_file)
        try:
            self.socket = socket.create_server((HOST, address.port))
        except OSError:
            # The saved port is unavailable, so use another. Replace the key too, because open browser tabs may have
            # sent the old key to the program that now listens on that port.
            address = Address.generate()
            self.socket = socket.create_server((HOST, address.port))
        self.port: int = self.socket.getsockname()[1]
        self.key = address.key
        save_address(address_file, Address(self.port, self.key))

    @property
    def origin(self) -> str:
        """The page's origin, for `Overrides.miniapp_host`."""
        return f"http://{HOST}:{self.port}"

    def close(self) -> None:
        """Release the port. Calling this again, or after `Site.stop`, does nothing."""
        self.socket.close()


def free_address() -> str:
    """Return a loopback `HOST:PORT` that is free now, for a server whose URL must be known before it starts."""
    with socket.create_server((HOST, 0)) as probe:
        return f"{HOST}:{probe.getsockname()[1]}"
