"""Make collection cheaper. Each xdist worker collects all tests, which on a fresh clone is a third of `make test`."""

from __future__ import annotations

import gc
from collections.abc import Generator

import pytest

from codemojex.concurrency.runtime import reduced_gc


@pytest.hookimpl(wrapper=True)
def pytest_collection() -> Generator[None, object, object]:
    """Disable the garbage collector during collection, which creates many objects and frees few."""
    gc.disable()
    try:
        return (yield)
    finally:
        gc.enable()


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report(
    collector: pytest.Collector,
) -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
    """Start each worker in a different folder, so that the workers share the compilation instead of repeating it."""
    report = yield
    worker = getattr(collector.config, "workerinput", None)
    if worker is not None and collector.nodeid == "tests":
        first = len(report.result) * int(worker["workerid"].removeprefix("gw")) // worker["workercount"]
        report.result = report.result[first:] + report.result[:first]
    return report


@pytest.hookimpl(wrapper=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> Generator[None]:
    """Put the files back in one order, because xdist requires the same list from every worker."""
    if hasattr(config, "workerinput"):
        items.sort(key=lambda item: item.path)
    return (yield)


@pytest.hookimpl(wrapper=True)
def pytest_runtestloop() -> Generator[None, object, object]:
    """Keep the garbage collector from scanning the collected tests while they run, and when pytest exits."""
    with reduced_gc():
        result = yield
        gc.collect()  # raises the warnings about resources that the last tests left open
    gc.freeze()
    return result
