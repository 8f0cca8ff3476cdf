"""Reports the outcomes of jobs to the server."""
