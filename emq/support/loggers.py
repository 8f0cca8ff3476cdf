"""Keeps emq's loggers working after the application has configured logging."""

import logging


def enable_loggers() -> None:
    """Undo ``disable_existing_loggers``, the default of ``dictConfig`` and ``fileConfig``, for emq's loggers.

    They exist before the application's code runs, so that default would hide every failed job. Levels still apply.
    """
    for name, logger in list(logging.root.manager.loggerDict.items()):
        if name.partition(".")[0] == "emq" and isinstance(logger, logging.Logger):
            logger.disabled = False
