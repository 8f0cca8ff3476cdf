"""Daily backups: their schedule, rotation and status. `codemojex.store.backups` writes the files."""
