"""Render a group's daily post, which lists who finished the puzzle and later reveals the code, but never a guess."""

from __future__ import annotations

from datetime import date

from codemojex.play.daily.contests import Entrant
from codemojex.play.views.posts import PostView
from codemojex.texts import contests, daily, scores
from codemojex.texts.buttons import menu
from codemojex.texts.cards import CardMessage, name_for_list
from codemojex.texts.language import Language, TextsMixin, join_paragraphs, rows
from codemojex.texts.markup import Html

_MAX_NAMES = 14


class PostTexts(TextsMixin):
    """The daily post that a group receives at its chosen hour."""

    def post(self, view: PostView, app_link: str | None = None) -> CardMessage:
        """Render the post as one message. It has buttons while the puzzle is open, or if they would end a pause."""
        language, say, game, day = self._language, self._say, view.game, date.fromisoformat(view.day)
        finishers = [entrant for entrant in view.entrants if entrant.guesses is not None]
        lines = [_row(language, entrant) for entrant in finishers[:_MAX_NAMES]]
        if len(finishers) > _MAX_NAMES:
            lines.append(say("board-more", len(finishers) - _MAX_NAMES))
        pause = say("contest-paused") if view.is_last else ""
        play_button = say("button-daily"), "/daily"
        if game.secret is not None:
            heading = say("post-over", day=language.day(day), symbols="".join(game.secret))
            return CardMessage(
                join_paragraphs(heading, rows(*lines), pause), menu([play_button]) if pause else None
            )
        if playing_count := len(view.entrants) - len(finishers):
            lines.append(say("post-playing", playing_count))
        recap = [] if view.yesterday is None else contests.yesterday_lines(language, view.yesterday)
        recap += [] if view.week is None else contests.week_lines(language, view.week)
        text = join_paragraphs(
            rows(*recap),
            rows(daily.title(language, day, game.places), say("post-how"), *lines),
            say("contest-invitation", view.members),
            pause,
        )
        app_row = [] if app_link is None else [(say("open-app"), app_link)]
        return CardMessage(text, menu([play_button, (say("contest-join"), "/daily join")], app_row))


def _row(language: Language, entrant: Entrant) -> Html:
    name = name_for_list(language, entrant.name, entrant.player_id)
    if not entrant.guesses:
        return Html(f"🏁 {name} · {language.say('friend-missed')}")
    return Html(f"🎉 {name} · {scores.in_words(language, entrant.guesses, entrant.hints)}")
