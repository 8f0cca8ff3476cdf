"""The app's configuration."""

from django.apps import AppConfig


class OutboxConfig(AppConfig):  # type: ignore[misc]
    """Its label would otherwise be ``outbox``, which a project may use itself."""

    name = "emq.django.outbox"
    label = "emq_outbox"
