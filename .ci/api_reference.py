"""Write emq's API reference from its docstrings, as HTML pages that work offline.

    .venv/bin/python .ci/api_reference.py build/reference

It covers ``emq.__all__``, the types that those names return, expose or inherit from, and the optional modules.
The core API, which emq's docstring lists, comes first.
"""

from __future__ import annotations

import inspect
import re
import sys
from importlib import import_module
from pathlib import Path
from types import ModuleType
from typing import get_type_hints

import pdoc

import emq
from emq.results import KeyVerdict

EXTRA_NAMES = [
    ("emq.app.app_task", "AppSender"),
    ("emq.errors", "OutboxError"),
    ("emq.errors", "ProcessDied"),
    ("emq.errors", "ResultError"),
    ("emq.queue.base", "QueueBase"),
    ("emq.queue.core", "QueueCore"),
    ("emq.queue.enqueueing", "Enqueueing"),
    ("emq.queue.leases", "Leases"),
    ("emq.queue.repeats", "Repeat"),
    ("emq.queue.repeats", "Repeats"),
    ("emq.queue.settling", "Settling"),
    ("emq.results", "Children"),
    ("emq.results", "KeyVerdict"),
    ("emq.sync", "Producer"),
    ("emq.sync", "_Blocking"),
    ("emq.sync", "_BlockingEnqueuer"),
    ("emq.app.sender", "Sender"),
]
"""Types that public names return, expose or inherit from."""
WHOLE_MODULES = (
    "emq.queue.metrics",
    "emq.testing",
    "emq.prometheus",
    "emq.opentelemetry",
    "emq.console",
    "emq.sqlalchemy",
)


def main(folder: Path) -> None:
    """Write the HTML pages into ``folder``. The entry page is index.html."""
    for name in emq.__all__:
        getattr(emq, name)  # force the import, because some names are imported lazily
    _resolve_types()
    names = {*emq.__all__, *(name for _, name in EXTRA_NAMES)}
    modules = sorted({module for module, _ in EXTRA_NAMES} - set(WHOLE_MODULES))
    for module in map(import_module, modules):
        vars(module)["__all__"] = [
            name for name in vars(module) if name in names and _is_defined_in(module, name)
        ]
    pdoc.render.configure(docformat="google", show_source=False, footer_text=f"emq {emq.__version__}")
    pdoc.pdoc("emq", r"!emq\.", *modules, *WHOLE_MODULES, output_directory=folder)
    _add_headings(folder / "emq.html")


def _add_headings(page: Path) -> None:
    """Divide the package's page and its sidebar into the core API and the advanced API."""
    core = re.findall(r"`emq\.(\w+)`", "".join(re.findall(r"^- .+", emq.__doc__ or "", re.MULTILINE)))
    first_advanced = emq.__all__[len(core)]
    html = page.read_text("utf-8")
    for pattern, replacement in (
        ("<h2>API Documentation</h2>", "<h2>Core API</h2>"),
        (
            rf'<li>\s*<a class="\w+" href="#{first_advanced}">',
            r'</ul><h2>Advanced API</h2><ul class="memberlist">\g<0>',
        ),
        (f'<section id="{core[0]}">', r"<h2>Core API</h2>\g<0>"),
        (f'<section id="{first_advanced}">', r"<h2>Advanced API</h2>\g<0>"),
    ):
        html = re.sub(pattern, replacement, html, count=1)
    page.write_text(html, "utf-8")


def _resolve_types() -> None:
    """Resolve the annotations that pdoc would look up in the wrong module."""
    for value_class in (emq.HeldJob, KeyVerdict):
        value_class.__new__.__annotations__ = get_type_hints(value_class)
    for blocking_class in (
        emq.sync.Queue,
        emq.sync.Lanes,
        emq.sync.Repeats,
        emq.sync.Admin,
        emq.sync.DeadLetters,
    ):
        for method in [member for member in vars(blocking_class).values() if hasattr(member, "__wrapped__")]:
            vars(method)["__signature__"] = inspect.signature(method, eval_str=True)
            del vars(method)["__wrapped__"]  # the wrapped method is async, but this one is not


def _is_defined_in(module: ModuleType, name: str) -> bool:
    """Return whether a module defines a name, rather than importing it."""
    definition = rf"^(class |def |async def )?{name}\b"
    return re.search(definition, inspect.getsource(module), re.MULTILINE) is not None


if __name__ == "__main__":
    main(Path(sys.argv[1]))
