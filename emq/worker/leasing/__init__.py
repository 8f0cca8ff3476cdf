"""Keeps the leases of claimed jobs."""
