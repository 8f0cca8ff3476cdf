"""Write the generated pages: `make docs`."""

from tests.reference.pages import FOLDER, PAGES

for name, render in PAGES.items():
    (FOLDER / name).write_text(render(), "utf-8")
