"""Samples of the messages in friends.ftl."""

from __future__ import annotations

from codemojex.game.friends import Progress
from codemojex.play.actions.friends import Addition, FriendsView
from codemojex.play.friends.comparison import FriendResult
from codemojex.play.friends.friendships import MAX_FRIENDS, MAX_LISTED_REQUESTS, AddOutcome, Contact
from codemojex.play.friends.news import News
from codemojex.texts import Texts, friends
from codemojex.texts.daily_chart import render_chart
from codemojex.texts.language import language, rows
from codemojex.texts.markup import Html


def _pairs(name: str) -> list[list[FriendResult]]:
    """Return comparisons of two friends and the reader, with every outcome."""
    own_results = [(Progress.CRACKED, 4), (Progress.CRACKED, 5), (Progress.CRACKED, 6), (Progress.MISSED, 0)]
    return [
        [
            *(FriendResult(id, name, False, progress, 4, 1, False, 7) for id in (1, 2)),
            FriendResult(3, "", True, *own_result, 0, False, 0),
        ]
        for progress in Progress
        for own_result in own_results
    ]


def samples(texts: Texts, name: str) -> list[Html]:
    contacts = [Contact(id, name) for id in range(1, MAX_FRIENDS + 1)]
    results = [
        FriendResult(id, name, id == MAX_FRIENDS, list(Progress)[id % 4], 12, 2, id == 0, 7)
        for id in range(MAX_FRIENDS + 1)
    ]
    requests = contacts[:MAX_LISTED_REQUESTS]
    keys = dict.fromkeys(range(MAX_FRIENDS + 1), "f" * 12)
    full_view = FriendsView("2026-12-01", results, None, requests, contacts, requests, keys)
    empty_view = FriendsView("2026-12-01", [], {}, [], [], [], {})
    headlines = [texts.friend_added(Addition(contacts[0], outcome)) for outcome in AddOutcome]
    lang = language(texts.code)
    return [
        *headlines,
        texts.friend_unavailable(),
        texts.friend_offer(contacts[0], "A" * 12)[0],
        texts.friends_menu(full_view, headlines[0])[0],
        texts.friends_menu(empty_view)[0],
        texts.edit_friends_menu(full_view, contacts[0])[0],
        texts.friend_link_menu("https://t.me/codemojex_bot?start=daily_" + "A" * 12, is_replaced=True)[0],
        rows(*friends.result_lines(lang, News(results, requests=requests))),
        rows(*friends.reminder_lines(lang, News(results))),
        rows(*friends.reminder_lines(lang, News(results, is_from_yesterday=True))),
        *(
            friends.render_report(
                lang, {"day": "2026-12-01", "last": True, "news": News(pair, joined_ids=joined_ids)}
            )
            for pair in _pairs(name)
            for joined_ids in ({1}, {1, 2}, set())
            if joined_ids or pair[0].progress.is_finished
        ),
        render_chart(lang, dict.fromkeys(range(13), 10**6), 5),
    ]
