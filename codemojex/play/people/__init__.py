"""Players: identity, language, bans and pseudonyms."""
