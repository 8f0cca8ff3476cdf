"""Real producers and `emq work` processes that share an outbox, under kills, outages and failovers.

`shop` is the application. `producer` and `worker` run it and kill themselves at the steps in `crashes`. `fleet`
restarts and signals them, and `outages` breaks their servers. All write to the `journal`, which `checks` compares with
the committed orders. `soak` puts them together.
"""
