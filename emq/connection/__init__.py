"""Connections to a server or cluster. This layer tracks what was sent and answered, and knows nothing of jobs."""
