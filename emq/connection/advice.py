"""Advice on how to fix the errors that are caused by a URL, or by a server's version, hosting plan or configuration.

Most error replies have only the code ``ERR``, so they are recognized by the words that servers use.
"""

from __future__ import annotations

import re

from .urls import Endpoint, Kind

DOWN_ADVICE = "Check that it is running and that the address is correct"
SENTINEL_ADVICE = (
    "Check that name, the sentinels' addresses, whether they use TLS, the option sentinel_password, "
    "and that their account may run SENTINEL MASTERS"
)

_SCRIPT_LIMITS = {
    r"unknown (redis |valkey )?command called from|unknown command .(smismember|zmscore)": (
        "emq needs Redis 7.0 or Valkey 7.2, or later, with no commands disabled, so upgrade the server. "
        "Redis 6.0 runs only plain jobs: one job with a lane, a priority, a limit or a rate stops its whole queue"
    ),
    r"not allowed from script": (
        "emq cannot work on a server that forbids TIME in scripts, as some serverless plans do. "
        "Use a plan with ordinary nodes"
    ),
    r"undeclared key": (
        "emq's scripts build their keys from the queue's name. Start Dragonfly with --cluster_mode=emulated "
        "--lock_on_hashtags, which keeps each queue on one thread, or use Redis or Valkey"
    ),
}

# The first match applies. The codes come first, because the text after a code may contain any word: the NOAUTH reply
# to HELLO, for example, contains "select".
_HANDSHAKE_REFUSALS = {
    r"^NOAUTH": (
        "Put the password in the URL, as in redis://:PASSWORD@host. "
        "If it is there, the server may lack RESP3: add the option protocol=2"
    ),
    r"^WRONGPASS": (
        "Check the user name and the password. If the password is a token that expires, "
        "the URL option credential_provider must name a provider that returns a current one"
    ),
    r"^NOPERM": "Check the user name, or add the command or the key to that account's ACL",
    r"^NOPROTO|^ERR (unknown|unsupported) command .?hello": (
        "This server does not speak RESP3, so add the URL option protocol=2. emq loses no feature by that"
    ),
    r"^ERR AUTH .*without any password": "The server has no password, so remove it from the URL",
    r"^ERR .*(DB index|0th database|\bselect\b)": (
        "The server does not offer the database that the URL selects with db= or with its path. "
        "Choose a lower number that no cache uses. If there is only database 0, remove the number, and keep any "
        "cache on another server, because clearing a cache in the queue's database deletes every job"
    ),
}


def script_advice(reply: str) -> str | None:
    """If an error reply means that the server cannot run emq's scripts, return advice on how to fix that."""
    return _look_up(_SCRIPT_LIMITS, reply)


def silence_advice(endpoint: Endpoint) -> str:
    """Return advice for a server that does not answer. One that expects the other protocol may wait in silence."""
    if endpoint.kind is Kind.UNIX:
        return DOWN_ADVICE
    cure = "does not serve TLS, use a redis://" if endpoint.tls else "requires TLS, use a rediss://"
    return (
        f"If that port {cure} URL. Otherwise check the address, and that the server is running and reachable. "
        "For a slow one, raise the URL option socket_connect_timeout, which all of a host's addresses share"
    )


def hangup_advice(endpoint: Endpoint) -> str:
    """Return advice for a server that closes a connection without a reply.

    With TLS, a server cannot say that it has too many clients, because it refuses the client before the TLS handshake.
    """
    advice = "It closed the connection, so it may have reached its limit of clients"
    if endpoint.tls:
        return (
            f"{advice}, or may require a client certificate in the URL option ssl_certfile. "
            "If that port does not serve TLS, use a redis:// URL"
        )
    return (
        advice
        if endpoint.kind is Kind.UNIX
        else f"{advice}, or may require TLS, which a rediss:// URL selects"
    )


def handshake_advice(reply: str) -> str | None:
    """Return advice on how to fix a refused connection, if the reply is a known one."""
    return _look_up(_HANDSHAKE_REFUSALS, reply)


def with_advice(message: str, advice: str | None) -> str:
    """Return ``message``, followed by ``advice`` if there is any."""
    return f"{message.rstrip('. ')}. {advice}" if advice else message


def _look_up(cures: dict[str, str], reply: str) -> str | None:
    return next((cure for pattern, cure in cures.items() if re.search(pattern, reply, re.IGNORECASE)), None)
