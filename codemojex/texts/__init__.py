"""All player-facing text, rendered from one Fluent catalog per language."""

from codemojex.texts.texts import Texts, texts_in

__all__ = ["Texts", "texts_in"]
