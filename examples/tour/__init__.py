"""A tour of the game's core. `story.py` tells it, and the other modules set the scene."""
