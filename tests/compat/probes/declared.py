"""The parts of the interface that can be read without starting anything."""

import re
import tomllib
from importlib import import_module

import emq

from . import internals
from .internals import ROOT


def describe():
    """Yield commands, flags, settings, packaging names, fixtures, alerts, queue keys and routes."""
    yield from (f"export emq.{name}" for name in emq.__all__)
    for path, command in commands():
        yield from _command(path, command)
    yield from (f"setting {name}" for name in internals.setting_names())
    yield from (f"bot command {name}" for name in internals.bot_commands())
    yield from (f"make {name}" for name in _find(r"^([a-z-]+):.*## ", "Makefile"))
    yield from _packaging()
    yield from _fixtures()
    yield from _alerts()
    yield from _queue_keys()
    yield from _local_routes()


def commands():
    """Yield every command and group of commands, like ``codemojex db check``, with its parser."""
    found = list(internals.programs().items())
    for path, command in found:
        yield path, command
        found += [(f"{path} {name}", each) for name, each in getattr(command, "commands", {}).items()]


def _command(path, command):
    """Describe what a command accepts. Any restriction, such as a new required option, removes a line."""
    yield f"command {path}"
    arguments = [each for each in command.params if each.param_type_name == "argument"]
    options = [each for each in command.params if each not in arguments]
    if not any(each.required for each in options):
        for count in range(sum(each.required for each in arguments), len(arguments) + 1):
            yield f"command {path}{' ARGUMENT' * count} (no options)"
    for option in options:
        for flag in (*option.opts, *option.secondary_opts):
            yield f"flag {path} {flag}{'' if option.is_flag else ' VALUE'}"


def _packaging():
    for file in (ROOT / "pyproject.toml", *ROOT.glob("packaging/*/pyproject.toml")):
        project = tomllib.loads(file.read_text("utf-8"))["project"]
        groups = {"extra": project["optional-dependencies"], "script": project["scripts"]}
        for group, names in (groups | project.get("entry-points", {})).items():
            yield from (f"distribution {project['name']}: {group} {name}" for name in names)


def _fixtures():
    for plugin in ("emq.testing", "emq.django.testing"):
        for name, value in vars(import_module(plugin)).items():
            if hasattr(value, "_fixture_function_marker") and not name.startswith("_"):
                yield f"fixture {plugin} {name}"
    for name, parameter in internals.run_tasks_parameters().items():
        yield f"fixture run_tasks accepts {name} = {parameter.default}"


def _alerts():
    return [f"alert {name}" for name in _find(r"- alert: (\w+)", "deploy/prometheus/*.yaml")]


def _queue_keys():
    keys = emq.Keyspace("q")
    job, lane = "JOB0KHTOWnGLuA", "PRT0KHTxoFhxxo"
    fixed = [getattr(keys, name) for name in keys.__slots__ if name != "queue"]
    built = [keys.job(job), keys.lane(lane), keys.logs(job), keys.metric("completed")]
    return [f"queue key {key}" for key in (*fixed, *built)]


def _local_routes():
    """The routes of the `play --web` page, and those in the reference of the local Telegram's control API."""
    for method, path in _find(r'router\.add_(\w+)\(f"\{root\}([^"]*)"', internals.LOCAL_PAGE_FILES):
        yield f"route page {method.upper()} {path.format()}"
    for method, path in _find(r"^    (GET|POST|DELETE) +(\S+)", internals.LOCAL_CONTROL_FILES):
        yield f"route control {method} /{path.removeprefix('/control/')}"


def _find(pattern, files):
    texts = [file.read_text("utf-8") for file in ROOT.glob(files)]
    return [found for text in texts for found in re.findall(pattern, text, re.MULTILINE)]
