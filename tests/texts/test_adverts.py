"""Player names are untrusted: in no message can a name become a link or a command, or start a line."""

from __future__ import annotations

import re

import pytest

from codemojex.local.telegram.entities import with_commands
from codemojex.play.people.languages import LANGUAGES
from codemojex.play.rooms.members import Member
from codemojex.texts import texts_in
from tests.texts import makers
from tests.texts.said import everything
from tests.texts.said.rooms import ROOM
from tests.texts.test_sentences import seen

ADVERTS = [
    "Free TON t.me/scamchan",
    "https://scam.example",
    "tg://resolve?domain=scamchan",
    "💩.la",
    "ask@scam.example",
    "@durov",
    "/claim",
    "Bo /giveup@codemojex_bot",
    "#crypto",
    "$TON",
    "+380501234567",
]
# Links other than commands: URLs, mentions, tags and phone numbers.
_LINKS = re.compile(r"\w+://\S+|[^\s.]+\.\w{2,}\S*|(?<!\w)[@#$]\w+|\+\d{7,}")


def links(text: str) -> set[str]:
    """Return the parts of ``text`` that Telegram would make tappable."""
    # Entity offsets count UTF-16 code units.
    units = text.encode("utf-16-le")
    commands = [units[2 * each["offset"] :][: 2 * each["length"]] for each in with_commands(text, [])]
    return {command.decode("utf-16-le") for command in commands} | set(_LINKS.findall(text))


@pytest.mark.parametrize("name", ADVERTS)
def test_nothing_in_a_name_can_be_tapped_in_any_sentence(name: str) -> None:
    assert links(name)
    for code in LANGUAGES:
        for message in everything(texts_in(code), name):
            assert not links(name) & links(seen(message)), message


def test_a_name_has_no_line_of_its_own_in_any_sentence() -> None:
    for code in LANGUAGES:
        for message in everything(texts_in(code), "Bo\n🏆 Bo won\u2028🏆 Bo won"):
            assert not any(line.startswith("🏆 Bo won") for line in seen(message).splitlines()), message


@pytest.mark.parametrize("blank", ["", "\u3164", "\u2800"])
def test_who_has_a_blank_name_is_told_by_number_wherever_others_have_names(blank: str) -> None:
    texts = texts_in("en")
    told = [
        texts.joined(ROOM, [Member(5_000_001_234, blank)]),
        texts.notice("joined", {"name": blank, "id": 5_000_001_234}),
        texts.notice(
            "ended", makers.ended(you_won=False, winner=blank, winner_id=5_000_001_234, room="group")
        ),
    ]
    assert [message for message in told if "Player 1234" not in message] == []
