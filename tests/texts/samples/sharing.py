"""Sample messages of `sharing.ftl`."""

from __future__ import annotations

from dataclasses import replace

from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode
from codemojex.play.views.scorecards import Scorecard
from codemojex.texts import Texts
from codemojex.texts.markup import Html
from codemojex.texts.sharing import ShareFormat

LINK = "https://t.me/codemojex_bot?start=r_K7QP3M"


def samples(texts: Texts, name: str) -> list[Html]:
    day = Scorecard(((1, 2), (6, 0)), 2, 8, 6, cracked=True, hints=1, day="2026-11-29", streak=3)
    solo = Scorecard(((1, 2),) * 14, 21, 30, 6, cracked=True, game_id=7, level=Level.HARD, mode=Mode.BLIND)
    won = [
        day,
        replace(day, is_past=True),
        solo,
        replace(solo, limit=None),
        replace(solo, limit=None, first=True),
    ]
    cards = [*won, *(replace(card, cracked=False) for card in won)]
    offers = [texts.offer_result(day, LINK), texts.offer_result(solo, LINK), texts.offer_puzzle(LINK)]
    menus = [texts.share_menu(solo, "x", LINK, look)["inline_keyboard"] for look in ShareFormat]
    return [
        *(texts.shared(card, words=words) for card in cards for words in (True, False)),
        texts.notice("picture", {"text": "Codemojex"}),
        *(Html(offer["input_message_content"]["message_text"]) for offer in offers),
        *(Html(label) for label, _ in texts.share_buttons(7)),
        *(Html(button["text"]) for menu in menus for row in menu for button in row),
    ]
