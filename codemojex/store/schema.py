"""The database tables. Operators query them, so a name or meaning changes only with a migration and a release note.

Telegram ids are 64-bit integers, and times are timezone-aware UTC. A sequence of symbols is stored as a string with one
code point per emoji. The column types behave the same on SQLite and PostgreSQL.
"""

from __future__ import annotations

from datetime import UTC, datetime
from typing import Any, TypeAlias

from sqlalchemy import (
    BigInteger,
    Boolean,
    Column,
    DateTime,
    Dialect,
    Float,
    ForeignKey,
    Index,
    Integer,
    MetaData,
    Row,
    Select,
    String,
    Table,
    Text,
    UniqueConstraint,
    text,
)
from sqlalchemy.types import TypeDecorator


class UtcDateTime(TypeDecorator[datetime]):
    """A timezone-aware UTC datetime. Naive values are rejected. SQLite stores it as text that sorts by time."""

    impl = DateTime(timezone=True)
    cache_ok = True

    def process_bind_param(self, value: datetime | None, dialect: Dialect) -> datetime | None:
        """Convert a datetime to the form that the driver stores.

        Raises:
            ValueError: the time is naive.
        """
        if value is None:
            return None
        if value.tzinfo is None:
            raise ValueError("a datetime must have a time zone, as datetime.now(UTC) does")
        utc = value.astimezone(UTC)
        return utc.replace(tzinfo=None) if dialect.name == "sqlite" else utc

    def process_result_value(self, value: Any | None, dialect: Dialect) -> datetime | None:
        """Convert a stored value to an aware UTC datetime, whatever the session's time zone."""
        if value is None:
            return None
        if not isinstance(value, datetime):
            raise TypeError(f"a time was read as {type(value).__name__}")
        if value.tzinfo is None:
            return datetime.combine(value, value.time(), UTC)  # several times as fast as `replace`
        return value.astimezone(UTC)


# Type aliases for rows and queries whose column types are not checked statically.
AnyRow: TypeAlias = Row[*tuple[Any, ...]]
AnySelect: TypeAlias = Select[*tuple[Any, ...]]

# Telegram's ids have up to 52 bits.
TelegramId = BigInteger

# SQLite auto-increments only a column of type INTEGER, which has 64 bits there.
RowId = BigInteger().with_variant(Integer, "sqlite")

# Ids sort by creation time only in byte order, so the database's locale must not apply.
JobId = String(14).with_variant(String(14, collation="C"), "postgresql")


metadata = MetaData(
    naming_convention={
        "ix": "ix_%(table_name)s_%(column_0_N_name)s",
        "uq": "uq_%(table_name)s_%(column_0_N_name)s",
        "fk": "fk_%(table_name)s_%(column_0_name)s_%(referred_table_name)s",
        "pk": "pk_%(table_name)s",
    }
)

players = Table(
    "players",
    metadata,
    Column("id", TelegramId, primary_key=True, autoincrement=False),
    Column("first_name", Text, nullable=False),
    Column("last_name", Text),
    Column("username", Text),
    Column("language", String(35)),
    Column("created_at", UtcDateTime, nullable=False),
    Column("seen_at", UtcDateTime, nullable=False),
    # The player blocked the bot, or uses only the Mini App and never allowed messages. Cleared by their next message.
    Column("unreachable_at", UtcDateTime),
    Column("pace_tokens", Float),  # tokens left in the player's guess rate limit; see game/admission.py
    Column("pace_at", UtcDateTime),
    Column("pace_told", Boolean, nullable=False, default=False, server_default=text("false")),
    Column("locale", String(8)),  # chosen in /settings; null: the language that Telegram reports
    Column("mode", String(16)),  # default mode chosen in /settings; null: pegs
    Column("daily", String(10)),  # the date of the daily puzzle that they are playing; null: none
    # Whether the player agreed to be named on the global leaderboard.
    Column("named", Boolean, nullable=False, default=False, server_default=text("false")),
    Column("settings", Text),  # JSON: other choices from /settings; see play/people/preferences.py
    Column("banned_at", UtcDateTime),  # null: not banned
    # The friend link that they last opened in the chat, and on which day. That day's result repeats its offer.
    Column("invitation", String(12)),
    Column("invitation_day", String(10)),
    # The last message about their friends' results; see play/lifecycle/friend_reports.py.
    Column("reported_at", UtcDateTime),
    Column("report_id", JobId),  # its notice, which retention may have deleted
    Column("reports_ignored", Integer, nullable=False, server_default=text("0")),
)

# Bans, which remain after a player's data is deleted. Each has two rows: `mark` is a keyed hash of the player's id, as
# in `pseudonyms`, and in the other row the id, a colon and the start of that hash; see play/people/access.py.
bans = Table(
    "bans",
    metadata,
    Column("mark", String(64), primary_key=True),
    Column("banned_at", UtcDateTime, nullable=False),
)

# Groups, keyed by chat id. The settings of private chats are in `players`.
chats = Table(
    "chats",
    metadata,
    Column("id", TelegramId, primary_key=True, autoincrement=False),
    Column("kind", String(16), nullable=False),  # Telegram's chat type: group, supergroup
    Column("title", Text, nullable=False),
    Column("locale", String(8)),
    Column("mode", String(16)),
    Column("created_at", UtcDateTime, nullable=False),
    Column("unreachable_at", UtcDateTime),  # the bot was removed; cleared when it is added again
    Column("moved_to", TelegramId),  # the supergroup this group has become
    Column("sees_all", Boolean),  # the bot receives every message in the group; null: unknown
    Column("settings", Text),  # JSON, as in `players`; the `topics` key holds settings by topic id
    Column("instance", String(64)),  # Telegram's `chat_instance`, from a button press; null: unknown
)

# The latest observation of each person in each group; see play/people/sightings.py.
sightings = Table(
    "sightings",
    metadata,
    Column("mark", String(64), primary_key=True),  # as in `bans`, or the digest of a Mini App launch
    Column("chat_id", TelegramId, primary_key=True, autoincrement=False),
    Column("presence", String(16), nullable=False),  # present, muted, absent
    Column("update_id", TelegramId),  # null: Telegram's answer to a lookup
    Column("seen_at", UtcDateTime, nullable=False),
    Index(None, "chat_id"),
    Index(None, "seen_at"),
)

rooms = Table(
    "rooms",
    metadata,
    Column("id", RowId, primary_key=True),
    Column("kind", String(16), nullable=False),  # private, group, topic, link, daily
    Column("chat_id", TelegramId),  # null for link and daily rooms, which are played in private chats
    Column("thread_id", TelegramId, nullable=False, default=0, server_default=text("0")),
    Column("title", Text, nullable=False),
    Column("created_at", UtcDateTime, nullable=False),
    Column("code", String(12), unique=True),  # link rooms only: the code for /join
    Column("day", String(10), unique=True),  # dailies only: the local date, YYYY-MM-DD
    # Link rooms only: the member count at which a game starts automatically; null: started manually.
    Column("awaits", Integer),
    # Dailies only; see play/lifecycle/daily_ending.py.
    Column("ending", Text),  # JSON: the progress of the ending; null before it starts and once it is complete
    Column("results_at", UtcDateTime),  # when the ending last made progress on the results
    UniqueConstraint("chat_id", "thread_id"),
)

# Games that are scheduled to start automatically; see play/lifecycle/schedules.py.
schedules = Table(
    "schedules",
    metadata,
    Column("room_id", RowId, ForeignKey("rooms.id"), primary_key=True),
    Column("kind", String(16), primary_key=True),  # round, daily
    Column("due_at", UtcDateTime, nullable=False),
    Index(None, "due_at"),
    Index(None, "kind", "due_at"),
)

# The members of link rooms. A player is in at most one at a time.
members = Table(
    "members",
    metadata,
    Column("room_id", RowId, ForeignKey("rooms.id"), primary_key=True),
    Column("player_id", TelegramId, ForeignKey("players.id"), primary_key=True),
    Column("joined_at", UtcDateTime, nullable=False),
    Column("left_at", UtcDateTime),
    Column("active_at", UtcDateTime),  # when they last opened the room or started a game in it
    Index(
        "uq_members_present",
        "player_id",
        unique=True,
        sqlite_where=text("left_at IS NULL"),
        postgresql_where=text("left_at IS NULL"),
    ),
    Index(None, "player_id"),
)

games = Table(
    "games",
    metadata,
    Column("id", RowId, primary_key=True),
    Column("room_id", RowId, ForeignKey("rooms.id"), nullable=False),
    Column("mode", String(16), nullable=False),  # see game/modes.py
    Column("level", String(16), nullable=False),  # first, easy, normal, hard, expert
    Column("theme", String(32), nullable=False),
    Column("keyboard", Text, nullable=False),
    Column("secret", Text, nullable=False),
    Column("nonce", String(32), nullable=False),
    Column("commitment", String(64), nullable=False),
    Column("guess_limit", Integer, nullable=False),  # per player
    Column("state", String(16), nullable=False),  # open, closed
    Column("opened_by", TelegramId, ForeignKey("players.id"), nullable=False),
    Column("opened_at", UtcDateTime, nullable=False),
    Column("closes_at", UtcDateTime),  # null: no time limit
    Column("closed_at", UtcDateTime),
    Column("closed_reason", String(16)),  # cracked, gave_up, clock, out_of_guesses
    Column("winner_id", TelegramId, ForeignKey("players.id")),
    # No foreign key, because games and guesses would reference each other. The audit checks it instead.
    Column("winning_guess_id", JobId),
    # The challenge that started this game; null if the game has a new secret code. There is no foreign key, because
    # games and challenges would reference each other.
    Column("challenge_id", RowId),
    # Groups only: the options for the next game, as `/new` arguments; null if none was requested.
    Column("next", String(64)),
    # The challenge game of which this is a rematch; see play/friends/rivalries.py. Retention keeps that game.
    Column("rematch_of", RowId),
    # Enforces at most one open game per room, across all processes.
    Index(
        "uq_games_open_room",
        "room_id",
        unique=True,
        sqlite_where=text("state = 'open'"),
        postgresql_where=text("state = 'open'"),
    ),
    Index("ix_games_room_id_id", "room_id", "id"),
    Index(None, "opened_by"),
)

# Finished solo games that were shared with friends; see play/rooms/challenges.py.
challenges = Table(
    "challenges",
    metadata,
    Column("id", RowId, primary_key=True),
    Column("code", String(12), nullable=False, unique=True),  # the token in the invitation link
    Column("game_id", RowId, ForeignKey("games.id"), nullable=False, unique=True),
    Column("root_id", RowId, ForeignKey("games.id"), nullable=False),  # the first game with this secret
    Column("player_id", TelegramId, ForeignKey("players.id"), nullable=False),
    Column("created_at", UtcDateTime, nullable=False),
    Index(None, "root_id"),
    Index(None, "player_id"),
)

# Do not index a score column. PostgreSQL can then store a score as a heap-only update, which touches no index, and for
# which the table has a fillfactor of 70. A migration also sets `n_distinct` on `game_id` here, in `cards` and in
# `notices`. The planner would otherwise take every game for a small one, and read a whole daily to find one player.
guesses = Table(
    "guesses",
    metadata,
    Column("id", JobId, primary_key=True),
    Column("game_id", RowId, ForeignKey("games.id"), nullable=False),
    Column("player_id", TelegramId, ForeignKey("players.id"), nullable=False),
    Column("chat_id", TelegramId, nullable=False),
    # Negative for a guess composed with buttons (see `drafts`) or made in the Mini App.
    Column("message_id", TelegramId, nullable=False),
    Column("thread_id", TelegramId, nullable=False, default=0, server_default=text("0")),
    Column("update_id", TelegramId),
    Column("ordinal", Integer, nullable=False),  # position in the game's admission order
    Column("number", Integer, nullable=False),  # position among this player's guesses in the game
    Column("symbols", Text, nullable=False),
    Column("points", Integer),
    Column("exact", Integer),
    Column("misplaced", Integer),
    Column("late", Boolean, nullable=False, default=False, server_default=text("false")),
    Column("admitted_at", UtcDateTime, nullable=False),
    Column("enqueued_at", UtcDateTime),
    Column("scored_at", UtcDateTime),
    Column("told_at", UtcDateTime),
    Column("dropped_at", UtcDateTime),  # its notice was dropped, so it is no longer pending
    # Whether the guess was made in the Mini App. If so, its result is not sent as a message, and `chat_id` is the
    # player's private chat even in a group's game.
    Column("in_app", Boolean, nullable=False, default=False, server_default=text("false")),
    UniqueConstraint("chat_id", "message_id"),
    UniqueConstraint("game_id", "ordinal"),
    UniqueConstraint("game_id", "player_id", "number"),
    Index(None, "player_id"),
)

# Pinned symbols. A pin keeps a symbol at one position in the player's later guesses in that game.
pins = Table(
    "pins",
    metadata,
    Column("game_id", RowId, ForeignKey("games.id"), primary_key=True),
    Column("player_id", TelegramId, ForeignKey("players.id"), primary_key=True),
    Column("position", Integer, primary_key=True, autoincrement=False),  # 1-based
    Column("symbol", Text, nullable=False),
    Column("pinned_at", UtcDateTime, nullable=False),
    UniqueConstraint("game_id", "player_id", "symbol"),
    Index(None, "player_id"),
)

hints = Table(
    "hints",
    metadata,
    Column("game_id", RowId, ForeignKey("games.id"), primary_key=True),
    Column("player_id", TelegramId, ForeignKey("players.id"), primary_key=True),
    Column("number", Integer, primary_key=True, autoincrement=False),  # 1 or 2
    Column("symbol", Text, nullable=False),
    Column("asked_at", UtcDateTime, nullable=False),  # see `move_times` in play/aids/hints.py
    # The symbol's 1-based position; null in hints from before version 0.3.0, which revealed only the symbol.
    Column("position", Integer),
    UniqueConstraint("game_id", "player_id", "symbol"),
    Index(None, "player_id"),
)

# Coach requests, one row per player and game; see play/aids/coaching.py.
coachings = Table(
    "coachings",
    metadata,
    Column("game_id", RowId, ForeignKey("games.id"), primary_key=True),
    Column("player_id", TelegramId, ForeignKey("players.id"), primary_key=True),
    Column("job_id", JobId, nullable=False, unique=True),  # the job of the latest request
    # Whether the coach gave a tip during the game; if so, the game cannot raise the player's rating.
    Column("helped", Boolean, nullable=False),
    Column("thread_id", TelegramId, nullable=False),  # the topic of the private chat to reply in
    Column("edits", TelegramId),  # the id of the message that the reply replaces
    Column("asked_at", UtcDateTime, nullable=False),
    Column("answered_at", UtcDateTime),  # null: pending
    # Requested in the Mini App, so no message is sent.
    Column("in_app", Boolean, nullable=False, default=False, server_default=text("false")),
    Column("review", Text),  # JSON: the latest review of the finished game, for the Mini App to read
    Index(None, "player_id"),
)

# A player's private notes in the Mini App; see play/aids/notes.py.
notes = Table(
    "notes",
    metadata,
    Column("game_id", RowId, ForeignKey("games.id", ondelete="CASCADE"), primary_key=True),
    Column("player_id", TelegramId, ForeignKey("players.id", ondelete="CASCADE"), primary_key=True),
    Column("crossed_out", Text, nullable=False),
    Column("locked", Text, nullable=False),  # a symbol for each position; "_" where none is locked
    Index(None, "player_id"),
)

# Votes to give up a multiplayer game.
votes = Table(
    "votes",
    metadata,
    Column("game_id", RowId, ForeignKey("games.id"), primary_key=True),
    Column("player_id", TelegramId, ForeignKey("players.id"), primary_key=True),
    Column("voted_at", UtcDateTime, nullable=False),
    Index(None, "player_id"),
)

# Guesses that are being composed with buttons.
drafts = Table(
    "drafts",
    metadata,
    Column("id", RowId, primary_key=True),
    Column("game_id", RowId, ForeignKey("games.id"), nullable=False),
    Column("player_id", TelegramId, ForeignKey("players.id"), nullable=False),
    Column("symbols", Text, nullable=False, default="", server_default=text("''")),
    Column("version", Integer, nullable=False, default=0, server_default=text("0")),  # incremented on submit
    Column("changed_at", UtcDateTime, nullable=False),
    UniqueConstraint("game_id", "player_id"),
    Index(None, "player_id"),
)

# Placeholders for forgotten players in games that are still open; see play/people/pseudonyms.py.
pseudonyms = Table(
    "pseudonyms",
    metadata,
    Column("game_id", RowId, ForeignKey("games.id"), primary_key=True),
    Column("player_id", TelegramId, ForeignKey("players.id"), primary_key=True),
    Column("mark", String(64), nullable=False),  # a hash of the real id, keyed with the bot token
    Index(None, "mark"),
    Index(None, "player_id"),
)

# Cards are messages that the bot keeps up to date by editing them.
cards = Table(
    "cards",
    metadata,
    Column("id", RowId, primary_key=True),
    # "board" is a group's shared game board, "composer" is one player's card for composing a guess with buttons, and
    # "post" is a group's post about a daily puzzle.
    Column("kind", String(16), nullable=False),
    Column("chat_id", TelegramId, nullable=False),
    Column("thread_id", TelegramId, nullable=False, default=0, server_default=text("0")),
    Column("game_id", RowId, ForeignKey("games.id"), nullable=False),
    Column("player_id", TelegramId, ForeignKey("players.id")),  # composers only
    Column("message_id", TelegramId),  # null: the card must be sent as a new message
    # The message's topic, or `cards.DELETED_POST`.
    Column("topic", TelegramId, nullable=False, default=0, server_default=text("0")),
    Column("shown_at", UtcDateTime),  # when it was last sent or edited
    UniqueConstraint("kind", "chat_id", "thread_id", "game_id"),
    Index(None, "game_id"),
    Index(None, "game_id", "chat_id"),
    Index(None, "player_id"),
)

# Players who pressed Play on a group's post and are listed on it; see play/daily/posts.py.
entrants = Table(
    "entrants",
    metadata,
    Column("card_id", RowId, ForeignKey("cards.id"), primary_key=True),
    Column("player_id", TelegramId, ForeignKey("players.id"), primary_key=True),
    Column("entered_at", UtcDateTime, nullable=False),
    Index(None, "player_id"),
)

# The weekly contest of each group or topic that has had a daily post; see play/daily/contests.py.
contests = Table(
    "contests",
    metadata,
    Column(
        "room_id", RowId, ForeignKey("rooms.id", ondelete="CASCADE"), primary_key=True, autoincrement=False
    ),
    Column("posted_day", String(10), nullable=False),  # the day of the last scheduled post, request or tap
    Column("open_day", String(10)),  # the first day not yet counted; null: no members and no recent post
    # Scheduled posts since the last tap or member's result.
    Column("idle_posts", Integer, nullable=False, server_default=text("0")),
    # As of the last day counted: the days in a row with a result, and how many players finished and cracked it.
    Column("streak", Integer, nullable=False, server_default=text("0")),
    Column("finished", Integer, nullable=False, server_default=text("0")),
    Column("cracked", Integer, nullable=False, server_default=text("0")),
    Index(None, "open_day"),
)

# Players who have joined a contest, and are listed on each of its posts; see play/daily/contestants.py.
contestants = Table(
    "contestants",
    metadata,
    Column("room_id", RowId, ForeignKey("rooms.id", ondelete="CASCADE"), primary_key=True),
    Column("player_id", TelegramId, ForeignKey("players.id", ondelete="CASCADE"), primary_key=True),
    Column("joined_day", String(10), nullable=False),
    Column("seen_at", UtcDateTime, nullable=False),  # when the bot last saw them in the group
    Index(None, "player_id"),
    Index(None, "seen_at"),
)

# The winners of each contest's last fifteen days, whether or not they are members.
contest_wins = Table(
    "contest_wins",
    metadata,
    Column("room_id", RowId, ForeignKey("rooms.id", ondelete="CASCADE"), primary_key=True),
    Column("day", String(10), primary_key=True),
    Column("player_id", TelegramId, ForeignKey("players.id", ondelete="CASCADE"), primary_key=True),
    Column("guesses", Integer, nullable=False),
    Column("hints", Integer, nullable=False),
    Index(None, "player_id"),
)

# Each player's result in a closed game, written at settlement.
finishes = Table(
    "finishes",
    metadata,
    Column("game_id", RowId, ForeignKey("games.id"), primary_key=True),
    Column("player_id", TelegramId, ForeignKey("players.id"), primary_key=True),
    Column("points", Integer, nullable=False),  # the best score minus the cost of hints, at least 0
    Column("rank", Integer),  # null if the player scored no points
    Column("guesses", Integer, nullable=False),
    Column("hints", Integer, nullable=False),
    Column("won", Boolean, nullable=False),
    # Whether the player found the code, even if another player won.
    Column("cracked", Boolean, nullable=False, default=False, server_default=text("false")),
    Column("moved", Integer),  # the rating change; null: unrated
    Column("closed_at", UtcDateTime, nullable=False),
    # Whether it has been added to `points` and `totals`. Always true. The previous release writes it, so it must stay.
    Column("counted", Boolean, nullable=False, default=False, server_default=text("false")),
    Index(None, "player_id", "closed_at"),
)

# The dailies that each player has finished, with their streak on that day; see game/streaks.py.
days = Table(
    "days",
    metadata,
    Column("player_id", TelegramId, ForeignKey("players.id"), primary_key=True),
    Column("day", String(10), primary_key=True),  # YYYY-MM-DD
    Column("guesses", Integer, nullable=False),  # guesses needed; 0: not cracked
    Column("streak", Integer, nullable=False),  # finished days in a row up to this one
    Column("freeze", String(10)),  # the last missed day that a streak freeze covered
    Column("finished_at", UtcDateTime, nullable=False),  # when the last guess was scored
)

# The distribution of each daily's results: the number of players for each guess count.
tallies = Table(
    "tallies",
    metadata,
    Column("day", String(10), primary_key=True),
    Column("guesses", Integer, primary_key=True, autoincrement=False),  # as in `days`
    Column("players", Integer, nullable=False),
    # Incremented with `players`. The previous release writes it, so it must stay.
    Column("credited", Integer, nullable=False, server_default=text("0")),
)

# Each player's daily puzzle reminder and time zone; see play/daily/reminders.py.
reminders = Table(
    "reminders",
    metadata,
    Column("player_id", TelegramId, ForeignKey("players.id"), primary_key=True, autoincrement=False),
    # Minute of the day in DAILY_TZ; null: 30 minutes after the player's usual playing time.
    Column("minute", Integer),
    Column("ahead", Integer),  # minutes that their clock is ahead of DAILY_TZ; null: unknown
    Column("due_at", UtcDateTime),  # when to check next; null: never
    Column("reminded", String(10)),  # the day of the last reminder
    Column("unanswered", Integer, nullable=False, default=0, server_default=text("0")),
    # A time zone such as Europe/Berlin or UTC+05:30. If set, the reminder is due at `minute` + `ahead` local time.
    Column("zone", String(64)),
)

# Each player's decision about comparing daily results with another player. Two players are friends if both of their
# rows are `agreed`; see play/friends/friendships.py.
friendships = Table(
    "friendships",
    metadata,
    Column("player_id", TelegramId, ForeignKey("players.id", ondelete="CASCADE"), primary_key=True),
    Column("friend_id", TelegramId, ForeignKey("players.id", ondelete="CASCADE"), primary_key=True),
    Column("agreed", Boolean, nullable=False),  # false: the player removed or declined the other
    Column("decided_at", UtcDateTime, nullable=False),
    # The other player's name at the time of the decision. Only friends see each other's current name.
    Column("known_first_name", Text),  # null in a row that version 0.3.0 wrote during an upgrade
    Column("known_last_name", Text),
    Column("joined_day", String(10)),  # the day on which the player accepted the other's link
    # This is the day of the player's activity that has not been reported to the friend yet.
    Column("unreported_day", String(10)),
    Index(None, "friend_id", "agreed", "decided_at"),
)

# The tokens in the links that players share with their daily results; see play/friends/links.py.
friend_links = Table(
    "friend_links",
    metadata,
    Column("token", String(12), primary_key=True),
    Column("player_id", TelegramId, ForeignKey("players.id", ondelete="CASCADE"), nullable=False),
    Column("created_at", UtcDateTime, nullable=False),
    Index(None, "player_id"),
)

# The rating leaderboards: aggregates of `finishes`, stored so that reading one is an index range scan.
seasons = Table(
    "seasons",
    metadata,
    Column("scope", TelegramId, primary_key=True, autoincrement=False),  # a group's chat id; 0: global
    Column("period", String(12), primary_key=True),  # 2026-11, all
    Column("player_id", TelegramId, ForeignKey("players.id"), primary_key=True),
    Column("rating", Integer),  # after the period's last game; null in groups, whose games are unrated
    # Whether the player has played enough games to be ranked.
    Column("ranked", Boolean, nullable=False, default=False, server_default=text("false")),
    Column("games", Integer, nullable=False),  # rated games; in a group, all games played there
    Column("wins", Integer, nullable=False),  # codes cracked; in a group, codes cracked first
    Index(None, "player_id"),
)

# Aggregates of the results that retention has deleted; see upkeep/queries/retention.py. Together with `finishes`, they
# add up to `seasons`.
sums = Table(
    "sums",
    metadata,
    Column("scope", TelegramId, primary_key=True, autoincrement=False),  # as in `seasons`; 1: unrated games
    Column("player_id", TelegramId, ForeignKey("players.id", ondelete="CASCADE"), primary_key=True),
    Column("level", String(16), primary_key=True),
    Column("guesses", Integer, primary_key=True, autoincrement=False),  # guesses needed; 0: not cracked
    Column("games", Integer, nullable=False),
    Column("wins", Integer, nullable=False),  # as in `seasons`
    Column("moved", Integer, nullable=False),  # the total rating change; 0 in groups
    Index(None, "player_id"),
)

# The points leaderboards. Unlike `seasons`, they count every game; see play/results/points.py.
points = Table(
    "points",
    metadata,
    Column("scope", TelegramId, primary_key=True, autoincrement=False),  # as in `seasons`
    Column("period", String(12), primary_key=True),  # 2026-11-30, 2026-W49, 2026-11, all
    Column("player_id", TelegramId, ForeignKey("players.id", ondelete="CASCADE"), primary_key=True),
    Column("points", BigInteger, nullable=False),
    Column("wins", Integer, nullable=False),
    Column("games", Integer, nullable=False),
    # The points of dailies that the player has finished but that are still open. Settlement moves them to `points`.
    Column("unsettled_points", Integer, nullable=False, server_default=text("0")),
    Index(None, "player_id"),
)

# Each player's lifetime totals, including unrated games and games that retention has deleted.
totals = Table(
    "totals",
    metadata,
    Column("player_id", TelegramId, ForeignKey("players.id", ondelete="CASCADE"), primary_key=True),
    Column("games", Integer, nullable=False),
    Column("wins", Integer, nullable=False),  # codes cracked before any other player
    Column("cracks", Integer, nullable=False),
    Column("guesses", Integer, nullable=False),
    Column("points", BigInteger, nullable=False),
    Column("best", Integer, nullable=False),  # the most points in one game
)

# Each player's latest rating changes from deleted games; see play/results/trend.py.
rating_changes = Table(
    "rating_changes",
    metadata,
    Column("player_id", TelegramId, ForeignKey("players.id", ondelete="CASCADE"), primary_key=True),
    Column("closed_at", UtcDateTime, primary_key=True),
    Column("game_id", BigInteger, primary_key=True, autoincrement=False),
    Column("moved", Integer, nullable=False),
)

# Records the messages that a chat gets only once, such as the tip that edited messages do not count.
told_once = Table(
    "told_once",
    metadata,
    Column("chat_id", TelegramId, primary_key=True, autoincrement=False),
    Column("subject", String(64), primary_key=True),
    Column("told_at", UtcDateTime, nullable=False),
    Index(None, "subject"),
)

# Export and deletion requests, processed in the background in pages; see play/privacy/requests.py.
requests = Table(
    "requests",
    metadata,
    Column("player_id", TelegramId, ForeignKey("players.id"), primary_key=True),
    Column("kind", String(16), primary_key=True),  # export, forget
    Column("answer", Text, nullable=False),  # the reply to send on completion
    Column("files", Integer, nullable=False, default=0, server_default=text("0")),
    Column("rows", Integer, nullable=False, default=0, server_default=text("0")),
    Column("after", Text),  # the cursor at which the next page of data starts
    Column("asked_at", UtcDateTime, nullable=False),
)

# Operator announcements to all players; see upkeep/queries/broadcasts.py.
broadcasts = Table(
    "broadcasts",
    metadata,
    Column("id", RowId, primary_key=True),
    Column("words", Text, nullable=False),  # JSON: the text in each language
    Column("asked_at", UtcDateTime, nullable=False),
    # The id of the last player processed.
    Column("after", TelegramId, nullable=False, default=0, server_default=text("0")),
    Column("told", Integer, nullable=False, default=0, server_default=text("0")),
    Column("ended_at", UtcDateTime),  # null: in progress
    Column("failed", Integer),  # messages dropped; null if version 0.1.0 started the broadcast
)

updates = Table(
    "updates",
    metadata,
    Column("update_id", TelegramId, primary_key=True, autoincrement=False),
    Column("kind", String(64), nullable=False),
    Column("chat_id", TelegramId),  # new messages, and taps in a private chat
    Column("message_id", TelegramId),  # new messages only, because an edit reuses the original's id
    Column("thread_id", TelegramId, nullable=False, default=0, server_default=text("0")),
    Column("outcome", String(16), nullable=False),
    Column("reason", String(32)),  # why it was refused or ignored
    Column("seen_at", UtcDateTime, nullable=False),
    UniqueConstraint("chat_id", "message_id"),
    Index(None, "seen_at"),
)

# Updates that were set aside. Most have failed, and `error` then holds the exception. If `error` is exactly
# `updates.HELD_MARKER`, the update is only held, during maintenance or while its player's row is locked, and the bot
# will still process it. That fact has no column of its own, because release 0.12.0 reads it from `error`.
poison = Table(
    "poison",
    metadata,
    Column("id", RowId, primary_key=True),
    Column("update_id", TelegramId, nullable=False),
    Column("error", Text, nullable=False),
    Column("raw", Text, nullable=False),
    Column("at", UtcDateTime, nullable=False),
    Column("player_id", TelegramId),  # the sender, if readable; not necessarily in `players`
    Index(None, "update_id"),
    Index(None, "player_id"),
)

# State that applies to the whole database. This table has a single row.
deployment = Table(
    "deployment",
    metadata,
    Column("id", Integer, primary_key=True, autoincrement=False),
    Column("bot_id", TelegramId),  # the bot that owns the database; null: no bot has started yet
    Column("written_at", UtcDateTime),  # the game time of the last write check; see `SharedClock`
    Column("maintenance_at", UtcDateTime),  # when maintenance mode began; null: it is off
    Column("notices_since", UtcDateTime),  # older notices may have been deleted; null: none were
    # The audit checkpoint, before which all rows were consistent; null: a full audit is due. See audit/.
    Column("verified_at", UtcDateTime),
    Column("days_since", String(10)),  # games of earlier days may have been summarized and deleted
    Column("games_folded", BigInteger, nullable=False, default=0, server_default=text("0")),
    Column("guesses_folded", BigInteger, nullable=False, default=0, server_default=text("0")),
)

# One row for each role of each recent process. A restored or copied database starts without any.
heartbeats = Table(
    "heartbeats",
    metadata,
    Column("process_id", String(32), primary_key=True),  # random, because containers reuse hosts and pids
    Column("role", String(16), primary_key=True),
    Column("host", Text, nullable=False),
    Column("pid", Integer, nullable=False),
    Column("version", Text, nullable=False),
    Column("state", String(16), nullable=False),  # see `heartbeats.ProcessState`
    Column("reason", Text, nullable=False),  # why it is not ready; otherwise a warning, or empty
    Column("started_at", UtcDateTime, nullable=False),
    Column("seen_at", UtcDateTime, nullable=False),
)

# Small values that the checks and alerts of all processes share; see store/monitor_state.py. Two other kinds of record
# stay in this table, because release 0.12.0 reads them here. Give a new fact a column or a table of its own instead.
# - "decision DIGEST": `value` is one line that records a deletion, a ban or an unban; see play/people/decisions.py.
# - "known DIGEST": a forgotten player has seen a challenge's secret; see play/rooms/known_secrets.py.
monitor_state = Table(
    "monitor_state",
    metadata,
    Column("name", String(32), primary_key=True),
    Column("value", Text, nullable=False),
)

notices = Table(
    "notices",
    metadata,
    Column("id", JobId, primary_key=True),
    Column("chat_id", TelegramId, nullable=False),
    Column("thread_id", TelegramId, nullable=False, default=0, server_default=text("0")),
    # Selects the message template. The kind `card` renders a card's state at send time.
    Column("kind", String(16), nullable=False),
    Column("player_id", TelegramId, ForeignKey("players.id")),
    Column("game_id", RowId, ForeignKey("games.id")),
    Column("guess_id", JobId, ForeignKey("guesses.id"), unique=True),  # at most one notice per guess
    Column("reply_to", TelegramId),
    Column("data", Text, nullable=False),  # JSON
    Column("created_at", UtcDateTime, nullable=False),
    Column("sends", Integer, nullable=False, default=0, server_default=text("0")),
    Column("sending_at", UtcDateTime),
    Column("sent_at", UtcDateTime),
    Column("message_id", TelegramId),
    # Why the notice was dropped; if `sent_at` is also set, an error that occurred even though it was sent.
    Column("failure", Text),
    Column("failed_at", UtcDateTime),
    Column("card_id", RowId, ForeignKey("cards.id")),
    Column("priority", Integer, nullable=False, default=0, server_default=text("0")),  # see `Priority`
    Column("broadcast_id", BigInteger),
    # The newest release that could not render this notice, or 0; see play/outbox/unreadable.py.
    Column("unreadable_by", Integer, nullable=False, server_default=text("0")),
    Index(None, "game_id"),
    Index(None, "player_id"),
    # A card has at most one pending refresh, which shows the card's state at send time.
    Index(
        "uq_notices_card_waiting",
        "card_id",
        unique=True,
        sqlite_where=text("card_id IS NOT NULL AND sent_at IS NULL AND failure IS NULL AND sends = 0"),
        postgresql_where=text("card_id IS NOT NULL AND sent_at IS NULL AND failure IS NULL AND sends = 0"),
    ),
)


def _define_partial_index(name: str, column: Column[object], condition: str) -> None:
    """Define a partial index on one column."""
    where = text(condition)
    Index(name, column, sqlite_where=where, postgresql_where=where)


# Matches the leaderboard's order, so that the top players and a player's rank are range scans.
Index(
    "ix_seasons_board",
    seasons.c.scope,
    seasons.c.period,
    seasons.c.ranked,
    seasons.c.rating.desc(),
    seasons.c.player_id,
)
Index("ix_points_board", points.c.scope, points.c.period, points.c.points.desc(), points.c.player_id)
# The points that a leaderboard shows.
CURRENT_POINTS = points.c.points + points.c.unsettled_points
HAS_UNSETTLED_POINTS = text("unsettled_points > 0")
Index(
    "ix_points_unsettled",
    points.c.scope,
    points.c.period,
    CURRENT_POINTS.self_group().desc(),
    points.c.player_id,
    sqlite_where=HAS_UNSETTLED_POINTS,
    postgresql_where=HAS_UNSETTLED_POINTS,
)
# Always empty. It stays because the schema check of the previous release requires it.
_define_partial_index("ix_finishes_uncounted", finishes.c.game_id, "NOT counted")
IS_ENDING = rooms.c.ending.is_not(None)
_define_partial_index("ix_rooms_ending", rooms.c.day, "ending IS NOT NULL")
_define_partial_index("ix_players_banned", players.c.id, "banned_at IS NOT NULL")
_define_partial_index("ix_friendships_unreported", friendships.c.unreported_day, "unreported_day IS NOT NULL")
_define_partial_index("ix_chats_moved", chats.c.id, "moved_to IS NOT NULL")
_define_partial_index("ix_games_winner_id", games.c.winner_id, "winner_id IS NOT NULL")
_define_partial_index("ix_games_challenge_id", games.c.challenge_id, "challenge_id IS NOT NULL")
_define_partial_index("ix_games_rematch_of", games.c.rematch_of, "rematch_of IS NOT NULL")
# For listing the open games. With a condition on `state`, PostgreSQL might scan this index to find a room's open game.
_define_partial_index("ix_games_open", games.c.id, "closed_at IS NULL")
_define_partial_index("ix_games_clock", games.c.closes_at, "state = 'open' AND closes_at IS NOT NULL")
# `enqueued_at` and the score are in no index, so that PostgreSQL can update them without touching the indexes.
_define_partial_index("ix_guesses_waiting", guesses.c.id, "told_at IS NULL AND dropped_at IS NULL")
_define_partial_index("ix_coachings_waiting", coachings.c.job_id, "answered_at IS NULL")
_define_partial_index("ix_reminders_due_at", reminders.c.due_at, "due_at IS NOT NULL")
_define_partial_index("ix_notices_card_id", notices.c.card_id, "card_id IS NOT NULL")
# Matches sent messages other than guess results and cards. Each one moves a card further up in its chat's history.
STANDALONE_MESSAGES = text("message_id IS NOT NULL AND guess_id IS NULL AND card_id IS NULL")
Index(
    "ix_notices_beside",
    notices.c.chat_id,
    notices.c.message_id,
    sqlite_where=STANDALONE_MESSAGES,
    postgresql_where=STANDALONE_MESSAGES,
)
Index(
    "ix_notices_waiting",
    notices.c.chat_id,
    notices.c.id,
    sqlite_where=text("sent_at IS NULL AND failure IS NULL"),
    postgresql_where=text("sent_at IS NULL AND failure IS NULL"),
)
UNREADABLE_NOTICES = text(
    "sent_at IS NULL AND (failure = 'unreadable' OR (failure IS NULL AND unreadable_by > 0))"
)
Index(
    "ix_notices_unreadable",
    notices.c.unreadable_by,
    sqlite_where=UNREADABLE_NOTICES,
    postgresql_where=UNREADABLE_NOTICES,
)
# Notices in a private chat that are not linked to that chat's player. All notices to unregistered users match this.
NOT_FOR_CHAT_OWNER = text("chat_id > 0 AND (player_id IS NULL OR player_id <> chat_id)")
Index(
    "ix_notices_of_others",
    notices.c.chat_id,
    sqlite_where=NOT_FOR_CHAT_OWNER,
    postgresql_where=NOT_FOR_CHAT_OWNER,
)
