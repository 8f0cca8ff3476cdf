import django
from asgiref.sync import sync_to_async
from django.apps import apps
from django.core.cache import cache, caches
from django.core.mail import send_mail
from django.utils import timezone, translation

import emq
import shop

if django.VERSION < (6,):
    from django_tasks import task
else:
    from django.tasks import task

if not apps.ready and not apps.loading:  # under `emq work`
    shop.CURRENCY = "EUR"
    django.setup()

app = emq.App()
GREETINGS = {"de": "Ja", "fr": "Oui", "es": "Sí"}


def serve(number: int) -> None:
    """Use each neighbour, and leave the language and time zone changed."""
    assert (translation.get_language(), timezone.get_current_timezone_name()) == ("en-us", "America/Chicago")
    translation.activate(language := [*GREETINGS][number % 3])
    timezone.activate("Asia/Tokyo")
    for backend in (cache, caches["pages"]):
        backend.set(f"order:{number}", number)
        assert backend.get(f"order:{number}") == number
    assert apps.get_model("contenttypes.ContentType").objects.exists()
    assert translation.gettext("Yes") == GREETINGS[language]
    if number % 50 == 0:
        assert send_mail("Order", translation.gettext("Yes"), "shop@shop.example", ["ada@shop.example"])
    cache.incr("served")


@task
def plain(number: int) -> None:
    assert shop.CURRENCY == "EUR"
    serve(number)


@task
async def asynchronous(number: int) -> None:
    await cache.aset(f"seen:{number}", shop.CURRENCY)
    assert await caches["default"].aget(f"seen:{number}") == "EUR"
    await sync_to_async(serve)(number)


app_plain = app.task(name="plain", attempts=1)(plain.func)
app_asynchronous = app.task(name="asynchronous", attempts=1)(asynchronous.func)


@app.task(attempts=1, process=True)
def in_process(number: int) -> None:
    serve(number)
