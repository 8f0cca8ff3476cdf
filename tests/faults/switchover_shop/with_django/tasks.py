import os

import django

from tests.faults.switchover_shop import record

if django.VERSION < (6,):
    from django_tasks import task
else:
    from django.tasks import task


@task(queue_name=os.environ["QUEUE"])
def confirm(label):
    record("ran", label)
