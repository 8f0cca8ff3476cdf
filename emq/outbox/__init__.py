"""Jobs that commit with a database transaction. Each job is first written as a row of an outbox table.

`emq.sqlalchemy` and `emq.django.outbox` provide that table. A row goes through these steps:

    enqueue -> an unsent row -> commit -> send the job -> write a receipt -> a kept row
        the job has ended    -> delete the row, and then the receipt
        no job, no receipt   -> the server has lost it, so the row is unsent again

A *receipt* is a record on the queue server that a row's job arrived there. A *kept* row has been sent and has a
receipt, and stays in the table until its job has ended. Every send carries the job's id, so the queue answers a
repeated send with ``duplicate``.

Each worker process runs a `relay`, which moves the jobs from the table to the queue. A row is *due* when its ``due_ms``
time has come: a new row is due at once, and a kept row is due at its next check. The relay has two parts. Its `sender`
sends or checks the rows that are due. Its `watcher` finds ended and lost jobs early, before their rows are due.
"""
