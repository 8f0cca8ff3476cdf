"""Every sentence a player sees, in one place for each language."""

from codemojex.texts.texts import Texts, texts_in

__all__ = ["Texts", "texts_in"]
