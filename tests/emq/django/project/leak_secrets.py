"""Makes a server's URL, arguments and results fail, and prints what Sentry and the site's administrators receive.

The secrets come from the environment, because error reports quote source code. The log goes to stderr.
"""

import asyncio
import dataclasses
import json
import logging
import os
import sys
from datetime import timedelta

import django
import pydantic
import sqlalchemy as sa
from django.conf import settings
from django.core import mail
from django.test import Client
from django.urls import path
from django.views.debug import ExceptionReporter

import emq
from emq.testing import run_until_empty

settings.configure(
    SECRET_KEY="for tests",
    ALLOWED_HOSTS=["testserver"],
    ROOT_URLCONF=__name__,
    INSTALLED_APPS=["emq.django"],
    ADMINS=["ada@example.org" if django.VERSION >= (6,) else ("Ada", "ada@example.org")],
    EMAIL_BACKEND="django.core.mail.backends.locmem.EmailBackend",
    TASKS={
        alias: {"BACKEND": "emq.django.EmqBackend", "OPTIONS": {"DB": 9}}
        for alias in ("default", "REFUSED", "ABSENT", "MALFORMED")
    },
)
django.setup()
logging.basicConfig(level=logging.DEBUG)

from emq.django.framework import PACKAGE  # noqa: E402
from emq.django.project_workload import ProjectWorkload  # noqa: E402

django_task = sys.modules[PACKAGE].task
ARGUMENT, RESULT = os.environ["ARGUMENT"], os.environ["RESULT"]
app, events, pages = emq.App(), [], []


@dataclasses.dataclass
class Card:
    number: str

    def __post_init__(self):
        int(self.number)  # its error quotes the number


@app.task(queue="cards", attempts=1)
def charge(card: Card) -> None: ...


@app.task(queue="cards", attempts=1)
def decline(pin: str) -> None:
    import sentry_sdk

    sentry_sdk.capture_message("declining")
    raise ConnectionError("no reply from the bank")


@app.task(queue="cards", attempts=1, timeout=timedelta(milliseconds=1))
async def hang(pin: str) -> None:
    await asyncio.Event().wait()


@app.task(queue="cards")
def issue() -> dict[int, int]:
    return {RESULT: 1}


@app.task(queue="cards")
def renew() -> str:
    return RESULT


@emq.App().task(queue="cards", name="renew")
def renew_in_a_later_release() -> pydantic.PositiveInt: ...


@django_task
def sign_in(pin):
    raise ConnectionError("no reply from the directory")


@django_task
def sign_up():
    return [RESULT, object()]


def view(request, name):
    """Fail in the named way, and keep the page that shows the variables of each frame."""
    try:
        FAILURES[name]()
    except Exception:
        if name.startswith("django"):
            pages.append(ExceptionReporter(request, *sys.exc_info()).get_traceback_html())
        raise


def send_to(server):
    os.environ["REDIS_URL"] = os.environ[server]
    sign_in.using(backend=server).enqueue(ARGUMENT)


def send_through_a_broken_outbox():
    engine, metadata = sa.create_engine("sqlite://"), sa.MetaData()
    shop = emq.App(app.url, outbox=emq.sqlalchemy.Outbox(engine, metadata))
    with engine.begin() as connection:
        connection.execute(sa.text("CREATE TABLE emq_outbox (id INTEGER)"))
        shop.task(name="ship")(lambda pin: None).using(transaction=connection).enqueue(ARGUMENT)


def app_at(server):
    return emq.App(os.environ[server]).task(name="notify")(lambda pin: None)


async def work():
    options = emq.WorkerOptions(max_attempts=1)
    async with emq.connect(app.url) as conn, emq.connect(sign_in.get_backend().url) as django_conn:
        payload = json.dumps({"task": "charge", "arguments": {"card": {"number": ARGUMENT}}})
        await conn.queue("cards").enqueue(emq.mint("JOB"), payload)
        await run_until_empty(conn.queue("cards"), emq.tasks(app), options=options)
        await run_until_empty(django_conn.queue("default"), ProjectWorkload(), options=options)


def start_sentry():
    """Import the SDK only now, after emq has connected, and leave its options at their defaults."""
    import sentry_sdk

    class Capturing(sentry_sdk.transport.Transport):
        def capture_envelope(self, envelope):
            events.extend(item.payload.json or item.payload.get_bytes().decode() for item in envelope.items)

    sentry_sdk.init("http://key@sentry.example/1", transport=Capturing)
    return sentry_sdk


FAILURES = {
    "argument": lambda: charge.enqueue({"number": ARGUMENT}),
    "unserializable": lambda: decline.enqueue([ARGUMENT, object()]),
    "surplus": lambda: decline.enqueue(ARGUMENT, ARGUMENT),
    "refused-result": lambda: issued.result(),
    "undecodable-result": lambda: renew_in_a_later_release.handle(renewed.id).result(),
    "outbox": send_through_a_broken_outbox,
    "django-argument": lambda: sign_in.enqueue([ARGUMENT, object()]),
    "refused": lambda: app_at("REFUSED").enqueue(ARGUMENT),
    "absent": lambda: asyncio.run(app_at("ABSENT").aenqueue(ARGUMENT)),
    "malformed": lambda: app_at("MALFORMED"),
    "django-refused": lambda: send_to("REFUSED"),
    "django-absent": lambda: send_to("ABSENT"),
    "django-malformed": lambda: send_to("MALFORMED"),
}
urlpatterns = [path("<name>", view)]

if __name__ == "__main__":
    issued, renewed = issue.enqueue(), renew.enqueue()
    for task in (decline, hang, sign_in):
        task.enqueue(ARGUMENT)
    sign_up.enqueue()
    sentry = start_sentry()
    asyncio.run(work())
    client = Client(raise_request_exception=False)
    errors = {name: client.get(f"/{name}").exc_info[0].__name__ for name in FAILURES}
    sentry.flush()
    mails = [message.subject + message.body for message in mail.outbox]
    print(json.dumps({"errors": errors, "events": events, "mails": mails, "pages": pages}))
