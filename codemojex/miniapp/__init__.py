"""The Mini App: its page, and the HTTP API through which the page plays. See docs/contributing/miniapp-api.md."""
