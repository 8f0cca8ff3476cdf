"""Player input: guesses, the updates that carried them, and their routing to a game."""
