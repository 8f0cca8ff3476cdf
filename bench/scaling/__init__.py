"""Measure what the game gains from more workers, bots and notifiers, while everyone plays one daily."""
