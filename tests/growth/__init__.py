"""Find database reads that grow with the number of players. `python -m tests.growth` runs larger sizes than CI."""
