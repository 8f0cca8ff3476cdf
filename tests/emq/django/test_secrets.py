"""A failure never reveals the server's password, an argument or a result."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.slow

PROGRAM = Path(__file__).with_name("project") / "leak_secrets.py"
PASSWORD, ARGUMENT, RESULT = SECRETS = "lilac-walrus", "amber-heron", "olive-marten"


def frames_of(event: dict) -> list[dict]:
    stacks = [each for name in ("exception", "threads") for each in event.get(name, {}).get("values", ())]
    return [frame for stack in stacks for frame in stack.get("stacktrace", {}).get("frames", ())]


def test_no_secret_reaches_the_log_sentry_or_django_s_error_report(emq_server, short_folder):
    url = f"{emq_server}{'&' if '?' in emq_server else '?'}password={PASSWORD}"
    variables = {
        "REDIS_URL": f"{url}&username=default",  # a user without a password accepts any
        "REFUSED": f"{url}&username=nobody",
        "ABSENT": f"unix://{short_folder}/absent.sock?password={PASSWORD}",
        "MALFORMED": f"redis://:{PASSWORD}@queue.example:port",
        "ARGUMENT": ARGUMENT,
        "RESULT": RESULT,
    }

    done = subprocess.run(
        [sys.executable, PROGRAM, "--url", url],
        env=os.environ | variables,
        capture_output=True,
        text=True,
        timeout=250,
    )

    assert done.returncode == 0, done.stderr
    report = json.loads(done.stdout)
    assert report["errors"] == {
        "argument": "MalformedArgument",
        **dict.fromkeys(["unserializable", "surplus", "django-argument"], "TypeError"),
        **dict.fromkeys(["refused-result", "undecodable-result"], "ResultError"),
        "outbox": "OperationalError",
        **dict.fromkeys(["refused", "django-refused"], "HandshakeRefused"),
        **dict.fromkeys(["absent", "django-absent"], "Unreachable"),
        **dict.fromkeys(["malformed", "django-malformed"], "MalformedUrl"),
    }
    events = [event for event in report["events"] if "event_id" in event]
    dead_tasks = {"charge", "decline", "hang", "__main__.sign_in", "__main__.sign_up"}
    assert {event.get("tags", {}).get("emq.task") for event in events} == {None, *dead_tasks}
    assert min(len(events), len(report["mails"])) >= len(report["errors"])
    assert done.stderr.count("dead-lettered") == len(dead_tasks)
    assert "cannot store a result of task issue" in done.stderr

    # The application's own frames keep their variables, which are its own concern.
    own = [frame for event in events for frame in frames_of(event) if frame["module"] == "__main__"]
    assert {frame["function"] for frame in own if ARGUMENT in str(frame.pop("vars", ""))} >= {
        "decline",
        "sign_in",
    }
    places = {"log": done.stderr, "Sentry": json.dumps(report["events"]), "mail": "".join(report["mails"])}
    for place, text in places.items():
        assert not (leak := re.search("|".join(SECRETS), text)), f"{place}: {text[: leak.end()][-400:]}"
    # With `include_html`, a report also has the variables of Django's own frames, and so the arguments.
    assert [PASSWORD in page for page in report["pages"]] == [False] * 4
