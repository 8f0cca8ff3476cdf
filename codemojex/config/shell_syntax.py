"""Recognize a shell's syntax in a value. Only ``${NAME}`` is expanded, because a password may contain a dollar sign."""

from __future__ import annotations

import re
from collections.abc import Container

_SHELL_SYNTAX = re.compile(
    r"""
    \$\( \s* [\w/.~] [^()]* \) | ` [a-z/] [^`]* `  # a command's output, or a variable that Kubernetes did not find
    | \$\{ .+ \}                                   # in the environment, or in a form that python-dotenv does not know
    | (?<![\w$]) \$ [A-Z] [A-Z0-9_]+ \b            # a separate word in capitals
    | ^ \$ [A-Za-z] \w* /                          # the start of a path
    """,
    re.VERBOSE,
)
_REFERENCE = re.compile(r"\$([A-Za-z]\w*)")


def has_shell_syntax(value: str, variables: Container[str] = ()) -> bool:
    """Return whether the author of ``value`` probably expected a shell to expand it.

    Args:
        variables: the names that are set. A reference to one of them counts wherever it stands.
    """
    return bool(_SHELL_SYNTAX.search(value)) or any(name in variables for name in _REFERENCE.findall(value))
