"""Connection options that make every supported version of redis-py (5.2.1 and later) behave alike."""

from __future__ import annotations

import inspect
from functools import cache
from typing import Any

from redis import VERSION
from redis.asyncio.connection import AbstractConnection, DefaultParser
from redis.asyncio.retry import Retry
from redis.backoff import NoBackoff

IGNORES_LONE_CERTIFICATE: bool = VERSION[:2] < (7, 2)
"""Whether redis-py ignores ``ssl_certfile`` without ``ssl_keyfile``. If so, that file need not hold a key."""


class Parser(DefaultParser):  # type: ignore[misc,valid-type]  # redis-py chooses the class on import
    """Keeps the code of an error reply, such as ``NOAUTH``, which older versions of redis-py discard."""

    @classmethod
    def parse_error(cls, response: str) -> Exception:
        """Return redis-py's exception for an error reply, with the reply as its ``reply`` attribute."""
        # Remove the command's arguments from the message. A server quotes them if it does not know the command, and the
        # arguments of HELLO include the password.
        response = response.partition(", with args beginning with")[0]
        error: Exception = super().parse_error(response)
        vars(error)["reply"] = response
        return error


@cache
def connection_options() -> dict[str, Any]:
    """Return the options that disable retries, ``CLIENT SETINFO`` and maintenance notifications."""
    init_parameters = inspect.signature(AbstractConnection.__init__).parameters
    # Disable retries, because redis-py would resend any command. In emq, each queue method decides whether its command
    # is safe to resend.
    options: dict[str, Any] = {"retry": Retry(NoBackoff(), 0), "parser_class": Parser}
    if "driver_info" in init_parameters:
        from redis.driver_info import DriverInfo

        # Pass empty strings, because redis-py 7.2 and 7.3 replace None with their default values.
        options["driver_info"] = DriverInfo(name="", lib_version="")
    else:
        options |= {"lib_name": None, "lib_version": None}
    if "maint_notifications_config" in init_parameters:
        from redis.maint_notifications import MaintNotificationsConfig

        options["maint_notifications_config"] = MaintNotificationsConfig(enabled=False)
    return options
