"""Find the buttons that open the Mini App."""

from __future__ import annotations

URL = "https://game.example/"


def app_links(message):
    buttons = [button for row in message.keyboard for button in row]
    links = [button["web_app"]["url"] for button in buttons if "web_app" in button]
    return links + [button["url"] for button in buttons if "startapp" in button.get("url", "")]
