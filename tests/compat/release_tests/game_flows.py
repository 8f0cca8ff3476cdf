"""Runs a release's game flows, with its own test helpers, against the working tree.

Every flow runs. Most name a message by its key, so rewording it changes nothing. An assertion that is outdated by a
change of wording or internals is listed by its line in `conflicts.OUTDATED_LINES`; the rest of its flow still counts.
"""

import ast

from tests.compat.release_tests.conflicts import OUTDATED_LINES
from tests.compat.release_tests.running import new_failures, unpack
from tests.support.releases import ROOT

FLOWS = "tests/flows"
# A missing message raises LookupError. A missing button raises CannotDo, which is never excused.
_EXCUSE = "with __import__('contextlib').suppress(AssertionError, LookupError, ImportError): "


def check(release, folder, options):
    """Return the ids of the flows that fail, apart from known conflicts."""
    unpack(release, folder, "tests", "docs/testing.md", "pyproject.toml", "README.md")

    print(f"The game flows of {release}.", flush=True)
    for reason, lines_by_file in OUTDATED_LINES.get(release, {}).items():
        print(f"Outdated lines ({sum(map(len, lines_by_file.values()))}): {reason}", flush=True)
        for name, numbers in lines_by_file.items():
            file = folder / FLOWS / name
            file.write_text(excuse(file.read_text("utf-8"), numbers), "utf-8")
    return new_failures(release, folder, *options, FLOWS, source=ROOT)


def excuse(source, numbers):
    """Let the assertions and imports that start on these lines fail. They still run, and no line moves."""
    nodes = ast.walk(ast.parse(source))
    columns = {
        node.lineno: node.col_offset for node in nodes if isinstance(node, ast.Assert | ast.ImportFrom)
    }
    lines = source.split("\n")
    for number in numbers:
        line = lines[number - 1]
        if number not in columns:
            raise ValueError(
                f"an outdated line must start an assertion or an import, but line {number} is {line!r}"
            )
        if _EXCUSE not in line:  # a line may be outdated for two reasons
            lines[number - 1] = line[: columns[number]] + _EXCUSE + line[columns[number] :]
    return "\n".join(lines)
