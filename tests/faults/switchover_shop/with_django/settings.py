import os

from sqlalchemy import make_url

_url = make_url(os.environ["DATABASE_URL"]).set(drivername="postgresql+psycopg")
_, _options = _url.get_dialect()().create_connect_args(_url)

DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "NAME": _options.pop("dbname"),
        "OPTIONS": _options,
    }
}
INSTALLED_APPS = ["emq.django", "emq.django.outbox", __package__]
TASKS = {
    "default": {
        "BACKEND": "emq.django.EmqBackend",
        "QUEUES": [os.environ["QUEUE"]],
        "OPTIONS": {"URL": os.environ["REDIS_URL"], "OUTBOX": True},
    }
}
