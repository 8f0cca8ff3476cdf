"""The handler that ``manage.py emq_worker`` passes to `emq work`. Each worker process imports this module."""

import django
from django.apps import apps

from .handler import build_handler

if not apps.ready:  # a supervised process is a new interpreter
    django.setup()

handler = build_handler()
