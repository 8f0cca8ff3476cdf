"""Enqueue admitted guesses in batches and score them."""
