"""Checks of emq on Windows. ``python -m tests.platforms.windows`` runs them with Windows Python under Wine.

That needs Linux on x86-64, Debian's `wine64` and `binutils`, and `micromamba` on PATH. It installs the rest, about
1 GB, in `build/platforms/windows`. The queue server runs on the Linux host.
"""
