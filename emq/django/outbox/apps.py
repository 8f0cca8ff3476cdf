"""The app's configuration."""

from django.apps import AppConfig


class OutboxConfig(AppConfig):  # type: ignore[misc]
    """Its label would otherwise be ``outbox``, which a project may use itself."""

    name = "emq.django.outbox"
    label = "emq_outbox"

    def ready(self) -> None:
        """Start to follow ``migrate``, which may begin before anything has loaded the backend."""
        from . import migrating  # noqa: F401
