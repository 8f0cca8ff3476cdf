"""Sphinx's settings for the manual; see build.py."""

from __future__ import annotations

import sys
from pathlib import Path

import django
from django.conf import settings
from sphinx.application import Sphinx

sys.path.insert(0, str(Path(__file__).parents[2]))
settings.configure()
django.setup()

import emq  # noqa: E402

project = html_title = "codemojex and emq"
release = emq.__version__
extensions = ["myst_parser", "sphinx.ext.autodoc", "sphinx.ext.napoleon", "sphinx_copybutton"]

# Some examples contain an ellipsis, and the blocking and async classes share their names.
suppress_warnings = ["misc.highlighting_failure", "ref.python"]

myst_heading_anchors = 4
myst_ref_domains = ["std"]  # a broken link must not resolve to a Python name
smartquotes = False  # it would turn --flag into a dash

default_role = "py:obj"
autodoc_default_options = {"members": True}
autodoc_member_order = "bysource"
napoleon_use_ivar = True
python_maximum_signature_line_length = 90
toc_object_entries_show_parents = "hide"

html_theme = "furo"
html_static_path = ["static"]
html_css_files = ["manual.css"]
html_search_scorer = str(Path(__file__).with_name("scorer.js"))
html_show_search_summary = False  # a page opened from a file cannot fetch the others
html_copy_source = html_show_copyright = html_use_index = html_domain_indices = False


def mark_examples(
    _app: Sphinx, _kind: str, _name: str, _object: object, _options: object, lines: list[str]
) -> None:
    """Turn the indented examples of a docstring into reStructuredText's literal blocks."""
    for index in reversed(range(2, len(lines))):
        before, gap, line = lines[index - 2 : index + 1]
        if line.startswith("    ") and not gap and before[:1].strip() and not before.endswith("::"):
            lines[index:index] = ["::", ""]


def is_tuple_field(_app: Sphinx, _kind: str, _name: str, member: object, *_: object) -> bool | None:
    """Skip the fields of a named tuple, which its own docstring describes."""
    return type(member) is type(emq.HeldJob.id) or None


def setup(app: Sphinx) -> None:
    app.connect("autodoc-skip-member", is_tuple_field)
    app.connect("autodoc-process-docstring", mark_examples, priority=0)
