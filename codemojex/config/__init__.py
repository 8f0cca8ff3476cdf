"""Settings and their sources. This file stays empty, because `__main__` imports the package before any dependency."""
