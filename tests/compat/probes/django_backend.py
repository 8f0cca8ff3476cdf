"""The parts of `emq.django` that are not Python names: the backend's options and `manage.py emq_worker`."""

import os
from unittest import mock

from django.core.management import BaseCommand, load_command_class

import emq.django


def describe():
    return [*_options(), *_worker_command()]


def _options():
    """Describe a backend without options, with $REDIS_URL, and with every option. None of them connects."""
    variables = {"REDIS_URL": "redis://127.0.0.1:1"}
    situations = {
        "no options": ({}, {}),
        "REDIS_URL": ({}, variables),
        "URL and RESULT_TTL": ({"URL": "redis://127.0.0.1:2", "RESULT_TTL": 60}, variables),
    }
    for situation, (options, environment) in situations.items():
        with mock.patch.dict(os.environ, environment, clear=True):
            backend = emq.django.EmqBackend("default", {"OPTIONS": options})
        yield f"backend ({situation}) url = {backend.url}"
        yield f"backend ({situation}) result_ttl = {backend.result_ttl}"
    yield from (
        f"backend {name}" for name in dir(backend) if name.startswith("supports_") and getattr(backend, name)
    )


def _worker_command():
    """Describe the arguments that the command adds to Django's. Those without a default use that of `emq work`."""
    inherited = {action.dest for action in _actions(BaseCommand())}
    for action in _actions(load_command_class("emq.django", "emq_worker")):
        if action.dest in inherited:
            continue
        if not action.option_strings:
            yield f"command emq_worker ARGUMENT{action.nargs}"
        for flag in action.option_strings:
            yield f"flag emq_worker {flag}{'' if action.nargs == 0 else ' VALUE'}"
            if action.default:
                yield f"emq_worker {flag} = {action.default!r}"


def _actions(command):
    return command.create_parser("manage.py", "emq_worker")._actions
