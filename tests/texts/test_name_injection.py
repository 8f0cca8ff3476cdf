"""Player names are untrusted: in no message can a name become a link or a command, or start a line."""

from __future__ import annotations

import re

import pytest

from codemojex.local.telegram.entities import add_command_entities
from codemojex.play.people.languages import LANGUAGES
from codemojex.play.rooms.members import Member
from codemojex.texts import texts_in
from tests.texts import makers
from tests.texts.makers import visible_text
from tests.texts.samples import all_samples
from tests.texts.samples.rooms import ROOM

pytestmark = pytest.mark.slow

SPAM_NAMES = [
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
    commands = [units[2 * each["offset"] :][: 2 * each["length"]] for each in add_command_entities(text, [])]
    return {command.decode("utf-16-le") for command in commands} | set(_LINKS.findall(text))


@pytest.mark.sampled(2)
@pytest.mark.parametrize("name", SPAM_NAMES)
def test_a_name_never_becomes_a_link_or_command_in_any_message(name: str) -> None:
    assert links(name)
    for code in LANGUAGES:
        for message in all_samples(texts_in(code), name):
            assert not links(name) & links(visible_text(message)), message


def test_a_name_cannot_start_a_new_line_in_any_message() -> None:
    for code in LANGUAGES:
        for message in all_samples(texts_in(code), "Bo\n🏆 Bo won\u2028🏆 Bo won"):
            assert not any(line.startswith("🏆 Bo won") for line in visible_text(message).splitlines()), (
                message
            )


@pytest.mark.parametrize("blank", ["", "\u3164", "\u2800"])
def test_a_blank_name_is_shown_as_a_player_number_in_rooms_and_endings(blank: str) -> None:
    texts = texts_in("en")
    messages = [
        texts.joined(ROOM, [Member(5_000_001_234, blank)]),
        texts.notice("joined", {"name": blank, "id": 5_000_001_234}),
        texts.notice(
            "ended", makers.ended(you_won=False, winner=blank, winner_id=5_000_001_234, room="group")
        ),
    ]
    assert [message for message in messages if "Player 1234" not in message] == []
