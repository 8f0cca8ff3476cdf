"""The queries behind the Mini App. Each serves any number of players in a constant number of statements."""
