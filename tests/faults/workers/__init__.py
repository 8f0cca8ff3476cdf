"""Real `emq work` processes under a random mix of jobs, restarts and cancellations.

`load` enqueues and cancels jobs, `fleet` restarts the workers, `incidents` breaks them and their server, `app` records
each run in the `journal`, and `checks` compares the journal and the final states with what emq promises. `rounds` puts
them together.
"""
