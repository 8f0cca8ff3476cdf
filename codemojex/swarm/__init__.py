"""A load test: simulated players guess at a fixed rate, and every guess must get its reply.

The players see only what real players see. They read the symbols from the buttons, and count a guess as answered when
the bot shows it in their chat. The other counts and the audit come from the database.
"""
