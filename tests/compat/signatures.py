"""Check that today's code accepts every call that a frozen signature allowed."""

import ast
import inspect
import pkgutil
from inspect import Parameter

from tests.compat.probes.defaults import of_parameters
from tests.compat.probes.python_api import members

POSITIONAL = (Parameter.POSITIONAL_ONLY, Parameter.POSITIONAL_OR_KEYWORD)


def breaks(line):
    """Return the ways in which today's code breaks one line of the ``python`` probe."""
    path, _, frozen = line.partition(" ")
    module, _, qualified = path.partition(":")
    name, _, member = qualified.partition(".")
    try:
        value = pkgutil.resolve_name(f"{module}:{name}")
    except (ImportError, AttributeError):
        return [f"{module}:{name} is missing"]
    if member:
        if not hasattr(value, member) and member not in members(value):
            return [f"{path} is missing"]
        value = getattr(value, member, None)
    return [f"{path} {problem}" for problem in call_breaks(frozen, value)] if frozen else []


def defaults_of(path):
    """Return today's ``python_defaults`` lines for a public name, under old and new argument names."""
    try:
        function = pkgutil.resolve_name(path)
    except (ImportError, AttributeError):
        return []
    return [line for form in _forms(function) for line in of_parameters(path, function, form)]


def call_breaks(frozen, function):
    """Return the ways in which ``function`` refuses or misreads calls written for the signature ``frozen``."""
    if not callable(function):
        return ["is no longer callable"]
    old = ast.parse(f"def f{frozen.removeprefix('async ')}: ...").body[0].args
    problems = min((list(_compare(old, form)) for form in _forms(function)), key=len)
    if frozen.startswith("async") and not _can_be_awaited(function):
        problems.append("is no longer async")
    if not frozen.startswith("async") and inspect.iscoroutinefunction(function):
        problems.append("has become async")
    return problems


def _can_be_awaited(function):
    return inspect.iscoroutinefunction(inspect.unwrap(function)) or hasattr(function, "awaitable_in_async")


def _forms(function):
    """Yield the parameters of a function, then the earlier form that `emq.compat.calls` maps onto them."""
    parameters = list(inspect.signature(function).parameters.values())
    yield parameters
    adapted = function.__init__ if inspect.isclass(function) else function
    old_names = {new: old for old, new in getattr(adapted, "argument_aliases", {}).items()}
    earlier = [each.replace(name=old_names.get(each.name, each.name)) for each in parameters]
    if hasattr(adapted, "accepts_connector"):
        earlier.insert(0, Parameter("conn", Parameter.POSITIONAL_OR_KEYWORD))
    yield earlier


def _compare(old, new):
    positional = [each.arg for each in (*old.posonlyargs, *old.args)]
    unnamed = len(old.posonlyargs)
    new_positional = [each.name for each in new if each.kind in POSITIONAL]
    keywords = {each.name for each in new if each.kind in (each.POSITIONAL_OR_KEYWORD, each.KEYWORD_ONLY)}
    kinds = {each.kind for each in new}

    for each in (*old.args, *old.kwonlyargs):
        if each.arg not in keywords:
            yield f"lost the argument {each.arg}"
    if new_positional[unnamed : len(positional)] != positional[unnamed:] or len(new_positional) < unnamed:
        yield "changed its positional order"
    for star, kind in ((old.vararg, Parameter.VAR_POSITIONAL), (old.kwarg, Parameter.VAR_KEYWORD)):
        if star and kind not in kinds:
            yield f"lost the argument {star.arg}"

    required = {*(new_positional[:unnamed] + positional[unnamed:])[: len(positional) - len(old.defaults)]}
    required |= {
        each.arg for each, default in zip(old.kwonlyargs, old.kw_defaults, strict=True) if not default
    }
    for each in new:
        if each.default is each.empty and each.name in {*keywords, *new_positional} - required:
            yield f"now requires {each.name}"
