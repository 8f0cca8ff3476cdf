"""The `settings` command."""

from __future__ import annotations

from pathlib import Path

from codemojex.cli import echo


def settings() -> None:
    """Print every setting with its unit and its default, as `.env` can have them."""
    echo(explained().rstrip())


def explained() -> str:
    """The text of `.env.example`; a wheel carries it inside this package."""
    installed = Path(__file__).with_name("env.example")
    return (installed if installed.exists() else Path(__file__).parents[2] / ".env.example").read_text(
        "utf-8"
    )
