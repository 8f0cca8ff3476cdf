import os

from psycopg.conninfo import conninfo_to_dict

from .settings import *  # noqa: F403
from .settings import INSTALLED_APPS, TASKS

INSTALLED_APPS = [*INSTALLED_APPS, "emq.django.outbox"]
TASKS["default"]["OPTIONS"]["OUTBOX"] = True
if (database := os.environ["DATABASE"]).startswith("/"):
    DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": database}}
else:
    options = conninfo_to_dict(database)
    DATABASES = {
        "default": {
            "ENGINE": "django.db.backends.postgresql",
            "NAME": options.pop("dbname"),
            "OPTIONS": options,
        }
    }
