"""The game's console pages: Health, Days, Games, Guesses and Players.

They never show a secret code or a guess's symbols. Only the Players pages show names.
"""
