"""Alerts in the operator's chat. They bypass the outbox, so that they work during any outage."""
