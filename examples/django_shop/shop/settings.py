import os

SECRET_KEY = os.urandom(32).hex()
ALLOWED_HOSTS = ["127.0.0.1"]
ROOT_URLCONF = "shop.urls"
EMAIL_BACKEND = "django.core.mail.backends.console.EmailBackend"

if "PGDATABASE" in os.environ:
    DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"]}}
else:
    DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "shop.sqlite3"}}

INSTALLED_APPS = ["django.contrib.auth", "django.contrib.contenttypes", "shop"]
INSTALLED_APPS += ["emq.django", "emq.django.outbox"]
TASKS = {"default": {"BACKEND": "emq.django.EmqBackend", "OPTIONS": {"DB": 9, "OUTBOX": True}}}
