"""A load test: simulated players guess at a fixed rate, and every guess must get its reply.

The players see only what real ones do. They read the symbols from a game's buttons, and count a guess as answered when
the bot shows it in their chat. The other counts and the audit come from the database.
"""
