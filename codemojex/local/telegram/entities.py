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
_COMMAND = re.compile(r"/(?<![\w/<>@]/)[A-Za-z0-9_]{1,64}(?:@[A-Za-z0-9_]{3,32})?(?![\w/<>])", re.ASCII)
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
    trimmed = text.lstrip()
    shift = utf16_length(text[: len(text) - len(trimmed)])
    trimmed = trimmed.rstrip()
    return trimmed, _shift_and_clip(entities, shift, utf16_length(trimmed)) if entities else []


def _shift_and_clip(entities: list[Raw], shift: int, length: int) -> list[Raw]:
    clipped = []
    for entity in entities:
        begin = max(0, entity["offset"] - shift)
        end = min(length, entity["offset"] + entity["length"] - shift)
        if end > begin:
            clipped.append({**entity, "offset": begin, "length": end - begin})
    return _normalize(clipped)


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
    inside = outer["offset"] + outer["length"] >= inner["offset"] + inner["length"]
    return inside and (outer["type"] in _CODE_TYPES or outer["type"] == inner["type"])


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
        for match in _COMMAND.finditer(text)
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
_SPACE = re.compile(r"\s*")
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
    hexadecimal, decimal, name = match.groups()
    if name is not None:
        return _NAMED_REFERENCES.get(name, match.group())
    code = int(hexadecimal, 16) if hexadecimal is not None else int(decimal)
    too_long = len(match.group().rstrip(";")) >= 10
    if code == 0 or code >= 0x10FFFF or too_long or 0xD800 <= code <= 0xDFFF:
        return match.group()
    return chr(code)


class _HtmlParser:
    def __init__(self, html: str, mention: Mention) -> None:
        self._html = html
        self._mention = mention
        self._pieces: list[str] = []
        self._length = 0
        self._stack: list[_OpenTag] = []
        self._entities: list[Raw] = []

    def read(self) -> tuple[str, list[Raw]]:
        html, at = self._html, 0
        while True:
            tag = html.find("<", at)
            self._add_text(unescape(html[at:] if tag < 0 else html[at:tag]))
            if tag < 0:
                break
            at = self._parse_end_tag(tag) if html.startswith("</", tag) else self._parse_start_tag(tag)
        if self._stack:
            raise self._error(f'Can\'t find end tag corresponding to start tag "{self._stack[-1].tag}"')
        return "".join(self._pieces), self._entities

    def _add_text(self, text: str) -> None:
        if text:
            self._pieces.append(text)
            self._length += utf16_length(text)

    def _parse_start_tag(self, begin: int) -> int:
        match = _START_TAG.match(self._html, begin)
        tag = match.group(1).lower() if match else ""
        at = begin + 1 + len(tag)
        if at >= len(self._html):
            raise self._error(f"Unclosed start tag at byte offset {self._byte_offset(begin)}")
        if tag not in _TAGS:
            raise self._error(f'Unsupported start tag "{tag}" at byte offset {self._byte_offset(begin)}')
        argument = ""
        while True:
            at = self._skip_space(at)
            if self._html.startswith(">", at):
                break
            name, value, at = self._parse_attribute(tag, begin, at)
            argument = _apply_attribute(tag, name, value, argument)
        if tag == "span" and argument != "spoiler":
            where = self._byte_offset(begin)
            raise self._error(f'Tag "span" must have class "tg-spoiler" at byte offset {where}')
        self._stack.append(_OpenTag(tag, argument, self._length, len(self._pieces)))
        return at + 1

    def _parse_attribute(self, tag: str, begin: int, at: int) -> tuple[str, str | None, int]:
        html = self._html
        name_match = _ATTRIBUTE_NAME.match(html, at)
        name = name_match.group() if name_match else ""
        if not name:
            if at >= len(html):
                raise self._error(f'Unclosed start tag "{tag}" at byte offset {self._byte_offset(begin)}')
            raise self._error(
                f'Empty attribute name in the tag "{tag}" at byte offset {self._byte_offset(begin)}'
            )
        at = self._skip_space(at + len(name))
        if not html.startswith("=", at):
            if at >= len(html):
                raise self._error(f'Unclosed start tag "{tag}" at byte offset {self._byte_offset(begin)}')
            return name, None, at
        at = self._skip_space(at + 1)
        if at >= len(html):
            raise self._error(f'Unclosed start tag "{tag}" at byte offset {self._byte_offset(begin)}')
        value, at = self._parse_value(at)
        if at >= len(html):
            raise self._error(f"Unclosed start tag at byte offset {self._byte_offset(begin)}")
        return name, value, at

    def _parse_value(self, at: int) -> tuple[str, int]:
        html = self._html
        if html[at] in "'\"":
            end = html.find(html[at], at + 1)
            if end < 0:
                return "", len(html)
            return unescape(html[at + 1 : end]), end + 1
        token = _UNQUOTED_VALUE.match(html, at)
        end = token.end() if token else at
        if end < len(html) and not html[end].isspace() and html[end] != ">":
            raise self._error(f"Unexpected end of name token at byte offset {self._byte_offset(at)}")
        return html[at:end].lower(), end

    def _parse_end_tag(self, begin: int) -> int:
        if not self._stack:
            raise self._error(f"Unexpected end tag at byte offset {self._byte_offset(begin)}")
        match = _END_TAG.match(self._html, begin)
        at = match.end() if match else begin
        if not self._html.startswith(">", at):
            raise self._error(f"Unclosed end tag at byte offset {self._byte_offset(begin)}")
        tag = match.group(1).lower() if match else ""
        top = self._stack.pop()
        if tag and tag != top.tag:
            raise self._error(
                f"Unmatched end tag at byte offset {self._byte_offset(begin)},"
                f' expected "</{top.tag}>", found "</{tag}>"'
            )
        self._add_entity(top)
        return at + 1

    def _add_entity(self, top: _OpenTag) -> None:
        length = self._length - top.offset
        entity = self._entity(top, "".join(self._pieces[top.begin :])) if length else None
        if entity is not None:
            self._entities.append({**entity, "offset": top.offset, "length": length})

    def _entity(self, top: _OpenTag, content: str) -> Raw | None:
        if top.tag in _SIMPLE_TAGS:
            return {"type": _SIMPLE_TAGS[top.tag]}
        if top.tag == "a":
            return self._link_entity(top.argument or content)
        if top.tag == "blockquote":
            return {"type": "expandable_blockquote" if top.argument else "blockquote"}
        if top.tag == "tg-emoji":
            if not top.argument.isdigit():
                raise self._error("Invalid custom emoji identifier specified")
            return {"type": "custom_emoji", "custom_emoji_id": top.argument}
        if top.tag == "tg-time":
            return self._time_entity(top.argument)
        inner = self._stack[-1] if self._stack else None
        if top.tag == "code" and inner is not None and inner.tag == "pre":
            # <pre><code class="language-x"> becomes one entity if both tags enclose the same text.
            if inner.offset == top.offset:
                inner.argument, inner.code_end = top.argument, self._length
            return None
        if top.argument and top.code_end == self._length:
            return {"type": "pre", "language": top.argument}
        return {"type": top.tag}

    def _time_entity(self, argument: str) -> Raw:
        time = _TIME_ARGUMENT.fullmatch(argument)
        if time is None:
            raise self._error("Invalid date-time specified")
        return {"type": "date_time", "unix_time": int(time[1]), "date_time_format": time[2]}

    def _link_entity(self, address: str) -> Raw | None:
        user = _USER_LINK.fullmatch(address)
        if user is not None:
            mentioned = self._mention(int(user.group(1)))
            return None if mentioned is None else {"type": "text_mention", "user": mentioned}
        url = normalize_url(address)
        return None if url is None else {"type": "text_link", "url": url}

    def _skip_space(self, at: int) -> int:
        match = _SPACE.match(self._html, at)
        return match.end() if match else at

    def _byte_offset(self, at: int) -> int:
        return len(self._html[:at].encode())

    @staticmethod
    def _error(text: str) -> Refusal:
        return Refusal(400, f"Bad Request: can't parse entities: {text}")


def _apply_attribute(tag: str, name: str, value: str | None, current: str) -> str:
    """Return the tag's argument (such as a link's URL or a code block's language) after reading one attribute.

    For an attribute that Telegram ignores, return ``current`` unchanged.
    """
    if tag == "blockquote" and name == "expandable":
        return "1"
    if value is None:
        return current
    if tag == "tg-time" and name in ("unix", "format"):
        unix, _, date_format = current.partition("|")
        return f"{value}|{date_format}" if name == "unix" else f"{unix}|{value}"
    if (tag, name) in (("a", "href"), ("tg-emoji", "emoji-id")):
        return value
    if tag == "code" and name == "class" and value.startswith("language-"):
        return value.removeprefix("language-")
    if tag == "span" and name == "class" and value.startswith("tg-"):
        return value.removeprefix("tg-")
    return current
