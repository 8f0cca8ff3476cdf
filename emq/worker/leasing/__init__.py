"""Extends the leases of claimed jobs, and stores what their handlers report while they hold them."""
