"""HTTP servers, their file descriptor budgets, and the transport for the Bot API."""
