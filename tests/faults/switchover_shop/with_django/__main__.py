import os

import django
from django.core.management import call_command
from django.db import connection, transaction

from tests.faults.switchover_shop import CREATE_ORDERS, main


def setup():
    call_command("migrate")
    connection.cursor().execute(CREATE_ORDERS)


@transaction.atomic
def order(label):
    from .tasks import confirm

    connection.cursor().execute("INSERT INTO orders VALUES (%s)", [label])
    confirm.enqueue(label)


os.environ["DJANGO_SETTINGS_MODULE"] = f"{__package__}.settings"
django.setup()
main(setup, order, lambda: call_command("emq_worker"))
