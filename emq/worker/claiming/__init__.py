"""From a claim to its start: how many jobs to take, and which of them may run."""
