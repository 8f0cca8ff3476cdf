"""Calls handlers within the concurrency limit, and deals with calls that time out, block or are cancelled."""
