"""A backward-compatible alias that keeps imports from ``emq.groups`` working."""

from emq.ids import group, group_number

__all__ = ["group", "group_number"]
