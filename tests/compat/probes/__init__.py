"""Probes that describe the public interface of the installed version, one line per item.

`tests.compat.freeze` runs them with a release's interpreter, and the tests run them on the working tree. They must work
with every release, so they import nothing from `tests`.
"""
