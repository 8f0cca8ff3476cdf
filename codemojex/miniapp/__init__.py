"""The Mini App: its web page and the HTTP API that the page calls. See docs/contributing/miniapp-api.md."""
