"""Adapters that keep programs written for earlier releases working. They are permanent and emit no warnings."""
