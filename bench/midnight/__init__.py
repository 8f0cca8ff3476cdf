"""The midnight benchmark: a crowded daily and a month end while other players keep guessing."""
