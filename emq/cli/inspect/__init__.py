"""The commands that show queues, jobs, workers and tasks."""
