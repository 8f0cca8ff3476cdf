"""Name the players in a list, so that namesakes can be told apart."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import Protocol

from codemojex.game.names import number_namesakes
from codemojex.texts.language import Language
from codemojex.texts.markup import Html, looks_blank, short_name

Names = Mapping[int, Html]
"""What a list calls each player, by id."""


class Listed(Protocol):
    """A player in a list. The name is None if they have not agreed to be named."""

    @property
    def player_id(self) -> int: ...

    @property
    def name(self) -> str | None: ...


def full_names(language: Language, players: Iterable[Listed]) -> Names:
    """Name the players as `Language.name` does. Those who have not agreed to be named are left out."""
    return _numbered(language, players, Language.name)


def short_names(language: Language, players: Iterable[Listed]) -> Names:
    """Like `full_names`, but with `name_for_list`."""
    return _numbered(language, players, name_for_list)


def name_for_list(language: Language, name: str | None, player_id: int) -> Html:
    """Shorten a name for a list, and prevent Telegram from turning any part of it into a link."""
    if name is None or looks_blank(name):
        return language.name(None, player_id)
    return short_name(name)


def _numbered(
    language: Language, players: Iterable[Listed], render: Callable[[Language, str, int], Html]
) -> Names:
    names = {
        each.player_id: render(language, each.name, each.player_id)
        for each in players
        if each.name is not None
    }
    return {id: Html(name) for id, name in number_namesakes(names).items()}
