"""Tasks with one parameter, for tests of what arrives in a worker."""

import json

import emq

WARNING = "emq.tasks.argument_changed"


def echo(annotation, release=emq, **options):
    def function(value): ...

    function.__annotations__ = {"value": annotation}
    return release.App().task(**options)(function)


def decode(task, payload):
    return task.parameters.read(json.loads(payload)["arguments"])["value"]
