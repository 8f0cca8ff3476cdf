"""The buttons under a game's card. A button is shown only while its action is available."""

from __future__ import annotations

from typing import Any

from codemojex.play.aids import hints
from codemojex.play.aids.drafts import GAP
from codemojex.play.outbox.buttons import ButtonAction, Tap, button, key_rows, page_row
from codemojex.play.rooms.rooms import RoomKind
from codemojex.play.views.cards import CardView
from codemojex.texts.buttons import app_button, menu
from codemojex.texts.language import Language
from codemojex.texts.markup import to_plain_text

Rows = list[Any]

_KEYS_PAGE, _MENU_PAGE = 1, 2  # the pages of a card in a private chat


def keys(language: Language, view: CardView) -> dict[str, Any] | None:
    """Return the card's ``reply_markup``, or None if it has no buttons."""
    if view.shared:
        rows = _group_rows(language, view)
    elif not view.playing:
        rows = []
    else:
        rows = _menu_rows(language, view) if view.shows_menu else _player_rows(language, view)
    return {"inline_keyboard": rows} if rows else None


def _group_rows(language: Language, view: CardView) -> Rows:
    """Return the emoji keys of a group, the buttons that page through its guesses, and the link to the Mini App."""
    game = view.game
    rows: Rows = key_rows(game.id, game.keyboard, None)["inline_keyboard"] if view.playing else []
    pages = [(to_plain_text(language.say("card-earlier")), view.page + 1)] if view.page < view.pages else []
    pages += [(to_plain_text(language.say("card-later")), view.page - 1)] if view.page > 1 else []
    last_row = page_row(game.id, *pages)
    if view.playing and view.app_link is not None:
        last_row.append({"text": to_plain_text(language.say("open-app")), "url": view.app_link})
    return [*rows, last_row] if last_row else rows


def _player_rows(language: Language, view: CardView) -> Rows:
    """Return a player's emoji keys, followed by the "Last guess", "Hint" and "More" buttons."""
    game, pinned_symbols = view.game, [symbol for symbol in view.fixed_slots if symbol]
    is_full = len(view.draft) + len(pinned_symbols) >= game.places
    markup = key_rows(
        game.id,
        game.keyboard,
        view.version,
        used=[*view.draft, *pinned_symbols],
        removable=view.draft if is_full else (),
        complete=is_full and GAP not in view.draft,
    )
    taps = {"card-last": Tap(game.id, ButtonAction.LAST, view.version)} if view.guesses else {}
    if len(view.hints) < hints.MAX_HINTS:
        taps["card-hint"] = Tap(game.id, ButtonAction.HINT, len(view.hints))
    taps["card-more"] = Tap(game.id, ButtonAction.PAGE, _MENU_PAGE)
    return [
        *markup["inline_keyboard"],
        [button(to_plain_text(language.say(key)), tap) for key, tap in taps.items()],
    ]


def _menu_rows(language: Language, view: CardView) -> Rows:
    """Return the menu that the "More" button shows in place of the keys. It is removed when the game ends."""
    say, is_solo = language.say, view.kind is RoomKind.PRIVATE
    choices = [(say("guide-skip"), "/skip")] if view.learning else []
    if view.kind is RoomKind.DAILY:
        choices.append((say("card-other-game"), "/new"))
    elif is_solo and not view.used and not view.challenge:
        choices.append((say("card-level"), "/new ?"))
    elif is_solo or (view.used and view.kind is RoomKind.LINK and not view.voted):
        choices.append((say("card-give-up"), f"/giveup {view.game.id}"))
    markup = menu([(say("card-help"), "/help"), (say("card-names"), "/rules")], choices)
    app_row = [] if view.app_link is None else [app_button(say("open-app"), view.app_link)]
    back_row = page_row(view.game.id, (to_plain_text(say("card-back")), _KEYS_PAGE))
    return [*markup["inline_keyboard"], [*back_row, *app_row]]
