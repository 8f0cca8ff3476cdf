"""The `codemojex` command."""

from __future__ import annotations


def echo(line: object, *, err: bool = False) -> None:
    """Print a line with control characters neutralized, to stderr if ``err`` is set."""
    from emq.cli import shell  # slow: it loads the queue's libraries, which `--help` does not need

    shell.echo(line, err=err)
