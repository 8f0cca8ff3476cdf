"""The game's console pages: Health, Games, Guesses and Players.

They show times and IDs, never a secret code, a guess or a name.
"""
