"""Build valid Telegram HTML: escape values, sanitize names and split long messages between rows.

`Html` marks text that is already markup. Every other value is escaped, so a player named `<3</a>` is shown as exactly
that.
"""

from __future__ import annotations

import html
import unicodedata
from collections.abc import Iterable
from functools import lru_cache

import regex

# Telegram allows 4,096 code points and about 100 entities per message. The limits below are checked against the HTML
# source, which is safe because it is never shorter than the displayed text that Telegram counts.
MAX_CODE_POINTS = 3_500
MAX_ENTITIES = 100

_NAME_CACHE_SIZE = 1_024  # a card renders its players' names again on every edit
_MAX_NAME_CLUSTERS = 32
_MAX_NAME_CODE_POINTS = 64
_MAX_SHORT_NAME_CLUSTERS = 12
_MAX_SHORT_NAME_MARKUP_LENGTH = 32

_FIRST_STRONG_ISOLATE = "\u2068"
_POP_ISOLATE = "\u2069"
_ISOLATES = frozenset("\u2066\u2067\u2068")
_BIDI_CONTROLS = frozenset({"LRE", "RLE", "LRO", "RLO", "PDF", "LRI", "RLI", "FSI", "PDI"})
_DIRECTION_CLASSES = _BIDI_CONTROLS | {"R", "AL", "AN"}

# Characters that look blank although they are not whitespace: Hangul fillers and the empty Braille cell.
_BLANK_CHARACTERS = frozenset("\u115f\u1160\u2800\u3164\uffa0")

# Every link that Telegram detects by itself contains one of these characters: /commands, @names, #tags, $TAGS, hosts,
# addresses and phone numbers. The slash in </a> does not start a command.
_LINK_CHARACTERS = frozenset("/@#$.:+")
_LINK_TRIGGER_PATTERN = regex.compile(r"(?:(?<!<)/|[@#$.:+])(?=\S)")
_WORD_JOINER = "\u2060"
# Matches tags, and text that Telegram may turn into an entity.
_ENTITY_PATTERN = regex.compile(r"<[a-z]|(?<!&lt;)/\w|[@#$]\w|(?<=\w)\.\w\w|://")


class Html(str):
    """Text that is already Telegram HTML and must not be escaped again."""

    __slots__ = ()


def as_html(value: object) -> Html:
    """Return ``value`` as markup: `Html` is unchanged, and anything else is converted to text and escaped."""
    return value if isinstance(value, Html) else Html(html.escape(str(value), quote=False))


def collapsed_quote(text: str) -> Html:
    """Wrap ``text`` in a collapsed quote, which shows only its first lines until it is expanded."""
    return Html(f"<blockquote expandable>{text}</blockquote>")


def to_plain_text(markup: str) -> str:
    """Strip the tags from ``markup`` and unescape it, for places where Telegram does not parse HTML."""
    return html.unescape(_ANY_TAG.sub("", markup))


_ANY_TAG = regex.compile(r"</?[a-z][^<>]*>")


@lru_cache(maxsize=_NAME_CACHE_SIZE)
def sanitize(text: str) -> Html:
    """Make untrusted text, such as a name, a title or quoted input, safe to embed in any message.

    The text is escaped, truncated, put on one line and bidi-isolated, and no part of it can become a link or a command.
    """
    return as_html(_isolate(_break_links(truncate(" ".join(text.split())))))


@lru_cache(maxsize=_NAME_CACHE_SIZE)
def short_name(name: str, max_length: int = _MAX_SHORT_NAME_CLUSTERS) -> Html:
    """Sanitize a name like `sanitize`, but for a list: at most ``max_length`` characters, or 32 once escaped."""
    kept_clusters, length = [], 0
    line = " ".join(name[: 4 * _MAX_NAME_CODE_POINTS].split())
    clean_name = "".join(c for c in line if unicodedata.bidirectional(c) not in _BIDI_CONTROLS)
    clusters = _truncate_first_cluster(_split_graphemes(clean_name), _MAX_SHORT_NAME_CLUSTERS)
    for cluster in clusters[:max_length]:
        length += len(as_html(cluster)) + sum(c in _LINK_CHARACTERS for c in cluster)
        if length > _MAX_SHORT_NAME_MARKUP_LENGTH:
            break
        kept_clusters.append(cluster)
    ellipsis = "" if len(kept_clusters) == len(clusters) else "…"
    return as_html(_isolate_plain(_break_links("".join(kept_clusters).rstrip() + ellipsis)))


@lru_cache(maxsize=_NAME_CACHE_SIZE)
def looks_blank(name: str) -> bool:
    """Return whether ``name`` has no visible characters."""
    return all(c in _BLANK_CHARACTERS or unicodedata.category(c)[0] in "ZCM" for c in name)


def truncate(name: str) -> str:
    """Truncate ``name`` to 32 grapheme clusters and 64 code points, adding an ellipsis if it was longer."""
    clusters = _truncate_first_cluster(_split_graphemes(name), _MAX_NAME_CODE_POINTS)
    kept_clusters, length = [], 0
    for cluster in clusters[:_MAX_NAME_CLUSTERS]:
        length += len(cluster)
        if length > _MAX_NAME_CODE_POINTS:
            break
        kept_clusters.append(cluster)
    truncated_name = "".join(kept_clusters)
    return truncated_name if len(truncated_name) == len(name) else truncated_name.rstrip() + "…"


def count_entities(markup: str) -> int:
    """Return an upper bound on the number of entities that Telegram finds in ``markup``."""
    return len(_ENTITY_PATTERN.findall(markup))


def fits_in_message(markup: str) -> bool:
    """Return whether ``markup`` is within the limits of one message."""
    return len(markup) <= MAX_CODE_POINTS and count_entities(markup) <= MAX_ENTITIES


def split_messages(rows: Iterable[str]) -> list[Html]:
    """Pack ``rows`` into as few messages as the limits allow, splitting only between rows."""
    message_rows: list[list[str]] = []
    length = entity_count = 0
    for row in rows:
        # An entity never spans lines, so each row needs to be counted only once.
        length, entity_count = length + 1 + len(row), entity_count + count_entities(row)
        if message_rows and length <= MAX_CODE_POINTS and entity_count <= MAX_ENTITIES:
            message_rows[-1].append(row)
        else:
            message_rows.append([row.lstrip("\n")])  # a message must not start with a blank line
            length, entity_count = len(message_rows[-1][0]), count_entities(row)
    return [Html("\n".join(message)) for message in message_rows]


def _break_links(text: str) -> str:
    """Insert an invisible word joiner wherever Telegram would otherwise detect a link."""
    return _LINK_TRIGGER_PATTERN.sub(f"\\g<0>{_WORD_JOINER}", text)


def _split_graphemes(name: str) -> list[str]:
    """Split ``name`` into grapheme clusters, ignoring any text far beyond the display limit."""
    prefix = name[: 4 * _MAX_NAME_CODE_POINTS]
    return list(prefix) if prefix.isascii() else regex.findall(r"\X", prefix)


def _truncate_first_cluster(clusters: list[str], code_points: int) -> list[str]:
    """Truncate the first cluster, so that a long run of combining marks does not leave the name empty."""
    first_cluster, *other_clusters = clusters or [""]
    return [first_cluster[:code_points], *other_clusters]


def _changes_direction(name: str) -> bool:
    """Return whether ``name`` can change the direction of the text that follows it."""
    return not name.isascii() and any(unicodedata.bidirectional(c) in _DIRECTION_CLASSES for c in name)


def _isolate_plain(name: str) -> str:
    """Wrap a name in a bidi isolate if it has right-to-left text. The name must contain no bidi controls."""
    if not _changes_direction(name):
        return name
    return f"{_FIRST_STRONG_ISOLATE}{name}{_POP_ISOLATE}"


def _isolate(name: str) -> str:
    """Wrap ``name`` in a bidi isolate if necessary, balancing its own isolates so that it cannot break out."""
    if not _changes_direction(name):
        return name
    kept_chars, depth = [], 0
    for c in name:
        if c == _POP_ISOLATE and depth == 0:
            continue
        depth += (c in _ISOLATES) - (c == _POP_ISOLATE)
        kept_chars.append(c)
    return _FIRST_STRONG_ISOLATE + "".join(kept_chars) + _POP_ISOLATE * (depth + 1)
