"""The rules of the game, as pure functions. Time and randomness are arguments, and there is no I/O."""
