"""Messages about settings and stored personal data."""

from __future__ import annotations

from collections.abc import Mapping

from codemojex.game.modes import Mode
from codemojex.play.privacy.requests import RequestKind
from codemojex.texts import options
from codemojex.texts.language import Language, Topic, blocks, languages, native_name, rows
from codemojex.texts.markup import Html, as_html, plain


class SettingTexts(Topic):
    """What /settings and /privacy say."""

    def settings(self, *, group: bool) -> Html:
        """Above the buttons that show what is set."""
        return rows(self._say("settings-group" if group else "settings"), self._say("settings-tap"))

    def settings_read(self, shown: Mapping[str, str]) -> Html:
        """What is set in a group, for somebody who cannot change it; ``shown`` is the word of each setting."""
        set_ = [self._setting(name, word) for name, word in shown.items()]
        return blocks(rows(self._say("settings-group"), *set_), self._say("settings-of-admins"))

    def setting(self, name: str, clock: str) -> Html:
        """Above the buttons with what a setting can be; ``clock`` shows the time by which hours go."""
        about = self._say(f"setting-{name}-about", clock=clock, modes=options.modes(self._language))
        return rows(self._say("setting", name=self._say(f"setting-{name}")), about)

    def setting_button(self, name: str, word: str) -> str:
        """A setting and what it is, for a button."""
        return plain(self._setting(name, word))

    def setting_word(self, name: str, word: str, *, chosen: bool = False) -> str:
        """What a setting can be, for a button; ``chosen``: it is that."""
        said = _word(self._language, name, word)
        return plain(self._say("setting-chosen", word=said) if chosen else said)

    def mode_name(self, mode: Mode) -> str:
        """What a mode is called, for a button."""
        return plain(self._say(f"mode-{mode}"))

    def mode_button(self, mode: Mode) -> Html:
        """Return the label of the level chooser's button that switches to a mode."""
        return self._say("level-mode", mode=self.mode_name(mode))

    def setting_changed(self, name: str, word: str) -> Html:
        """A setting is another one from now on."""
        return self._say("setting-changed", what=self._setting(name, word))

    def back(self) -> str:
        """The button to the menu before this one."""
        return plain(self._say("menu-back"))

    def _setting(self, name: str, word: str) -> Html:
        return self._say(
            "setting-is", name=self._say(f"setting-{name}"), word=_word(self._language, name, word)
        )

    def privacy(self) -> Html:
        """What is stored."""
        return self._say("privacy")

    def privacy_ask(self) -> Html:
        """Whether to forget the reader."""
        return self._say("privacy-ask")

    def privacy_buttons(self) -> tuple[str, str]:
        """What the buttons below that say: to forget, and to keep everything."""
        return plain(self._say("privacy-button-forget")), plain(self._say("privacy-button-keep"))

    def privacy_kept(self) -> Html:
        """The reader thought better of it."""
        return self._say("privacy-kept")

    def requested(self, kind: RequestKind) -> Html:
        """What the reader has asked for is begun."""
        forgets = kind is RequestKind.FORGET
        return self._say("privacy-begun-forget" if forgets else "privacy-begun-export")

    def working_on_it(self, rows: int) -> Html:
        """What the reader has asked for before is not done yet; ``rows`` of it are."""
        return self._say("privacy-goes-on", rows)

    def forgotten(self) -> Html:
        """The reader is forgotten."""
        return self._say("privacy-forgotten")

    def exported(self, part: int | None = None, *, more: bool = False) -> Html:
        """What stands beside a file with what is stored about the reader: all of it, or a part."""
        if part is None:
            return self._say("privacy-exported")
        return self._say("privacy-exported-more" if more else "privacy-exported-last", part=part)


def _word(language: Language, name: str, word: str) -> Html:
    """What a word of a setting is called; a number in the sentence for all of them, and others speak for themselves."""
    if name in ("level", "theme"):
        return as_html(options.name(language, word))
    if name == "language" and word in languages():
        return as_html(native_name(word))
    for key in (f"setting-{name}-{word}", f"{name}-{word}"):
        if language.knows(key):
            return language.say(key)
    return language.say(f"setting-{name}-n", int(word)) if word.isdigit() else as_html(word)
