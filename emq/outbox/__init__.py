"""Jobs that commit with a database transaction. `emq.sqlalchemy` and `emq.django.outbox` provide the table.

    enqueue -> a row in the caller's transaction -> commit -> wake a worker
        -> send, and record when -> 30 s later, send once more -> delete the row

Both sends carry the job's id, so the queue answers a repeated one with ``duplicate``. `emq.outbox.relay` sends.
"""
