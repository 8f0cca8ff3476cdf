"""The `codemojex` command."""

from __future__ import annotations


def echo(line: object, *, err: bool = False) -> None:
    """Print a line with control characters neutralized, to stderr if ``err`` is set."""
    from emq.cli import shell  # deferred: it loads the queue's libraries, which would slow down `--help`

    shell.echo(line, err=err)
