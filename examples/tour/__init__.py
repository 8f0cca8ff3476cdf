"""A tour of the game's core. `__main__.py` tells the story, and the other modules set the scene."""
