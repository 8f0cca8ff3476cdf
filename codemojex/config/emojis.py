"""Tell the invisible characters that belong to an emoji from stray ones."""

from __future__ import annotations

_JOINER = r"(?<=[\p{Extended_Pictographic}\p{Emoji_Modifier}]\ufe0f?)\u200d(?=\p{Extended_Pictographic})"
_FLAG_TAGS = r"(?<=\U0001f3f4)[\U000e0020-\U000e007e]+\U000e007f"


def without_emoji_joiners(text: str) -> str:
    """Remove the joiners inside emojis such as a family, and the tags that spell a flag such as Scotland's."""
    if text.isascii():
        return text
    import regex  # imported late, because every command reads the settings and few values need it

    return regex.sub(f"{_JOINER}|{_FLAG_TAGS}", "", text)
