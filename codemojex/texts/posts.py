"""Render a group's daily post, which lists who finished the puzzle and later reveals the code, but never a guess."""

from __future__ import annotations

from datetime import date

from codemojex.play.views.posts import Entrant, PostView
from codemojex.texts import daily, scores
from codemojex.texts.buttons import menu
from codemojex.texts.cards import CardMessage, name_for_list
from codemojex.texts.language import Language, TextsMixin, join_paragraphs, rows
from codemojex.texts.markup import Html

_MAX_NAMES = 40


class PostTexts(TextsMixin):
    """The daily post that a group receives at its chosen hour."""

    def post(self, view: PostView) -> CardMessage:
        """Render the post as one message, with a button to play while the puzzle is open."""
        say, game, day = self._language.say, view.game, date.fromisoformat(view.day)
        finishers = [entrant for entrant in view.entrants if entrant.guesses is not None]
        lines = [_row(self._language, entrant) for entrant in finishers[:_MAX_NAMES]]
        if len(finishers) > _MAX_NAMES:
            lines.append(say("board-more", len(finishers) - _MAX_NAMES))
        if game.secret is not None:
            code = "".join(game.secret)
            return CardMessage(
                join_paragraphs(say("post-over", day=self._language.day(day), symbols=code), rows(*lines)),
                None,
            )
        if playing_count := len(view.entrants) - len(finishers):
            lines.append(say("post-playing", playing_count))
        heading_lines = [daily.title(self._language, day, game.places)]
        if view.yesterday is not None:
            yesterday = view.yesterday
            heading_lines.append(
                say("post-yesterday", yesterday.players, symbols=yesterday.code, cracked=yesterday.cracked)
            )
        text = join_paragraphs(rows(*heading_lines), rows(*lines) if lines else say("post-how"))
        return CardMessage(text, menu([(say("button-daily"), "/daily")]))


def _row(language: Language, entrant: Entrant) -> Html:
    name = name_for_list(language, entrant.name, entrant.player_id)
    if not entrant.guesses:
        return Html(f"🏁 {name} · {language.say('friend-missed')}")
    return Html(f"🎉 {name} · {scores.in_words(language, entrant.guesses, entrant.hints)}")
