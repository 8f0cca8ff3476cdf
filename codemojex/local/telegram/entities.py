"""Telegram's rules for text and entities: HTML parsing, trimming, UTF-16 offsets and limits.

Invalid markup is refused with Telegram's own error messages.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

from codemojex.local.telegram.refusals import Refusal, bad_request

Raw = dict[str, Any]

MAX_TEXT_LENGTH = 4096
"""The maximum length of a message in code points, after its markup is removed."""
MAX_CAPTION_LENGTH = 1024
"""The maximum length of a caption in code points."""
MAX_ENTITIES = 100
"""The maximum number of entities in a message. Telegram drops the excess; the simulator rejects the message."""

_REMOVED_CHARS = re.compile("[\r\u2028-\u202e]")
_CONTROL_CHARS = re.compile("[\x00-\x09\x0b-\x1f]")
_REMOVED_OR_CONTROL_CHARS = re.compile("[\x00-\x09\x0b-\x1f\u2028-\u202e]")
_INVISIBLE_TEXT = re.compile(
    "[\\s\u00ad\u034f\u115f\u1160\u180e\u200b-\u200f\u2060-\u2069\u2800\u3164\ufeff\ufffc]*"
)
_COMMAND_PATTERN = re.compile(
    r"/(?<![\w/<>@]/)[A-Za-z0-9_]{1,64}(?:@[A-Za-z0-9_]{3,32})?(?![\w/<>])", re.ASCII
)
_CODE_TYPES = frozenset({"code", "pre"})
# The order in which Telegram lists entities that cover the same range.
_TYPE_ORDER = (
    "blockquote",
    "expandable_blockquote",
    "pre",
    "code",
    "text_link",
    "text_mention",
    "bold",
    "italic",
)
_ENTITY_TYPES = frozenset(
    [
        "mention",
        "hashtag",
        "cashtag",
        "bot_command",
        "url",
        "email",
        "phone_number",
        "bold",
        "italic",
        "underline",
        "strikethrough",
        "spoiler",
        "blockquote",
        "expandable_blockquote",
        "code",
        "pre",
        "text_link",
        "text_mention",
        "custom_emoji",
        "date_time",
    ]
)


def utf16_length(text: str) -> int:
    """Return the length in UTF-16 code units, the unit of entity offsets."""
    return len(text) if text.isascii() else len(text.encode("utf-16-le", "surrogatepass")) // 2


def clean(text: str, entities: list[Raw]) -> tuple[str, list[Raw]]:
    """Normalize text as Telegram does: remove control characters, trim both ends and shift the entities to match."""
    # Entity offsets refer to the original text, so if there are any, replace characters instead of removing them.
    text = (
        _REMOVED_OR_CONTROL_CHARS.sub(" ", text)
        if entities
        else _CONTROL_CHARS.sub(" ", _REMOVED_CHARS.sub("", text))
    )
    trimmed_text = text.lstrip()
    shift = utf16_length(text[: len(text) - len(trimmed_text)])
    trimmed_text = trimmed_text.rstrip()
    return trimmed_text, _shift_and_clip(entities, shift, utf16_length(trimmed_text)) if entities else []


def _shift_and_clip(entities: list[Raw], shift: int, length: int) -> list[Raw]:
    clipped_entities = []
    for entity in entities:
        start = max(0, entity["offset"] - shift)
        end = min(length, entity["offset"] + entity["length"] - shift)
        if end > start:
            clipped_entities.append({**entity, "offset": start, "length": end - start})
    return _normalize(clipped_entities)


def _normalize(entities: list[Raw]) -> list[Raw]:
    def sort_key(entity: Raw) -> tuple[int, int, int]:
        kind = entity["type"]
        return (
            entity["offset"],
            -entity["length"],
            _TYPE_ORDER.index(kind) if kind in _TYPE_ORDER else len(_TYPE_ORDER),
        )

    result: list[Raw] = []
    for entity in sorted(entities, key=sort_key):
        if not any(_supersedes(outer, entity) for outer in result):
            result.append(entity)
    return result


def _supersedes(outer: Raw, inner: Raw) -> bool:
    """Return whether ``inner`` is dropped because it is nested in code or in an entity of the same type."""
    is_nested = outer["offset"] + outer["length"] >= inner["offset"] + inner["length"]
    return is_nested and (outer["type"] in _CODE_TYPES or outer["type"] == inner["type"])


def is_blank(text: str) -> bool:
    """Return whether the text has no visible characters."""
    return _INVISIBLE_TEXT.fullmatch(text) is not None


def check_limits(text: str, entities: list[Raw]) -> None:
    """Check a message against Telegram's limits.

    Raises:
        Refusal: 400: the text is empty or too long, or it has more entities than would be shown.
    """
    if is_blank(text):
        raise bad_request("message text is empty")
    if len(text) > MAX_TEXT_LENGTH:
        raise bad_request("message is too long")
    if len(entities) > MAX_ENTITIES:
        raise bad_request(
            f"message has {len(entities)} entities; Telegram would drop all after the first {MAX_ENTITIES}"
        )


def add_command_entities(text: str, entities: list[Raw]) -> list[Raw]:
    """Return the entities plus the bot commands that Telegram detects outside code spans."""
    if "/" not in text:
        return entities
    commands = [
        {"type": "bot_command", "offset": utf16_length(text[: match.start()]), "length": len(match.group())}
        for match in _COMMAND_PATTERN.finditer(text)
    ]
    return _normalize([*entities, *commands]) if commands else entities


def validate_entities(text: str, entities: list[Any]) -> list[Raw]:
    """Validate the entities that a bot passed explicitly, and return a copy of them.

    Raises:
        Refusal: 400: an entity that is malformed, of an unknown type, or outside of the text.
    """
    length = utf16_length(text)
    for entity in entities:
        if not isinstance(entity, dict) or entity.get("type") not in _ENTITY_TYPES:
            raise bad_request(f"can't parse MessageEntity: unsupported type in {entity!r}")
        offset, size = entity.get("offset"), entity.get("length")
        if not isinstance(offset, int) or not isinstance(size, int) or offset < 0 or size < 1:
            raise bad_request("can't parse MessageEntity: offset and length must be integers")
        if offset + size > length:
            raise bad_request("ENTITY_BOUNDS_INVALID")
    return [dict(entity) for entity in entities]


def normalize_url(address: str) -> str | None:
    """Return the URL as Telegram normalizes it, or None if Telegram would drop the link."""
    if "://" not in address:
        address = f"http://{address}"
    parts = urlsplit(address)
    if parts.scheme not in ("http", "https", "tg", "ton") or not parts.netloc or " " in address:
        return None
    if parts.scheme in ("http", "https") and "." not in parts.netloc and parts.hostname != "localhost":
        return None
    return address if parts.path or parts.query or parts.scheme in ("tg", "ton") else f"{address}/"


Mention = Callable[[int], Raw | None]

_SIMPLE_TAGS = {
    "b": "bold",
    "strong": "bold",
    "i": "italic",
    "em": "italic",
    "u": "underline",
    "ins": "underline",
    "s": "strikethrough",
    "strike": "strikethrough",
    "del": "strikethrough",
    "span": "spoiler",
    "tg-spoiler": "spoiler",
}
_TAGS = frozenset(_SIMPLE_TAGS) | {"a", "pre", "code", "blockquote", "tg-emoji", "tg-time"}
_NAMED_REFERENCES = {"lt": "<", "gt": ">", "amp": "&", "quot": '"'}
_CHARACTER_REFERENCE = re.compile(r"&(?:#x([0-9a-fA-F]+)|#([0-9]+)|([A-Za-z]+));?")
_START_TAG = re.compile(r"<([^\s>]*)")
_ATTRIBUTE_NAME = re.compile(r"[^\s=>/\"']*")
_UNQUOTED_VALUE = re.compile(r"[A-Za-z0-9.-]*")
_END_TAG = re.compile(r"</([^\s>]*)\s*")
_WHITESPACE_PATTERN = re.compile(r"\s*")
_TIME_ARGUMENT = re.compile(r"(\d+)\|(r|w?[dD]?[tT]?)")
_USER_LINK = re.compile(r"tg://user\?id=(\d+)")


@dataclass(slots=True)
class _OpenTag:
    tag: str
    argument: str
    offset: int
    begin: int
    """The index in `_HtmlParser._pieces` at which the tag's content begins."""
    code_end: int = -1
    """For ``pre``: the end offset, in UTF-16 units, of a nested ``code`` tag that starts at the same offset."""


def parse_html(html: str, mention: Mention) -> tuple[str, list[Raw]]:
    """Split ``html`` into text and entities (offsets in UTF-16 units, not yet trimmed).

    Args:
        mention: returns the user object for a ``tg://user?id=`` link, or None if the user is unknown.

    Raises:
        Refusal: 400 "can't parse entities", with the byte offset of the error.
    """
    return _HtmlParser(html, mention).read()


def unescape(text: str) -> str:
    """Decode the HTML character references that Telegram supports, and leave every other ``&`` unchanged."""
    return _CHARACTER_REFERENCE.sub(_resolve_reference, text) if "&" in text else text


def _resolve_reference(match: re.Match[str]) -> str:
    hex_digits, decimal_digits, name = match.groups()
    if name is not None:
        return _NAMED_REFERENCES.get(name, match.group())
    code_point = int(hex_digits, 16) if hex_digits is not None else int(decimal_digits)
    is_too_long = len(match.group().rstrip(";")) >= 10
    if code_point == 0 or code_point >= 0x10FFFF or is_too_long or 0xD800 <= code_point <= 0xDFFF:
        return match.group()
    return chr(code_point)


class _HtmlParser:
    def __init__(self, html: str, mention: Mention) -> None:
        self._html = html
        self._mention = mention
        self._pieces: list[str] = []
        self._length = 0
        self._stack: list[_OpenTag] = []
        self._entities: list[Raw] = []

    def read(self) -> tuple[str, list[Raw]]:
        html, position = self._html, 0
        while True:
            tag_start = html.find("<", position)
            self._add_text(unescape(html[position:] if tag_start < 0 else html[position:tag_start]))
            if tag_start < 0:
                break
            position = (
                self._parse_end_tag(tag_start)
                if html.startswith("</", tag_start)
                else self._parse_start_tag(tag_start)
            )
        if self._stack:
            raise self._error(f'Can\'t find end tag corresponding to start tag "{self._stack[-1].tag}"')
        return "".join(self._pieces), self._entities

    def _add_text(self, text: str) -> None:
        if text:
            self._pieces.append(text)
            self._length += utf16_length(text)

    def _parse_start_tag(self, tag_start: int) -> int:
        match = _START_TAG.match(self._html, tag_start)
        tag = match.group(1).lower() if match else ""
        position = tag_start + 1 + len(tag)
        if position >= len(self._html):
            raise self._error(f"Unclosed start tag at byte offset {self._byte_offset(tag_start)}")
        if tag not in _TAGS:
            raise self._error(f'Unsupported start tag "{tag}" at byte offset {self._byte_offset(tag_start)}')
        argument = ""
        while True:
            position = self._skip_space(position)
            if self._html.startswith(">", position):
                break
            name, value, position = self._parse_attribute(tag, tag_start, position)
            argument = _apply_attribute(tag, name, value, argument)
        if tag == "span" and argument != "spoiler":
            byte_offset = self._byte_offset(tag_start)
            raise self._error(f'Tag "span" must have class "tg-spoiler" at byte offset {byte_offset}')
        self._stack.append(_OpenTag(tag, argument, self._length, len(self._pieces)))
        return position + 1

    def _parse_attribute(self, tag: str, tag_start: int, position: int) -> tuple[str, str | None, int]:
        html = self._html
        name_match = _ATTRIBUTE_NAME.match(html, position)
        name = name_match.group() if name_match else ""
        if not name:
            if position >= len(html):
                raise self._error(f'Unclosed start tag "{tag}" at byte offset {self._byte_offset(tag_start)}')
            raise self._error(
                f'Empty attribute name in the tag "{tag}" at byte offset {self._byte_offset(tag_start)}'
            )
        position = self._skip_space(position + len(name))
        if not html.startswith("=", position):
            if position >= len(html):
                raise self._error(f'Unclosed start tag "{tag}" at byte offset {self._byte_offset(tag_start)}')
            return name, None, position
        position = self._skip_space(position + 1)
        if position >= len(html):
            raise self._error(f'Unclosed start tag "{tag}" at byte offset {self._byte_offset(tag_start)}')
        value, position = self._parse_value(position)
        if position >= len(html):
            raise self._error(f"Unclosed start tag at byte offset {self._byte_offset(tag_start)}")
        return name, value, position

    def _parse_value(self, position: int) -> tuple[str, int]:
        html = self._html
        if html[position] in "'\"":
            end = html.find(html[position], position + 1)
            if end < 0:
                return "", len(html)
            return unescape(html[position + 1 : end]), end + 1
        token = _UNQUOTED_VALUE.match(html, position)
        end = token.end() if token else position
        if end < len(html) and not html[end].isspace() and html[end] != ">":
            raise self._error(f"Unexpected end of name token at byte offset {self._byte_offset(position)}")
        return html[position:end].lower(), end

    def _parse_end_tag(self, tag_start: int) -> int:
        if not self._stack:
            raise self._error(f"Unexpected end tag at byte offset {self._byte_offset(tag_start)}")
        match = _END_TAG.match(self._html, tag_start)
        position = match.end() if match else tag_start
        if not self._html.startswith(">", position):
            raise self._error(f"Unclosed end tag at byte offset {self._byte_offset(tag_start)}")
        tag = match.group(1).lower() if match else ""
        open_tag = self._stack.pop()
        if tag and tag != open_tag.tag:
            raise self._error(
                f"Unmatched end tag at byte offset {self._byte_offset(tag_start)},"
                f' expected "</{open_tag.tag}>", found "</{tag}>"'
            )
        self._add_entity(open_tag)
        return position + 1

    def _add_entity(self, open_tag: _OpenTag) -> None:
        length = self._length - open_tag.offset
        entity = self._entity(open_tag, "".join(self._pieces[open_tag.begin :])) if length else None
        if entity is not None:
            self._entities.append({**entity, "offset": open_tag.offset, "length": length})

    def _entity(self, open_tag: _OpenTag, content: str) -> Raw | None:
        if open_tag.tag in _SIMPLE_TAGS:
            return {"type": _SIMPLE_TAGS[open_tag.tag]}
        if open_tag.tag == "a":
            return self._link_entity(open_tag.argument or content)
        if open_tag.tag == "blockquote":
            return {"type": "expandable_blockquote" if open_tag.argument else "blockquote"}
        if open_tag.tag == "tg-emoji":
            if not open_tag.argument.isdigit():
                raise self._error("Invalid custom emoji identifier specified")
            return {"type": "custom_emoji", "custom_emoji_id": open_tag.argument}
        if open_tag.tag == "tg-time":
            return self._time_entity(open_tag.argument)
        parent_tag = self._stack[-1] if self._stack else None
        if open_tag.tag == "code" and parent_tag is not None and parent_tag.tag == "pre":
            # <pre><code class="language-x"> becomes one entity if both tags enclose the same text.
            if parent_tag.offset == open_tag.offset:
                parent_tag.argument, parent_tag.code_end = open_tag.argument, self._length
            return None
        if open_tag.argument and open_tag.code_end == self._length:
            return {"type": "pre", "language": open_tag.argument}
        return {"type": open_tag.tag}

    def _time_entity(self, argument: str) -> Raw:
        match = _TIME_ARGUMENT.fullmatch(argument)
        if match is None:
            raise self._error("Invalid date-time specified")
        return {"type": "date_time", "unix_time": int(match[1]), "date_time_format": match[2]}

    def _link_entity(self, address: str) -> Raw | None:
        user_match = _USER_LINK.fullmatch(address)
        if user_match is not None:
            mentioned_user = self._mention(int(user_match.group(1)))
            return None if mentioned_user is None else {"type": "text_mention", "user": mentioned_user}
        url = normalize_url(address)
        return None if url is None else {"type": "text_link", "url": url}

    def _skip_space(self, position: int) -> int:
        match = _WHITESPACE_PATTERN.match(self._html, position)
        return match.end() if match else position

    def _byte_offset(self, position: int) -> int:
        return len(self._html[:position].encode())

    @staticmethod
    def _error(text: str) -> Refusal:
        return Refusal(400, f"Bad Request: can't parse entities: {text}")


def _apply_attribute(tag: str, name: str, value: str | None, argument: str) -> str:
    """Return the tag's argument (such as a link's URL or a code block's language) after reading one attribute.

    For an attribute that Telegram ignores, return ``argument`` unchanged.
    """
    if tag == "blockquote" and name == "expandable":
        return "1"
    if value is None:
        return argument
    if tag == "tg-time" and name in ("unix", "format"):
        unix_time, _, date_format = argument.partition("|")
        return f"{value}|{date_format}" if name == "unix" else f"{unix_time}|{value}"
    if (tag, name) in (("a", "href"), ("tg-emoji", "emoji-id")):
        return value
    if tag == "code" and name == "class" and value.startswith("language-"):
        return value.removeprefix("language-")
    if tag == "span" and name == "class" and value.startswith("tg-"):
        return value.removeprefix("tg-")
    return argument
