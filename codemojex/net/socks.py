"""An aiohttp connector for SOCKS5 proxies. It is imported only when one is configured."""

from __future__ import annotations

from typing import Any

import aiohttp
import aiohttp_socks
from aiohttp.connector import Connection

from codemojex.config.proxy import Proxy


class SocksConnector(aiohttp_socks.ProxyConnector):
    """Connects through the proxy, which also resolves host names, and raises aiohttp's own connection errors."""

    def __init__(self, proxy: Proxy, **options: Any) -> None:
        credentials: dict[str, Any] = {"username": proxy.username, "password": proxy.password}
        super().__init__(proxy.host, proxy.port, rdns=True, **(credentials | options))

    async def connect(self, req: aiohttp.ClientRequest, *args: Any, **kwargs: Any) -> Connection:
        """Open a connection through the proxy. Failures raise errors that tell callers the request was not sent."""
        try:
            return await super().connect(req, *args, **kwargs)
        except aiohttp_socks.ProxyTimeoutError as error:
            raise aiohttp.ConnectionTimeoutError from error
        except (aiohttp_socks.ProxyConnectionError, aiohttp_socks.ProxyError) as error:
            cause = error.__cause__ if isinstance(error.__cause__, OSError) else OSError(None, str(error))
            raise aiohttp.ClientProxyConnectionError(req.connection_key, cause) from error
        except OSError as error:
            raise aiohttp.ClientConnectorError(req.connection_key, error) from error
