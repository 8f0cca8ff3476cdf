"""Keep deletions and bans in a file beside the backups, so that they outlive a restore; see `play.people.decisions`."""
