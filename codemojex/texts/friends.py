"""Messages that compare a player's daily with their friends', and the menus of ``/friends``."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any

from codemojex.game.friends import Progress
from codemojex.play.actions.friends import Addition, FriendsView
from codemojex.play.friends.comparison import FriendResult
from codemojex.play.friends.friendships import MAX_FRIENDS, AddOutcome, Contact
from codemojex.play.friends.links import Invitation
from codemojex.play.friends.news import News, news_of
from codemojex.play.outbox import payloads, reports
from codemojex.texts import scores
from codemojex.texts.app_buttons import open_app_rows
from codemojex.texts.buttons import Menu, arrange_in_rows, menu, share_url
from codemojex.texts.deep_links import daily_payload
from codemojex.texts.language import Language, TextsMixin, join_paragraphs, rows
from codemojex.texts.markup import Html
from codemojex.texts.names import Names, name_for_list, short_names
from codemojex.texts.steps import today_button

_MAX_ENTRIES_PER_LINE = 5
_SEPARATOR = " · "
_CROWN = "👑"
_PROGRESS_ICONS = {
    Progress.CRACKED: "✅",
    Progress.MISSED: "❌",
    Progress.PLAYING: "⏳",
    Progress.NOT_STARTED: "💤",
}
_ADDITION_KEYS = {
    AddOutcome.FRIENDS: "friend-added",
    AddOutcome.REQUESTED: "friend-requested",
    AddOutcome.OWN_LIST_FULL: "friend-own-list-full",
    AddOutcome.OTHER_LIST_FULL: "friend-other-list-full",
}
_PROGRESS_KEYS = {
    Progress.MISSED: "friend-missed",
    Progress.PLAYING: "friend-playing",
    Progress.NOT_STARTED: "friend-not-started",
}


class FriendTexts(TextsMixin):
    """The menus of ``/friends``."""

    def friend_offer(self, sender: Contact, token: str, app_url: str | None = None) -> Menu:
        """Offer to compare with the player whose link the reader has opened, and to follow that link in the app."""
        markup = menu([accept_button(self._language, Invitation(sender, token))])
        markup["inline_keyboard"] += open_app_rows(self._language, app_url, daily_payload(token))
        return self._say("friend-offer", name=_name(self._language, sender)), markup

    def friend_added(self, addition: Addition, results: Sequence[FriendResult] = ()) -> Html:
        """Report the result of agreeing to compare with a player, and which of the two won in ``results``."""
        name = _name(self._language, addition.contact)
        return rows(
            *_verdict(self._language, results, addition.contact.player_id),
            self._say(_ADDITION_KEYS[addition.outcome], name=name, limit=MAX_FRIENDS),
        )

    def friend_unavailable(self) -> Html:
        """Say that the link or button that offered to compare no longer works."""
        return self._say("friend-unavailable")

    def friends_menu(self, view: FriendsView, headline: str = "") -> Menu:
        """List today's results, below an optional ``headline``, with a button for each request and suggestion."""
        language, say = self._language, self._say
        names = short_names(language, view.contacts)
        results = [_result_row(language, row, names) for row in view.results] or [say("friends-none")]
        waiting_lines = [say("friends-sent", names=_join_names(view.sent, names))] if view.sent else []
        text = join_paragraphs(
            headline,
            rows(say("friends-title"), *results),
            rows(*_week_lines(language, view.results, names)),
            rows(*_request_lines(language, view.received, names), *waiting_lines),
        )
        if view.distribution is None:
            first_button, last_row = (say("step-daily"), "/daily"), []
        else:
            first_button, last_row = (say("share-button"), f"/share {view.day}"), [today_button(language)]
        add_rows = [
            [
                (
                    say("friends-button-add", name=names[contact.player_id]),
                    f"/friends add {view.keys[contact.player_id]}",
                )
            ]
            for contact in (*view.received, *view.suggestions)
        ]
        can_remove = view.results or view.received or view.sent
        edit_buttons = [(say("friends-button-edit"), "/friends edit")] if can_remove else []
        invite_button = say("friends-button-invite"), "/friends invite"
        return text, menu(*add_rows, [first_button], [invite_button, *edit_buttons], last_row)

    def edit_friends_menu(self, view: FriendsView, removed_contact: Contact | None = None) -> Menu:
        """Show a button that removes each friend or request, and confirm the removal of ``removed_contact``."""
        language, say = self._language, self._say
        names = short_names(language, view.contacts)
        buttons = [
            (f"✖️ {names[contact.player_id]}", f"/friends remove {view.keys[contact.player_id]}")
            for contact in (*view.friends, *view.received, *view.sent)
        ]
        text = join_paragraphs(
            "" if removed_contact is None else say("friend-removed", name=_name(language, removed_contact)),
            say("friends-edit" if buttons else "friends-none"),
        )
        return text, menu(*arrange_in_rows(buttons), [(say("menu-back"), "/friends")])

    def friend_link_menu(self, link: str, *, is_replaced: bool) -> Menu:
        """Show the reader's link, with buttons that send and replace it."""
        say = self._say
        text = join_paragraphs(
            say("friend-link-replaced") if is_replaced else "",
            say("friend-link", link=link, limit=MAX_FRIENDS),
        )
        return text, menu(
            [(say("share-send"), share_url(say("share-daily-compare"), link))],
            [(say("friends-button-replace"), "/friends invite new"), (say("menu-back"), "/friends")],
        )

    def compare_with_rival_button(self, game_id: int | None) -> dict[str, Any]:
        """Return the button below a duel's result that agrees to compare dailies with the rival."""
        return menu([(self._say("friends-button-rival"), f"/friends rival {game_id}")])


def accept_button(
    language: Language, invitation: Invitation, key: str = "friends-button-add"
) -> tuple[str, str]:
    """Return the button that accepts a link's offer to compare, labelled with the message ``key``."""
    return language.say(key, name=_name(language, invitation.sender)), f"/friends accept {invitation.token}"


def result_lines(language: Language, news: News) -> list[Html]:
    """Summarize the comparison for the reader's own daily result."""
    names = _names_in(language, news)
    requests = _request_lines(language, news.requests, names)
    if news.invitation is not None:
        requests.append(language.say("friend-offer", name=_name(language, news.invitation.sender)))
    if not news.results:
        return requests or [language.say("friends-tip")]
    started_rows = [row for row in news.results if row.progress is not Progress.NOT_STARTED]
    if all(row.is_viewer for row in started_rows):
        today_line = language.say("friends-today-alone")
    else:
        entries = [(row, _short_result(language, row)) for row in started_rows]
        today_line = language.say("friends-today", results=_join_entries(language, entries, names))
    return [today_line, *_week_lines(language, news.results, names), *requests]


def _request_lines(language: Language, requests: Sequence[Contact], names: Names) -> list[Html]:
    """Name the players who have asked to compare with the reader, if any."""
    return (
        [language.say("friends-received", len(requests), names=_join_names(requests, names))]
        if requests
        else []
    )


def reminder_lines(language: Language, news: News) -> list[Html]:
    """Name the leading friend for a reminder, or say that the reader won yesterday."""
    if not news.results or not (leader := news.results[0]).is_leading:
        return []
    if leader.is_viewer:
        had_opponent = any(row.progress is not Progress.NOT_STARTED for row in news.results[1:])
        return [language.say("reminder-you-won")] if news.is_from_yesterday and had_opponent else []
    key = "reminder-friend-won" if news.is_from_yesterday else "reminder-friend-cracked"
    lines = [
        language.say(
            key, name=_names_in(language, news)[leader.player_id], result=_guess_count(language, leader)
        )
    ]
    other_count = sum(row.progress is Progress.CRACKED and not row.is_viewer for row in news.results) - 1
    if other_count and not news.is_from_yesterday:
        lines.append(language.say("reminder-friends-more", other_count))
    return lines


def render_report(language: Language, data: payloads.FriendReport) -> Html:
    """Render a ``friend_report`` notice: what one friend did, and the day's comparison."""
    news, say = news_of(data) or News(), language.say
    friend, *other_friends = news.newsmakers
    name, reader = _names_in(language, news)[friend.player_id], _reader(news)
    if not friend.progress.is_finished:
        lines = [say("report-joined", name=name)]
    else:
        key = "report-joined-and-finished" if news.joined_ids else "report-finished"
        headline = say(key, name=name, outcome=_outcome(language, friend, reader))
        is_their_turn = reader.progress is Progress.NOT_STARTED
        lines = [Html(f"{headline} {say('report-your-turn')}") if is_their_turn else headline]
    if news.joined_ids and other_friends:
        lines.append(say("report-more-joined", len(other_friends)))
    has_started = any(row.progress is not Progress.NOT_STARTED for row in news.results if not row.is_viewer)
    return join_paragraphs(
        rows(*lines),
        rows(*result_lines(language, news)) if has_started else "",
        say("report-last") if data["last"] else "",
    )


def report_buttons(language: Language, data: payloads.FriendReport) -> dict[str, Any]:
    """Return the buttons of a ``friend_report`` notice: the next steps, and the one that turns reports off."""
    has_finished = _reader(news_of(data) or News()).progress.is_finished
    key, command = ("friends-button", "/friends") if has_finished else ("button-daily", "/daily")
    return menu(
        [(language.say(key), command)],
        [today_button(language)] if has_finished else [],
        [(language.say("report-stop"), f"/settings {reports.SETTING} off")],
    )


def _reader(news: News) -> FriendResult:
    return next(row for row in news.results if row.is_viewer)


def _outcome(language: Language, friend: FriendResult, reader: FriendResult) -> Html:
    """Describe a friend's result, beside the reader's if both have cracked the code."""
    if friend.progress is not Progress.CRACKED:
        return language.say("report-missed")
    if reader.progress is not Progress.CRACKED:
        return language.say("report-cracked", result=_guess_count(language, friend))
    theirs, yours = _score(language, friend), _score(language, reader)
    if friend.cost == reader.cost:
        return language.say("report-tied", theirs=theirs)
    if friend.cost < reader.cost:
        return language.say("report-beat-you", theirs=theirs, yours=yours)
    return language.say("report-lost", theirs=_guess_count(language, friend), yours=yours)


def _verdict(language: Language, results: Sequence[FriendResult], friend_id: int) -> list[Html]:
    """Say how the reader did against a new friend, once both have finished."""
    pair = {row.is_viewer: row for row in results if row.is_viewer or row.player_id == friend_id}
    if len(pair) < 2 or not all(row.progress.is_finished for row in pair.values()):
        return []
    reader, friend, name = pair[True], pair[False], _name(language, pair[False])
    if friend.progress is reader.progress is Progress.CRACKED and reader.cost < friend.cost:
        yours, theirs = _score(language, reader), _score(language, friend)
        return [language.say("friend-you-won", name=name, yours=yours, theirs=theirs)]
    return [language.say("report-finished", name=name, outcome=_outcome(language, friend, reader))]


def _result_row(language: Language, row: FriendResult, names: Names) -> Html:
    icon = _CROWN if row.is_leading else _PROGRESS_ICONS[row.progress]
    key = _PROGRESS_KEYS.get(row.progress)
    result = _guess_count(language, row) if key is None else language.say(key)
    return Html(f"{icon} {_row_name(language, row, names)}{_SEPARATOR}{result}")


def _short_result(language: Language, row: FriendResult) -> str:
    if row.progress is Progress.CRACKED:
        return f"{_score(language, row)}{f' {_CROWN}' if row.is_leading else ''}"
    return (
        _PROGRESS_ICONS[row.progress] if row.progress is Progress.MISSED else language.say("friend-playing")
    )


def _guess_count(language: Language, row: FriendResult) -> Html:
    return scores.in_words(language, row.guesses, row.hints)


def _score(language: Language, row: FriendResult) -> Html:
    return scores.with_hints(language, row.guesses, row.hints)


def _week_lines(language: Language, results: Sequence[FriendResult], names: Names) -> list[Html]:
    winners = sorted((row for row in results if row.days_won), key=lambda row: -row.days_won)
    entries = [(row, str(row.days_won)) for row in winners]
    return [language.say("friends-week", results=_join_entries(language, entries, names))] if entries else []


def _join_entries(language: Language, entries: Sequence[tuple[FriendResult, str]], names: Names) -> Html:
    """Join the first few players and the reader into one line, each followed by their value."""
    parts = [
        f"{_row_name(language, row, names)} {value}"
        for index, (row, value) in enumerate(entries)
        if index < _MAX_ENTRIES_PER_LINE or row.is_viewer
    ]
    return Html(_SEPARATOR.join(parts if len(parts) == len(entries) else [*parts, "…"]))


def _row_name(language: Language, row: FriendResult, names: Names) -> Html:
    return language.say("friend-you") if row.is_viewer else names[row.player_id]


def _name(language: Language, player: Contact | FriendResult) -> Html:
    return name_for_list(language, player.name, player.player_id)


def _names_in(language: Language, news: News) -> Names:
    return short_names(language, [*(row for row in news.results if not row.is_viewer), *news.requests])


def _join_names(contacts: Iterable[Contact], names: Names) -> Html:
    return Html(", ".join(names[contact.player_id] for contact in contacts))
