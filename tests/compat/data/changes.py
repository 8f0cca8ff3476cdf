"""The intended differences between what a release stored and what the current version stores.

Any other difference fails the upgrade tests. A migration that moves or renames data adds its rule here.
"""

from __future__ import annotations

import re

from tests.compat.data.rows import Tables

# Migration 0011: the same keyboards and rules under new names.
_LEVELS = {"easy": "normal", "normal": "hard", "hard": "expert"}

# Migration 0015: streaks are recounted into `days`. One missed day no longer ends a streak, so they may grow.
STREAK_COLUMNS = ("streak", "best_streak", "streak_day")

# Since 0.3.0, chats show fewer scores. All of them are still stored and exported.
_HIDDEN_RATING = re.compile(
    r"Rating: (\d+) \(.*\)"  # in an ending
    r"|with a rating of (\d+)"  # in the offer to be named
    r"|Rating (\d+)(?=, provisional| · play)"  # a provisional rating in /stats
)
_HIDDEN_SCORE = re.compile(
    r" · [+−]\d+$"  # a rating change in /stats games
    r"|^Skill \d+/99 · Luck \d+/99$| · (skill|luck) \d+| 50 is average\.",  # in a review
    re.MULTILINE,
)
# Since 0.4.0, a private board shows its fingerprint only under More, and a daily's chart needs five players.
_FOLDED_LINES = re.compile(
    r"^🔒 Code fingerprint: \w+$|^🏅 You're #\d of [2-4] players so far today\.$"
    r"|^🌍 (Both|All [34]) players so far:(\n▰.*)+",
    re.MULTILINE,
)
# Since 0.5.0, a daily's result gives only the time left until the next puzzle.
_NEXT_PUZZLE_TIME = re.compile(r"(?<=Next puzzle in )(.*), at \d\d:\d\d UTC")
# Since 0.6.0, a leaderboard counts down to a rating only after the player's first rated game.
_FULL_RATING_COUNTDOWN = "Rating appears after 10 more rated games"


def migrated(release: str, tables: Tables) -> Tables:
    """Return a release's tables as the current version must have them."""
    if release != "80f80da":
        return tables
    tables = dict(tables)
    tables["games"] = [game | {"level": _LEVELS[game["level"]]} for game in tables["games"]]
    # Migrations 0017 and 0025: `seasons` holds ratings, and its former rows are in `points`.
    tables["points"] = tables.pop("seasons")
    tables["players"] = [
        {name: value for name, value in player.items() if name not in STREAK_COLUMNS}
        for player in tables.get("players", [])
    ]
    return tables


def exported(release: str, export: Tables) -> Tables:
    """Return the part of a release's export that the current export must repeat."""
    # A guess's result message is exported as `guesses.told_at`. The export's own reply was still unsent.
    messages = [each for each in export["messages"] if each["kind"] != "result" and each["sent_at"]]
    return migrated(release, export) | {"messages": messages}


def renamed_command(release: str, command: str) -> str:
    """Return the command that now shows what ``command`` showed in a release."""
    # 2272a5b had no daily or weekly leaderboards and showed the monthly one instead.
    return "/top month" if release == "2272a5b" and command in ("/top today", "/top week") else command


def counts_open_dailies(release: str) -> bool:
    """Return whether a release's `/stats` included a finished daily before its day had ended."""
    return release not in ("80f80da", "2272a5b")


def counts_blind_games(release: str) -> bool:
    """Return whether the statistics of a frozen database's release included blind games, as 0.13.0's do."""
    return release not in ("80f80da", "2272a5b", "71dd5f3", "e6a0543", "a21040f", "fe328bc")


def ranks_open_dailies(release: str) -> bool:
    """Return whether a release's `/top` included a finished daily before its day had ended."""
    return release not in ("80f80da", "2272a5b", "71dd5f3")


def hidden_ratings(text: str) -> list[int]:
    """Return the ratings in a release's text that `without_hidden_scores` removes, oldest first."""
    return [int(rating) for match in _HIDDEN_RATING.finditer(text) for rating in match.groups() if rating]


def without_hidden_scores(text: str) -> str:
    """Remove from a release's text the scores that chats no longer show."""
    if text.startswith("🏆 Leaderboard"):
        text = text.replace(_FULL_RATING_COUNTDOWN, "")
    return _HIDDEN_SCORE.sub("", _HIDDEN_RATING.sub("", text))


def without_folded_lines(text: str) -> str:
    """Remove from a release's private chat the lines that are now shown elsewhere, or only to a larger crowd."""
    return _FOLDED_LINES.sub("", _NEXT_PUZZLE_TIME.sub(r"\1", text))


def api_leaves(release: str, leaves: set[tuple[str, object]]) -> set[tuple[str, object]]:
    """Return the (path, value) pairs of a release's API response that the current response must repeat."""
    if release not in ("71dd5f3", "e6a0543", "a21040f"):
        return leaves
    # Since 0.5.0, the app opens on the daily more often, a daily has a closing time, and the settings end with `check`.
    leaves = leaves - {(".daily.opens_first", False)}
    if (".game.kind", "daily") in leaves:
        leaves = leaves - {(".game.closes_at", None)}
    # Bo answered his reminder at 00:36. Earlier releases therefore moved it; it now keeps its stored time.
    if {(".reminder.usual", True), (".reminder.time", "01:30")} <= leaves:
        leaves = leaves - {(".reminder.time", "01:30")} | {(".reminder.time", "00:30")}
    return {(path, value + 1 if path == "len(.options)" else value) for path, value in leaves}


def with_challenges(release: str, reply: str, tables: Tables, player_id: int) -> str:
    """Add the challenges that a player cracked to a `/stats` reply of 2272a5b, which left them out."""
    if release != "2272a5b":
        return reply
    duels = {game["id"] for game in tables["games"] if game.get("challenge_id")}
    own = [each for each in tables["finishes"] if each["player_id"] == player_id and each["game_id"] in duels]
    took = [each["guesses"] for each in own if each["cracked"]]
    reply = re.sub(
        r"Codes cracked: (\d+) of (\d+)",
        lambda old: f"Codes cracked: {int(old[1]) + len(took)} of {int(old[2]) + len(own)}",
        reply,
    )
    return re.sub(r"Fastest: (\d+)", lambda old: f"Fastest: {min([int(old[1]), *took])}", reply)
