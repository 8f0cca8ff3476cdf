"""A backward-compatible alias that keeps imports from ``emq.minting`` working."""

from emq.ids import Minter, mint, mint_many, process_minter, set_node

__all__ = ["Minter", "mint", "mint_many", "process_minter", "set_node"]
