"""Tracks the leases of claimed jobs, and extends them so that they do not expire."""
