"""Runs `make play` and `make test` under an imitation of macOS.

Under root, they run as `nobody`, who needs a Python with venv outside root's home. To find out whether a failure comes
from `rules.py`, or from the user and the folders, pass `--without-rules`.
"""
