"""DATABASE_URL: the accepted forms, and errors that give the fix without the password."""

from __future__ import annotations

import pytest

from codemojex.store.engine import MalformedDatabaseUrl, open_store
from codemojex.store.urls import database_url, display_url


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("sqlite:///game.sqlite3", "sqlite:///game.sqlite3"),
        ("sqlite+aiosqlite:////var/game.sqlite3", "sqlite:////var/game.sqlite3"),
        ("sqlite+pysqlite:////var/game.sqlite3", "sqlite:////var/game.sqlite3"),
        ("postgres://ada:pw@host/game", "postgresql+psycopg://ada:pw@host/game"),
        ("postgresql://host/game", "postgresql+psycopg://host/game"),
        ("postgresql+asyncpg://host:5433/game", "postgresql+psycopg://host:5433/game"),
        ("postgresql+psycopg:///game?host=/run/pg", "postgresql+psycopg:///game?host=%2Frun%2Fpg"),
        ("postgres://ada:p,w@a:1,b:2/game", "postgresql+psycopg://ada:p%2Cw@/game?host=a%2Cb&port=1%2C2"),
        (
            "postgres://[::1]:1,b/game?sslmode=require",
            "postgresql+psycopg:///game?host=%3A%3A1%2Cb&port=1%2C&sslmode=require",
        ),
        ("postgres://[::1],[::2]/game", "postgresql+psycopg:///game?host=%3A%3A1%2C%3A%3A2&port=%2C"),
        ("postgres://a, b/game", "postgresql+psycopg:///game?host=a%2Cb&port=%2C"),
        ("postgres://a:1, b:2/game", "postgresql+psycopg:///game?host=a%2Cb&port=1%2C2"),
        ("postgres://a,b:2/game", "postgresql+psycopg://a,b:2/game"),
        (" postgresql://host/game\n", "postgresql+psycopg://host/game"),
    ],
)
def test_database_url_normalizes_the_driver_name(text, expected):
    assert database_url(text).render_as_string(hide_password=False) == expected


@pytest.mark.parametrize(
    ("text", "fix"),
    [
        ("", "sqlite:///"),
        ("not a url", "sqlite:///"),
        ("postgresql://u:s3cret@host:port/game", "postgresql+psycopg://user:password@host/database"),
        ("mysql://u:s3cret@host/game", "'mysql', which is not supported"),
        ("sqlite://", "in-memory"),
        ("sqlite:///:memory:", "in-memory"),
        ("sqlite:///file:x?mode=memory&uri=true", "in-memory"),
        ("sqlite://game.sqlite3", "three slashes"),
        ("postgresql://u:pw@s3cret@host/game", "%40"),
        ("postgresql://u:s3cret@a:1,b:port/game", "not a valid URL"),
        ("postgresql://u:s3cret@host", "no database name"),
        (
            "sqlite:///game.sqlite3?timeout=abc",
            "an invalid option: could not convert string to float",
        ),
        ("postgresql://u:s3cret@host/game?port=abc", "an invalid option"),
        ("postgresql://u:s3cret@host/game?prepare_threshold=0", "prepare_threshold, which cannot be set"),
    ],
)
def test_invalid_url_error_has_the_fix_but_no_password(text, fix):
    with pytest.raises(MalformedDatabaseUrl) as raised:
        open_store(text)
    message = str(raised.value)
    assert "DATABASE_URL" in message
    assert fix in message
    assert "s3cret" not in message
    assert raised.value.__cause__ is None
    assert raised.value.__suppress_context__ or raised.value.__context__ is None


@pytest.mark.parametrize("location", ["a:1,[::1]:2/game", "/game?host=a,::1&port=1,2"])
def test_several_hosts_are_shown(location):
    url = database_url(f"postgresql://ada:s3cret@{location}")
    assert display_url(url) == "postgresql+psycopg://ada:***@a:1,[::1]:2/game"


def test_a_url_is_shown_without_its_password_and_options():
    url = database_url("postgresql://ada:s3cret@host/game?sslpassword=alsosecret")
    assert display_url(url) == "postgresql+psycopg://ada:***@host/game"
