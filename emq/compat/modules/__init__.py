"""Import paths of release 80f80da. This folder is on ``emq.__path__``, so ``jobs.py`` is also ``emq.jobs``."""
