"""HTTP servers, their share of open files, and the transport for the Bot API."""
