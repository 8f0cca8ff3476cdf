"""Jobs that commit with a database transaction. `emq.sqlalchemy` and `emq.django.outbox` provide the table.

    enqueue -> an unsent row -> commit -> send the job -> write a receipt -> a kept row
        the job has ended    -> delete the row, and then the receipt
        no job, no receipt   -> the server has lost it, so the row is unsent again

Every send carries the job's id, so the queue answers a repeated one with ``duplicate``. Each worker process has a
`relay`. Its `sender` handles the rows that are due, and its `watcher` finds ended and lost jobs before they are.
"""
