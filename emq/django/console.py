"""The console behind the login of Django's admin."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any

from django.contrib import admin
from django.core.exceptions import ImproperlyConfigured
from django.db import connections, transaction
from django.http import HttpResponse
from django.urls import NoReverseMatch, include, re_path, reverse, reverse_lazy
from django.views.decorators.csrf import csrf_exempt

from ..app.application import context_of
from ..console.mounts.mount import Access, Mount, refuse
from ..console.responses import HttpRequest
from ..sync import Producer

if TYPE_CHECKING:
    from ..app.application import App

__all__ = ["urls"]


def urls(
    app: App | None = None,
    *,
    backend: str = "default",
    site: Any = None,
    queues: Sequence[str] | None = None,
    name: str = "emq",
) -> Any:
    """Return the console for ``path("admin/jobs/", urls())``, and link to it from the admin's first page.

    Put that path above the admin's own, which answers every address below it. A staff user needs the permission
    ``emq.view_job`` to look, or ``emq.change_job`` to act as well. ``migrate`` creates both.

    Args:
        app: an `emq.App`, to show its server instead of a backend's.
        backend: the alias in ``TASKS`` of the backend whose server the console shows.
        site: the ``AdminSite`` whose login applies; by default, ``admin.site``.
        queues, name: as for `emq.console.asgi`.

    Raises:
        ImproperlyConfigured: there is no ``app``, and that backend is not an `EmqBackend`.
    """
    mount, site = Mount(queues, name), admin.site if site is None else site
    get_producer = _backend_producer(backend) if app is None else lambda: context_of(app).producer

    def page(request: Any, path: str = "") -> Any:
        access = _access(request.user)
        if (response := refuse(access, request.method, request.headers)) is None:
            form = dict(request.POST.lists()) if request.method == "POST" else None
            query, prefix = request.META.get("QUERY_STRING", ""), request.path.removesuffix(path)
            thread = get_producer().line()
            http = HttpRequest("/" + path, query, request.headers, form, prefix)
            response = thread.run(mount.answer(thread, access, http))
        return HttpResponse(response.body, status=response.status, headers=response.headers)

    # The console checks the origin of its forms itself, and sets its own Cache-Control header.
    view = site.admin_view(csrf_exempt(page), cacheable=True)
    view.login_url = reverse_lazy("admin:login", current_app=site.name)  # for LoginRequiredMiddleware
    for alias in connections:  # a slow page must not hold a transaction, which on SQLite would block writers
        view = transaction.non_atomic_requests(alias)(view)
    _link_from_index(site, view, name)
    return include([re_path(r"^(?P<path>.*)$", view)])


def _access(user: Any) -> Access:
    if user.has_perm("emq.change_job"):
        return "write"
    return "read" if user.has_perm("emq.view_job") else None


def _backend_producer(alias: str) -> Callable[[], Producer]:
    # These imports are deferred, because a project that has only an `emq.App` may lack the Tasks framework.
    from .backend import EmqBackend, producer_for
    from .framework import task_backends

    if not isinstance(task_backends[alias], EmqBackend):
        raise ImproperlyConfigured(
            f"the console needs an EmqBackend, but TASKS[{alias!r}] is a {type(task_backends[alias]).__name__}; "
            "pass another alias as backend=, or pass your emq.App"
        )
    return lambda: producer_for(task_backends[alias].active_url)


def _link_from_index(site: Any, view: Any, name: str) -> None:
    """Add the console to the site's list of apps, for the users who may see it.

    Registering a ``ModelAdmin`` would add pages that query the model's missing table.
    """
    get_app_list = site.get_app_list

    def get_app_list_with_console(request: Any, *args: Any, **kwargs: Any) -> Any:
        apps = get_app_list(request, *args, **kwargs)
        is_one_app = any(args) or kwargs.get("app_label")
        if is_one_app or not (site.has_permission(request) and (access := _access(request.user))):
            return apps
        try:
            url = reverse(view, kwargs={"path": ""})
        except NoReverseMatch:  # this request has another URLconf
            return apps
        perms = {"add": False, "change": access == "write", "delete": False, "view": True}
        jobs = {"name": "Jobs", "object_name": "Job", "admin_url": url, "perms": perms, "view_only": True}
        return [*apps, {"name": name, "app_label": "emq", "app_url": url, "models": [jobs]}]

    site.get_app_list = get_app_list_with_console
