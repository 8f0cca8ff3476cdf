"""The settings, and where they are read from.

This file must import nothing, because `__main__` imports the package before it has checked the installation.
"""
