"""Route incoming guesses to a game, validate and store them, and record which updates were processed."""
