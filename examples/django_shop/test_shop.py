from django.contrib.auth.models import User
from django.db import transaction
from shop.tasks import export_emails, nightly_report


def test_signup_sends_an_email(db, client, run_tasks, mailoutbox):
    client.post("/signup", {"email": "ada@example.org"})
    run_tasks()
    assert mailoutbox[0].to == ["ada@example.org"]


def test_a_rollback_sends_nothing(db, client, run_tasks, mailoutbox):
    with transaction.atomic():
        client.post("/signup", {"email": "ada@example.org"})
        transaction.set_rollback(True)
    run_tasks()
    assert mailoutbox == []


def test_the_report_counts_users(db, mailoutbox):
    User.objects.create_user("ada")
    nightly_report.call()
    assert mailoutbox[0].body == "Users: 1"


def test_the_export_reports_progress(db, run_tasks):
    User.objects.create_user("ada", "ada@example.org")
    result = export_emails.enqueue()
    run_tasks()
    result.refresh()
    assert (result.progress, result.return_value) == (100, ["ada@example.org"])


def test_only_staff_see_the_console(client, admin_client):
    assert client.get("/admin/jobs/").status_code == 302
    assert admin_client.get("/admin/jobs/").status_code == 200
