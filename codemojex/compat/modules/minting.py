"""Backward-compatible alias that keeps ``codemojex.minting`` importable."""

from emq import mint

__all__ = ["mint"]
