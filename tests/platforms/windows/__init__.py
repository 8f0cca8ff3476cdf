"""Checks of emq on Windows. ``python -m tests.platforms.windows`` runs them with Windows Python under Wine."""
