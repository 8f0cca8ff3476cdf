"""A single-file Django project that enqueues a task after its transaction commits."""

import os

from django.conf import settings
from django.contrib.auth import get_user_model
from django.core.management import execute_from_command_line
from django.core.wsgi import get_wsgi_application
from django.db import close_old_connections, transaction
from django.http import HttpRequest, JsonResponse
from django.urls import path
from django.views.decorators.http import require_POST

import emq

settings.configure(
    ALLOWED_HOSTS=["127.0.0.1"],
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "users.sqlite3"}},
    INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes"],
    ROOT_URLCONF=__name__,
    SECRET_KEY=os.urandom(32).hex(),
)
application = get_wsgi_application()  # also sets up Django for the worker
User = get_user_model()

# One producer serves every thread or greenlet, and reconnects after a fork.
signups = emq.sync.Producer(os.getenv("REDIS_URL", "redis://127.0.0.1:6379")).queue("signups")


@emq.task(attempts=5)
def welcome(user_id: int) -> None:
    try:
        print(f"Welcome, {User.objects.get(pk=user_id).username}!")
    finally:
        close_old_connections()  # Django does this by itself only around requests


@require_POST
def sign_up(request: HttpRequest, name: str) -> JsonResponse:
    with transaction.atomic():
        user = User.objects.create(username=name)
        # The worker cannot see the user before the commit, and a rollback must not leave a job behind.
        transaction.on_commit(lambda: welcome.enqueue(signups, user.pk))
    return JsonResponse({"id": user.pk, "users": User.objects.count()})


urlpatterns = [path("users/<slug:name>", sign_up)]

if __name__ == "__main__":
    execute_from_command_line()
