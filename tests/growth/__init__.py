"""Find database reads that grow with the number of players. `python -m tests.growth` runs larger sizes than CI.

The scenario plays every action, command, route and background cycle, and fails if it leaves one out. Reads are counted
as SQLite's virtual machine steps or PostgreSQL's rows. SQLite has no statistics, as in production, and PostgreSQL has
current ones; with `--database postgresql-inflated`, it plans for a million players. A rank costs one index entry for
each player ahead, up to a limit, so the comparison lowers that limit until both populations reach it.
"""
