"""Probes that describe the installed version's buttons and their effects, one line per fact.

`tests.compat.freeze` runs them with a release's interpreter, and test_buttons.py runs them on the working tree. A test
fails if a frozen line is no longer produced. Therefore:

- Add situations freely, but never change the wording of an existing line.
- A line must not depend on timing, chance or the machine.
- Import nothing from `tests`, and import internal modules only in `internals`.
"""
