"""Real `emq work` processes under a random mix of jobs, restarts and cancellations.

`load` enqueues and cancels jobs, `fleet` restarts the workers, `incidents` breaks them and their server, `app` records
each run in the `journal`, and `checks` compares the journal and the final states with what emq promises. `rounds` puts
them together.

`make soak KIND=workers` runs many rounds. A seed determines the actions but not their timing, so it may take several
runs to reproduce a failure.
"""
