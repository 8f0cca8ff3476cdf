"""State changes of a game or room: scoring, giving up, settlement, scheduled starts and chat migration."""
