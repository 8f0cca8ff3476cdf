"""Event streams, wake-ups and shared transactions."""
