from datetime import timedelta

from django.contrib.auth.models import User
from django.core.mail import send_mail

from emq.django import options, report_progress

try:
    from django.tasks import task
except ImportError:  # Django 5.2 gets the Tasks framework from the package django-tasks
    from django_tasks import task


@task
@options(attempts=10)
def send_welcome(user_id):
    User.objects.get(pk=user_id).email_user("Welcome", "Thank you for signing up.")


@task
@options(attempts=10, cron="0 3 * * *")
def nightly_report():
    send_mail("Nightly report", f"Users: {User.objects.count()}", None, ["team@example.org"])


@task
@options(attempts=10, timeout=timedelta(minutes=10))
def export_emails():
    emails, total = [], User.objects.count()
    for user in User.objects.order_by("pk")[:total]:
        emails.append(user.email)
        report_progress(100 * len(emails) // total)
    return emails
