from django.contrib import admin
from django.contrib.auth.models import User
from django.db import transaction
from django.http import HttpResponse, JsonResponse
from django.shortcuts import redirect
from django.urls import path

from emq.django import console

from .tasks import export_emails, send_welcome

try:
    from django.tasks.exceptions import TaskResultDoesNotExist, TaskResultMismatch
except ImportError:  # Django 5.2
    from django_tasks.exceptions import TaskResultDoesNotExist, TaskResultMismatch


def sign_up(request):
    email = request.POST["email"]
    with transaction.atomic():
        user = User.objects.create_user(email, email)
        send_welcome.enqueue(user.pk)
    return HttpResponse(status=201)


def start_export(request):
    return redirect(show_export, export_emails.enqueue().id)


def show_export(request, id):
    try:
        result = export_emails.get_result(id)
    except (TaskResultDoesNotExist, TaskResultMismatch):
        return HttpResponse(status=404)
    if result.is_finished:
        emails = result.return_value if result.status == "SUCCESSFUL" else None
        return JsonResponse({"status": result.status, "emails": emails})
    bar = f'<progress max="100" value="{result.progress or 0}"></progress>'
    return HttpResponse(bar, headers={"Refresh": 1})


urlpatterns = [path("signup", sign_up), path("exports", start_export), path("exports/<id>", show_export)]
urlpatterns = [path("admin/jobs/", console.urls()), path("admin/", admin.site.urls), *urlpatterns]
