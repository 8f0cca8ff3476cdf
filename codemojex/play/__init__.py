"""The game's use cases (`actions`), and the queries and rules that they use.

Only `actions.runner` opens transactions; all other functions take an open one. A function that raises a refusal
may already have written state that must persist, such as a rate limit, so the caller must still commit.
"""
