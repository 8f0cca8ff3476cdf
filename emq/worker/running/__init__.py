"""Calls the handler in slots and threads, and watches the calls that time out, block or are cancelled."""
