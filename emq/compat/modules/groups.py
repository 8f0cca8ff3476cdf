"""The import path ``emq.groups``."""

from emq.ids import group, group_number

__all__ = ["group", "group_number"]
