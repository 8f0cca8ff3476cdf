"""The tables. Operators query them, so names and meanings change only with a migration and a note.

Telegram ids are 64-bit, times aware UTC, symbols their emojis written one after another (each is one code
point). The column types mean the same on SQLite and on PostgreSQL.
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
    """An aware UTC time. A naive one is refused on its way in; SQLite keeps text that sorts by time."""

    impl = DateTime(timezone=True)
    cache_ok = True

    def process_bind_param(self, value: datetime | None, dialect: Dialect) -> datetime | None:
        """To what the driver stores.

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
        """To an aware UTC time, whatever the session's time zone."""
        if value is None:
            return None
        if not isinstance(value, datetime):
            raise TypeError(f"a time was read as {type(value).__name__}")
        if value.tzinfo is None:
            return datetime.combine(value, value.time(), UTC)  # several times as fast as `replace`
        return value.astimezone(UTC)


# A row and a query whose columns the type checker does not follow.
AnyRow: TypeAlias = Row[*tuple[Any, ...]]
AnySelect: TypeAlias = Select[*tuple[Any, ...]]

# Telegram's ids have up to 52 bits.
TelegramId = BigInteger

# SQLite numbers rows by itself only in a column of type INTEGER, which has 64 bits there.
RowId = BigInteger().with_variant(Integer, "sqlite")

# Byte order is mint order; a locale of the database must not change it.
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
    # They blocked the bot, or use only the Mini App and never allowed messages. Cleared when they write.
    Column("unreachable_at", UtcDateTime),
    Column("pace_tokens", Float),  # the token bucket of game/admission.py
    Column("pace_at", UtcDateTime),
    Column("pace_told", Boolean, nullable=False, default=False, server_default=text("false")),
    Column("locale", String(8)),  # chosen in /settings; null: the language Telegram tells
    Column("mode", String(16)),  # default mode chosen in /settings; null: pegs
    Column("daily", String(10)),  # the day whose puzzle plain guesses go to now; null: none
    Column(
        "named", Boolean, nullable=False, default=False, server_default=text("false")
    ),  # on everybody's board
    Column("settings", Text),  # JSON: what else was chosen in /settings, see play/rooms/preferences.py
    Column("banned_at", UtcDateTime),  # they may not play
)

# Whom an operator has banned, whatever is known of them: the mark is as in `pseudonyms`; see play/admission/gate.py.
bans = Table(
    "bans",
    metadata,
    Column("mark", String(64), primary_key=True),
    Column("banned_at", UtcDateTime, nullable=False),
)

# Groups, with the id of the chat; private chats have their settings in `players`.
chats = Table(
    "chats",
    metadata,
    Column("id", TelegramId, primary_key=True, autoincrement=False),
    Column("kind", String(16), nullable=False),  # Telegram's word: group, supergroup
    Column("title", Text, nullable=False),
    Column("locale", String(8)),
    Column("mode", String(16)),
    Column("created_at", UtcDateTime, nullable=False),
    Column("unreachable_at", UtcDateTime),  # the bot was removed; cleared when it is back
    Column("moved_to", TelegramId),  # the supergroup this group has become
    Column("sees_all", Boolean),  # the bot is shown every message there; null: nobody has said
    Column("settings", Text),  # JSON, as in `players`; those of topics under their numbers in `topics`
)

rooms = Table(
    "rooms",
    metadata,
    Column("id", RowId, primary_key=True),
    Column("kind", String(16), nullable=False),  # private, group, topic, link, daily
    Column("chat_id", TelegramId),  # null for link and daily: their players sit in their own chats
    Column("thread_id", TelegramId, nullable=False, default=0, server_default=text("0")),
    Column("title", Text, nullable=False),
    Column("created_at", UtcDateTime, nullable=False),
    Column("code", String(12), unique=True),  # of a link room: what its friends type after /join
    Column("day", String(10), unique=True),  # of a daily: the local date, YYYY-MM-DD
    Column(
        "awaits", Integer
    ),  # of a link room: a game begins when so many are there; null: when somebody says so
    UniqueConstraint("chat_id", "thread_id"),
)

# What a room is due for by itself, see play/lifecycle/schedules.py.
schedules = Table(
    "schedules",
    metadata,
    Column("room_id", RowId, ForeignKey("rooms.id"), primary_key=True),
    Column("kind", String(16), primary_key=True),  # round, daily
    Column("due_at", UtcDateTime, nullable=False),
    Index(None, "due_at"),
)

# Who is in which link room; a person is in one at a time.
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
    Column("guess_limit", Integer, nullable=False),  # guesses each
    Column("state", String(16), nullable=False),  # open, closed
    Column("opened_by", TelegramId, ForeignKey("players.id"), nullable=False),
    Column("opened_at", UtcDateTime, nullable=False),
    Column("closes_at", UtcDateTime),  # null: no clock
    Column("closed_at", UtcDateTime),
    Column("closed_reason", String(16)),  # cracked, gave_up, clock, out_of_guesses
    Column("winner_id", TelegramId, ForeignKey("players.id")),
    # No foreign key: games and guesses would each need the other first. The audit checks it.
    Column("winning_guess_id", JobId),
    # The challenge that led to it; null: its code was drawn for it. No foreign key, as above.
    Column("challenge_id", RowId),
    # Of a group: the game that follows it, in the words of `/new`; null: nobody has asked for one.
    Column("next", String(64)),
    # The challenge game that this one answers; see play/rooms/rivalries.py. Retention keeps that game.
    Column("rematch_of", RowId),
    # One open game per room, whoever opens it and from however many processes.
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

# The code of a game that somebody has finished alone, passed on to friends; see play/rooms/challenges.py.
challenges = Table(
    "challenges",
    metadata,
    Column("id", RowId, primary_key=True),
    Column("code", String(12), nullable=False, unique=True),  # what the link carries
    Column("game_id", RowId, ForeignKey("games.id"), nullable=False, unique=True),
    Column("root_id", RowId, ForeignKey("games.id"), nullable=False),  # the first game with this code
    Column("player_id", TelegramId, ForeignKey("players.id"), nullable=False),
    Column("created_at", UtcDateTime, nullable=False),
    Index(None, "root_id"),
    Index(None, "player_id"),
)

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
    Column("ordinal", Integer, nullable=False),  # nth of the game, in the order of admission
    Column("number", Integer, nullable=False),  # nth of this player in this game
    Column("symbols", Text, nullable=False),
    Column("points", Integer),
    Column("exact", Integer),
    Column("misplaced", Integer),
    Column("late", Boolean, nullable=False, default=False, server_default=text("false")),
    Column("admitted_at", UtcDateTime, nullable=False),
    Column("enqueued_at", UtcDateTime),
    Column("scored_at", UtcDateTime),
    Column("told_at", UtcDateTime),
    Column("dropped_at", UtcDateTime),  # its notice was dropped: it waits to be told no more
    # Made in the Mini App. Its result is not sent, and its chat is the player's own even in a group's game.
    Column("in_app", Boolean, nullable=False, default=False, server_default=text("false")),
    UniqueConstraint("chat_id", "message_id"),
    UniqueConstraint("game_id", "ordinal"),
    UniqueConstraint("game_id", "player_id", "number"),
    Index(None, "player_id"),
)

# A symbol that a player keeps at a position in their later guesses of a game.
pins = Table(
    "pins",
    metadata,
    Column("game_id", RowId, ForeignKey("games.id"), primary_key=True),
    Column("player_id", TelegramId, ForeignKey("players.id"), primary_key=True),
    Column("position", Integer, primary_key=True, autoincrement=False),  # from 1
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
    Column("asked_at", UtcDateTime, nullable=False),
    UniqueConstraint("game_id", "player_id", "symbol"),
    Index(None, "player_id"),
)

# Who has asked the coach in which game; see play/aids/coaching.py.
coachings = Table(
    "coachings",
    metadata,
    Column("game_id", RowId, ForeignKey("games.id"), primary_key=True),
    Column("player_id", TelegramId, ForeignKey("players.id"), primary_key=True),
    Column("job_id", JobId, nullable=False, unique=True),  # what they asked last
    Column("helped", Boolean, nullable=False),  # during the game, which then cannot raise their rating
    Column("thread_id", TelegramId, nullable=False),  # the topic of their own chat to answer in
    Column("edits", TelegramId),  # the message there that the answer takes the place of
    Column("asked_at", UtcDateTime, nullable=False),
    Column("answered_at", UtcDateTime),  # null: they wait
    Column("in_app", Boolean, nullable=False, default=False, server_default=text("false")),  # send no message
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

# Who of a group wants to give up.
votes = Table(
    "votes",
    metadata,
    Column("game_id", RowId, ForeignKey("games.id"), primary_key=True),
    Column("player_id", TelegramId, ForeignKey("players.id"), primary_key=True),
    Column("voted_at", UtcDateTime, nullable=False),
    Index(None, "player_id"),
)

# A guess on its way to being complete, put together with buttons.
drafts = Table(
    "drafts",
    metadata,
    Column("id", RowId, primary_key=True),
    Column("game_id", RowId, ForeignKey("games.id"), nullable=False),
    Column("player_id", TelegramId, ForeignKey("players.id"), nullable=False),
    Column("symbols", Text, nullable=False, default="", server_default=text("''")),
    Column("version", Integer, nullable=False, default=0, server_default=text("0")),  # goes up at each submit
    Column("changed_at", UtcDateTime, nullable=False),
    UniqueConstraint("game_id", "player_id"),
    Index(None, "player_id"),
)

# Who stands for somebody who was forgotten, in a game that is still open; see play/people/pseudonyms.py.
pseudonyms = Table(
    "pseudonyms",
    metadata,
    Column("game_id", RowId, ForeignKey("games.id"), primary_key=True),
    Column("player_id", TelegramId, ForeignKey("players.id"), primary_key=True),
    Column("mark", String(64), nullable=False),  # keyed: tells nothing without the bot's token
    Index(None, "mark"),
    Index(None, "player_id"),
)

# A message that is kept up to date by editing it.
cards = Table(
    "cards",
    metadata,
    Column("id", RowId, primary_key=True),
    # board: everybody's in a group; composer: of one player; post: the puzzle of a day in a group
    Column("kind", String(16), nullable=False),
    Column("chat_id", TelegramId, nullable=False),
    Column("thread_id", TelegramId, nullable=False, default=0, server_default=text("0")),
    Column("game_id", RowId, ForeignKey("games.id"), nullable=False),
    Column("player_id", TelegramId, ForeignKey("players.id")),  # of a composer
    Column("message_id", TelegramId),  # null: to be sent anew
    Column("topic", TelegramId, nullable=False, default=0, server_default=text("0")),  # that message's
    Column("shown_at", UtcDateTime),  # when it was last sent or edited
    UniqueConstraint("kind", "chat_id", "thread_id", "game_id"),
    Index(None, "game_id"),
    Index(None, "player_id"),
)

# Who plays the puzzle of a day from a group's post, and so stands on it; see play/daily/posts.py.
entrants = Table(
    "entrants",
    metadata,
    Column("card_id", RowId, ForeignKey("cards.id"), primary_key=True),
    Column("player_id", TelegramId, ForeignKey("players.id"), primary_key=True),
    Column("entered_at", UtcDateTime, nullable=False),
    Index(None, "player_id"),
)

# How a player ended a game that is over; written by its settlement.
finishes = Table(
    "finishes",
    metadata,
    Column("game_id", RowId, ForeignKey("games.id"), primary_key=True),
    Column("player_id", TelegramId, ForeignKey("players.id"), primary_key=True),
    Column("points", Integer, nullable=False),  # the best total less hints, at least 0
    Column("rank", Integer),  # null without points
    Column("guesses", Integer, nullable=False),
    Column("hints", Integer, nullable=False),
    Column("won", Boolean, nullable=False),
    Column("cracked", Boolean, nullable=False, default=False, server_default=text("false")),  # first or not
    Column("moved", Integer),  # their rating, by so much; null: the game does not count for it
    Column("closed_at", UtcDateTime, nullable=False),
    # Added to `points` and `totals`. Release 2272a5b leaves it false; see play/results/points.py.
    Column("counted", Boolean, nullable=False, default=False, server_default=text("false")),
    Index(None, "player_id", "closed_at"),
)

# A puzzle of a day that somebody has finished, and their streak as of that day; see game/streaks.py.
days = Table(
    "days",
    metadata,
    Column("player_id", TelegramId, ForeignKey("players.id"), primary_key=True),
    Column("day", String(10), primary_key=True),  # YYYY-MM-DD
    Column("guesses", Integer, nullable=False),  # that it took; 0: every one was used in vain
    Column("streak", Integer, nullable=False),  # finished days in a row up to this one
    Column("freeze", String(10)),  # the last missed day that did not break it
    Column("finished_at", UtcDateTime, nullable=False),  # when the last guess got its score
)

# How many have finished the puzzle of a day with so many guesses: the same few rows however many play.
tallies = Table(
    "tallies",
    metadata,
    Column("day", String(10), primary_key=True),
    Column("guesses", Integer, primary_key=True, autoincrement=False),  # as in `days`
    Column("players", Integer, nullable=False),
)

# Each player's reminder of the daily and their time zone; see play/daily/reminders.py.
reminders = Table(
    "reminders",
    metadata,
    Column("player_id", TelegramId, ForeignKey("players.id"), primary_key=True, autoincrement=False),
    Column("minute", Integer),  # of the day of DAILY_TZ; null: half an hour after they usually play
    Column("ahead", Integer),  # minutes that their clock is ahead of DAILY_TZ; null: nobody knows
    Column("due_at", UtcDateTime),  # when to look next; null: never
    Column("reminded", String(10)),  # the last day that they were reminded of
    Column("unanswered", Integer, nullable=False, default=0, server_default=text("0")),
    # Europe/Berlin or UTC+05:30. If set, the reminder is due when its clocks show `minute` + `ahead`.
    Column("zone", String(64)),
)

# What `finishes` come to, kept so that a board is read by its index alone.
seasons = Table(
    "seasons",
    metadata,
    Column("scope", TelegramId, primary_key=True, autoincrement=False),  # a group's chat id, 0: everybody
    Column("period", String(12), primary_key=True),  # 2026-11, all
    Column("player_id", TelegramId, ForeignKey("players.id"), primary_key=True),
    Column("rating", Integer),  # after the last game of the period; null in groups, whose games move none
    Column("ranked", Boolean, nullable=False, default=False, server_default=text("false")),  # enough games
    Column(
        "games", Integer, nullable=False
    ),  # those that count for a rating; of a group, all that were played there
    Column("wins", Integer, nullable=False),  # codes cracked in them; of a group, before all others
    Index(None, "player_id"),
)

# What the finishes of folded games came to, see upkeep/queries/retention.py; with `finishes` they make the seasons.
sums = Table(
    "sums",
    metadata,
    Column("scope", TelegramId, primary_key=True, autoincrement=False),  # as in `seasons`
    Column("player_id", TelegramId, ForeignKey("players.id", ondelete="CASCADE"), primary_key=True),
    Column("level", String(16), primary_key=True),
    Column(
        "guesses", Integer, primary_key=True, autoincrement=False
    ),  # that a code took; 0: it was not found
    Column("games", Integer, nullable=False),
    Column("wins", Integer, nullable=False),  # as in `seasons`
    Column("moved", Integer, nullable=False),  # their rating, by so much in all; 0 in groups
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

# What is said to somebody only once, like that edited messages do not count.
told_once = Table(
    "told_once",
    metadata,
    Column("chat_id", TelegramId, primary_key=True, autoincrement=False),
    Column("subject", String(64), primary_key=True),
    Column("told_at", UtcDateTime, nullable=False),
    Index(None, "subject"),
)

# What somebody has asked for that is done beside the game, a page at a time; see play/privacy/requests.py.
requests = Table(
    "requests",
    metadata,
    Column("player_id", TelegramId, ForeignKey("players.id"), primary_key=True),
    Column("kind", String(16), primary_key=True),  # export, forget
    Column("answer", Text, nullable=False),  # said at its end
    Column("files", Integer, nullable=False, default=0, server_default=text("0")),
    Column("rows", Integer, nullable=False, default=0, server_default=text("0")),
    Column("after", Text),  # where the next page begins
    Column("asked_at", UtcDateTime, nullable=False),
)

# What an operator has everybody told, see upkeep/queries/broadcasts.py.
broadcasts = Table(
    "broadcasts",
    metadata,
    Column("id", RowId, primary_key=True),
    Column("words", Text, nullable=False),  # JSON: by language
    Column("asked_at", UtcDateTime, nullable=False),
    Column("after", TelegramId, nullable=False, default=0, server_default=text("0")),  # the last who was told
    Column("told", Integer, nullable=False, default=0, server_default=text("0")),
    Column("ended_at", UtcDateTime),  # null: it goes on
    Column("failed", Integer),  # messages dropped; null if release 2272a5b started the broadcast
)

updates = Table(
    "updates",
    metadata,
    Column("update_id", TelegramId, primary_key=True, autoincrement=False),
    Column("kind", String(64), nullable=False),
    Column("chat_id", TelegramId),
    Column("message_id", TelegramId),  # of messages alone: an edit has the id of what it edits
    Column("thread_id", TelegramId, nullable=False, default=0, server_default=text("0")),
    Column("outcome", String(16), nullable=False),
    Column("reason", String(32)),  # of what was refused
    Column("seen_at", UtcDateTime, nullable=False),
    UniqueConstraint("chat_id", "message_id"),
    Index(None, "seen_at"),
)

poison = Table(
    "poison",
    metadata,
    Column("id", RowId, primary_key=True),
    Column("update_id", TelegramId, nullable=False),
    Column("error", Text, nullable=False),
    Column("raw", Text, nullable=False),
    Column("at", UtcDateTime, nullable=False),
    Column("player_id", TelegramId),  # who sent it, where that could be read; nobody has to be known
    Index(None, "update_id"),
    Index(None, "player_id"),
)

# One row, for the database as a whole.
deployment = Table(
    "deployment",
    metadata,
    Column("id", Integer, primary_key=True, autoincrement=False),
    Column("bot_id", TelegramId),  # whose messages these are; null: no bot has started yet
    Column("written_at", UtcDateTime),  # the game's time at a process's last check; see `SharedClock`
    Column("maintenance_at", UtcDateTime),  # since when updates wait; null: they do not
    Column("notices_since", UtcDateTime),  # what was told before may be gone; null: everything is there
    # What is older held when the audit last looked, see audit/; null: it looks at everything.
    Column("verified_at", UtcDateTime),
    Column("days_since", String(10)),  # games of earlier days may be folded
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
    Column("reason", Text, nullable=False),  # why it is not ready; otherwise empty
    Column("started_at", UtcDateTime, nullable=False),
    Column("seen_at", UtcDateTime, nullable=False),
)

notices = Table(
    "notices",
    metadata,
    Column("id", JobId, primary_key=True),
    Column("chat_id", TelegramId, nullable=False),
    Column("thread_id", TelegramId, nullable=False, default=0, server_default=text("0")),
    Column("kind", String(16), nullable=False),  # names the sentence; `card` shows a card as it is by then
    Column("player_id", TelegramId, ForeignKey("players.id")),
    Column("game_id", RowId, ForeignKey("games.id")),
    Column("guess_id", JobId, ForeignKey("guesses.id"), unique=True),  # a guess is told by one notice
    Column("reply_to", TelegramId),
    Column("data", Text, nullable=False),  # JSON
    Column("created_at", UtcDateTime, nullable=False),
    Column("sends", Integer, nullable=False, default=0, server_default=text("0")),
    Column("sending_at", UtcDateTime),
    Column("sent_at", UtcDateTime),
    Column("message_id", TelegramId),
    Column("failure", Text),  # why it was dropped; with sent_at: what went wrong all the same
    Column("failed_at", UtcDateTime),
    Column("card_id", RowId, ForeignKey("cards.id")),
    Column("priority", Integer, nullable=False, default=0, server_default=text("0")),  # see `Priority`
    Column("broadcast_id", BigInteger),
    # The newest release that could not render it, or 0; see play/outbox/unreadable.py.
    Column("unreadable_by", Integer, nullable=False, server_default=text("0")),
    Index(None, "game_id"),
    Index(None, "player_id"),
    # One refresh of a card waits at a time; it shows whatever holds when it is sent.
    Index(
        "uq_notices_card_waiting",
        "card_id",
        unique=True,
        sqlite_where=text("card_id IS NOT NULL AND sent_at IS NULL AND failure IS NULL AND sends = 0"),
        postgresql_where=text("card_id IS NOT NULL AND sent_at IS NULL AND failure IS NULL AND sends = 0"),
    ),
)


def _partial(name: str, column: Column[object], condition: str) -> None:
    """A small index of the rows that still wait for something."""
    where = text(condition)
    Index(name, column, sqlite_where=where, postgresql_where=where)


# In the order of a board, so that its first and whoever is ahead of somebody are the rows of a range.
Index(
    "ix_seasons_board",
    seasons.c.scope,
    seasons.c.period,
    seasons.c.ranked,
    seasons.c.rating.desc(),
    seasons.c.player_id,
)
Index("ix_points_board", points.c.scope, points.c.period, points.c.points.desc(), points.c.player_id)
UNCOUNTED = text("NOT counted")
_partial("ix_finishes_uncounted", finishes.c.game_id, UNCOUNTED.text)
_partial("ix_players_banned", players.c.id, "banned_at IS NOT NULL")
_partial("ix_games_winner_id", games.c.winner_id, "winner_id IS NOT NULL")
_partial("ix_games_challenge_id", games.c.challenge_id, "challenge_id IS NOT NULL")
_partial("ix_games_rematch_of", games.c.rematch_of, "rematch_of IS NOT NULL")
_partial("ix_games_clock", games.c.closes_at, "state = 'open' AND closes_at IS NOT NULL")
# Neither the queue's mark nor the score is in any index: PostgreSQL would write the row into all of them anew.
_partial("ix_guesses_waiting", guesses.c.id, "told_at IS NULL AND dropped_at IS NULL")
_partial("ix_coachings_waiting", coachings.c.job_id, "answered_at IS NULL")
_partial("ix_reminders_due_at", reminders.c.due_at, "due_at IS NOT NULL")
_partial("ix_notices_card_id", notices.c.card_id, "card_id IS NOT NULL")
# What the bot has said beside its cards: it pushes them up.
BESIDE = text("message_id IS NOT NULL AND guess_id IS NULL AND card_id IS NULL")
Index(
    "ix_notices_beside",
    notices.c.chat_id,
    notices.c.message_id,
    sqlite_where=BESIDE,
    postgresql_where=BESIDE,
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
# What a chat was told that is not its own player's: all there can be of somebody who is not known.
OF_OTHERS = text("chat_id > 0 AND (player_id IS NULL OR player_id <> chat_id)")
Index("ix_notices_of_others", notices.c.chat_id, sqlite_where=OF_OTHERS, postgresql_where=OF_OTHERS)
