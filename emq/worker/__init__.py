"""Runs jobs: claims ahead of its handlers, keeps their leases, settles what they answer."""

from .worker import Worker

__all__ = ["Worker"]
