"""The supported languages: one folder of Fluent files each, named by its two-letter code."""

from __future__ import annotations

from importlib.resources import files

DEFAULT = "en"
LOCALES_DIR = files("codemojex") / "texts" / "locales"
LANGUAGES = (
    DEFAULT,
    *sorted({folder.name for folder in LOCALES_DIR.iterdir() if folder.is_dir()} - {DEFAULT}),
)
