"""Build the manual as a site that works offline: ``python docs/site/build.py REPOSITORY OUTPUT``.

The pages are written to be read in the repository, so they link to source files and folders. Sphinx gets a copy of the
pages, with a page for each of those. Any warning fails the build, such as a broken link or a page without navigation.
"""

from __future__ import annotations

import re
import shutil
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

from sphinx.cmd.build import build_main

CONTENT = ("docs/**/*.md", "docs/api/*.rst", "docs/images/*")
HOME = Path("docs/site/index.md")
LINK = re.compile(r"\]\((?!https?://)([^)#]+)")
LANGUAGES = {".py": "python", ".lua": "lua", ".json": "json", ".toml": "toml", ".yaml": "yaml"}
UNLISTED = "---\norphan: true\nnosearch: true\n---\n"


def collect(root: Path, source: Path) -> None:
    """Copy the manual into ``source``, with everything in the repository that it links to."""
    content = {path for pattern in CONTENT for path in root.glob(pattern)}
    pending, seen = list(content), set(content)
    while pending:
        path = pending.pop()
        name = path.relative_to(root)
        (source / name).parent.mkdir(parents=True, exist_ok=True)
        if path in content or path.suffix == ".md":
            page = Path(shutil.copyfile(path, source / name))
        else:
            page = source / f"{name}.md"
            page.write_text(f"{UNLISTED}# `{name}`\n\n{_listing(path)}\n", "utf-8")
        if path.suffix == ".md":
            linked = {(path.parent / link).resolve() for link in LINK.findall(page.read_text("utf-8"))}
            pending += [target for target in linked - seen if target.exists()]
            seen |= linked
    # The home page moves to the top, so that the site opens at index.html.
    (source / "index.md").write_text((source / HOME).read_text("utf-8").replace("../../", ""), "utf-8")
    (source / HOME).unlink()


def _listing(path: Path) -> str:
    """Return a source file as Markdown. For a folder, return its files' names, and the Python files in full."""
    if path.is_file():
        return f"`````{LANGUAGES.get(path.suffix, 'text')}\n{path.read_text('utf-8')}`````"
    names = [f"- `{entry.name}`" for entry in sorted(path.glob("[!._]*"))]
    files = [f"## `{file.relative_to(path)}`\n\n{_listing(file)}" for file in sorted(path.rglob("[!_]*.py"))]
    return "\n\n".join([*names, *files])


def main(root: Path, output: Path) -> int:
    """Write the site into ``output``, and return the exit code."""
    with TemporaryDirectory() as source:
        collect(root.resolve(), Path(source))
        options = ["--conf-dir", str(Path(__file__).parent), "--doctree-dir", f"{source}/.doctrees"]
        return build_main([*options, "--quiet", "--fail-on-warning", source, str(output)])


if __name__ == "__main__":
    sys.exit(main(*map(Path, sys.argv[1:])))
