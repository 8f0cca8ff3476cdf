"""Import paths of early 0.1.0. This folder is on ``emq.__path__``, so ``jobs.py`` is also ``emq.jobs``."""
