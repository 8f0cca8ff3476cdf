"""The import path ``codemojex.minting``."""

from emq import mint

__all__ = ["mint"]
