"""The coach's requests, its worker and its replies."""
