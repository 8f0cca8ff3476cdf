"""Sample messages of `sharing.ftl`."""

from __future__ import annotations

from codemojex.play.daily.daily import SharedDaily
from codemojex.play.rooms.challenges import FinishedGame
from codemojex.texts import Texts
from codemojex.texts.markup import Html
from tests.texts import makers

LINK = "https://t.me/codemojex_bot?start=r_K7QP3M"


def samples(texts: Texts, name: str) -> list[Html]:
    game = makers.game(closed=True)
    found = [
        FinishedGame(game, alone, ((1, 2),) * guesses, guesses < 30, 2)
        for alone in (True, False)
        for guesses in (1, 21, 30)
    ]
    days = [SharedDaily("2026-11-29", 8, 6, ((1, 2), (6, 0)), cracked, 3, 3) for cracked in (True, False)]
    return [
        texts.share(SharedDaily("2026-11-29", 8, 6, ((1, 2),) * 8, False, 0, 3)),
        texts.share(SharedDaily("2026-11-29", 8, 6, ((1, 2), (6, 0)), True, 3, 3)),
        *(texts.shared(each, words=words) for each in (*found, *days) for words in (True, False)),
        texts.notice("picture", {"text": "Codemojex"}),
        *(
            Html(offer["input_message_content"]["message_text"])
            for offer in (
                texts.offer_game(found[0], LINK),
                texts.offer_daily(days[0], LINK),
                texts.offer_puzzle(LINK),
            )
        ),
        *(Html(label) for label, _ in texts.share_buttons(7)),
        *(
            Html(button["text"])
            for row in texts.share_menu("x", LINK, 7, "marks")["inline_keyboard"]
            for button in row
        ),
    ]
