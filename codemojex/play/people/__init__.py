"""Players: identity, language, settings, bans, pseudonyms and sightings in groups."""
