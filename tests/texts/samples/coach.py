"""Sample messages of `coach.ftl`."""

from __future__ import annotations

from codemojex.game.keyboards import Level
from codemojex.texts import Texts
from codemojex.texts.markup import Html


def samples(texts: Texts, name: str) -> list[Html]:
    six, best = "🍎🍌🍇🍓🍒🍍", "🥝🍑🍋🍉🍈🍐"
    nothing = {"best": None, "out": "", "misplaced": [], "against": None, "cracked": False}
    usual = {"symbols": six, "before": 13_366_080, "after": 1_029_600, "skill": 71, "luck": 99} | nothing
    advice = {"symbols": best, "can_win": True, "leaves": 1}
    guesses = [
        usual | {"skill": None},
        *(usual | {"best": best, "out": six[:n]} for n in (1, 2, 6)),
        usual | {"misplaced": [["🍎", 6]]},
        usual | {"against": 2},
        *(
            usual | {"against": 2, "advice": advice | {"can_win": False, "leaves": n}}
            for n in (1, 2, 21, 1_000)
        ),
        usual | {"advice": advice},
        usual | {"against": 2, "before": 1, "after": 1, "advice": advice},
        usual | {"skill": 99},
        usual | {"cracked": True, "after": 1},
        usual | {"cracked": True, "before": 1, "after": 1},
    ]
    opening, win = guesses[0], usual | {"cracked": True, "after": 1}
    reviews = [
        guesses[:1],
        guesses,
        guesses * 4,
        [opening, usual | {"against": 1, "before": 1, "after": 1}],
        [opening, usual | {"against": 1}, win],
        [opening, usual | {"against": 1, "advice": advice}, win],
    ]
    hints = [{"symbol": "🍎", "place": 6}, {"symbol": "🍌", "place": None}]
    reviews.append([opening, usual | {"hints": hints, "against_hint": "🍎"}, usual | {"hints_after": hints}])
    reviews.append([opening, usual | {"against": 1, "advice": advice}])
    facts = [
        None,
        *({"symbols": "🍎", "number": number} for number in (0, 1)),
        *({"symbols": "🍎🍌🍇", "number": number} for number in (1, 2)),
        *({"symbol": "🍎", "place": 6, "there": there} for there in (True, False)),
    ]
    return [
        *(
            texts.coach_consent_prompt(Level.EASY),
            *texts.coach_buttons(),
            texts.coach_declined(),
            texts.coach_thinking(),
        ),
        *(texts.coach_in_private(reachable=reachable) for reachable in (True, False)),
        *(texts.notice(kind, {}) for kind in ("coach_waits", "coach_fails")),
        *(texts.notice("coach_helps", {"left": 1_029_600, "fact": fact}) for fact in facts),
        *(texts.notice("coach_helps", {"left": left, "fact": None}) for left in (1, 2, 21)),
        *(texts.notice("coach_reviews", {"guesses": some}) for some in reviews),
    ]
