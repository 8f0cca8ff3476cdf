"""Messages about settings and stored personal data."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from codemojex.game.modes import Mode
from codemojex.play.privacy.requests import RequestKind
from codemojex.texts import options, zones
from codemojex.texts.language import Language, TextsMixin, join_paragraphs, languages, native_name, rows
from codemojex.texts.markup import Html, as_html, to_plain_text


class SettingTexts(TextsMixin):
    """The replies to /settings and /privacy."""

    def settings(self, *, group: bool) -> Html:
        """Return the heading of the settings menu."""
        return rows(self._say("settings-group" if group else "settings"), self._say("settings-tap"))

    def settings_read_only(self, values: Mapping[str, str]) -> Html:
        """List a group's settings for a member who cannot change them. ``values`` maps each name to its value."""
        lines = [self._setting(name, word) for name, word in values.items()]
        return join_paragraphs(rows(self._say("settings-group"), *lines), self._say("settings-of-admins"))

    def setting(self, name: str, clock: str) -> Html:
        """Describe one setting, above the buttons for its values. ``clock`` is the bot's current local time."""
        description = self._say(
            f"setting-{name}-about", clock=clock, modes=options.describe_modes(self._language)
        )
        return rows(self._say("setting", name=self._say(f"setting-{name}")), description)

    def with_typed_forms(self, text: Html, commands: Iterable[str]) -> Html:
        """Add the commands that an anonymous admin can send instead of pressing a message's buttons."""
        lines = [Html(f"<code>{as_html(command)}</code>") for command in commands]
        return join_paragraphs(text, rows(self._say("settings-typed"), *lines))

    def setting_title(self, name: str) -> str:
        """Return a setting's name in plain text."""
        return to_plain_text(self._say(f"setting-{name}"))

    def setting_description(self, name: str) -> str:
        """Return what a personal setting does, in plain text."""
        return to_plain_text(self._say(f"setting-{name}-about", modes=options.describe_modes(self._language)))

    def setting_button(self, name: str, word: str) -> str:
        """Return a button label with a setting's name and current value."""
        return to_plain_text(self._setting(name, word))

    def setting_word(self, name: str, word: str, *, chosen: bool = False) -> str:
        """Return the button label for one value of a setting, with a check mark if it is ``chosen``."""
        label = _value_label(self._language, name, word)
        return to_plain_text(self._say("setting-chosen", word=label) if chosen else label)

    def mode_name(self, mode: Mode) -> str:
        """Return a mode's name, for a button."""
        return to_plain_text(self._say(f"mode-{mode}"))

    def mode_button(self, mode: Mode) -> Html:
        """Return the label of the level chooser's button that switches to a mode."""
        return self._say("level-mode", mode=self.mode_name(mode))

    def setting_changed(self, name: str, word: str) -> Html:
        """Confirm a setting's new value."""
        return self._say("setting-changed", what=self._setting(name, word))

    def time_in_zone(self, clock: str, zone: str) -> str:
        """Return a time of day with its zone, as in "18:00 (New York)", in plain text."""
        return f"{clock} ({zones.name(self._language, zone)})"

    def back(self) -> str:
        """Return the label of the button that goes back to the previous menu."""
        return to_plain_text(self._say("menu-back"))

    def _setting(self, name: str, word: str) -> Html:
        return self._say(
            "setting-is", name=self._say(f"setting-{name}"), word=_value_label(self._language, name, word)
        )

    def privacy(self) -> Html:
        """Describe the data that is stored about a player."""
        return self._say("privacy")

    def forget_prompt(self) -> Html:
        """Ask the reader to confirm the deletion of their data."""
        return self._say("privacy-ask")

    def privacy_buttons(self) -> tuple[str, str]:
        """Return the labels of the buttons that delete and keep the data."""
        return to_plain_text(self._say("privacy-button-forget")), to_plain_text(
            self._say("privacy-button-keep")
        )

    def forget_cancelled(self, *, is_new_account: bool) -> Html:
        """Confirm that the reader keeps their data. With ``is_new_account``, the question was about an earlier one."""
        return self._say("privacy-kept-new" if is_new_account else "privacy-kept")

    def request_started(self, kind: RequestKind) -> Html:
        """Confirm that an export or deletion has started."""
        is_deletion = kind is RequestKind.FORGET
        return self._say("privacy-begun-forget" if is_deletion else "privacy-begun-export")

    def request_in_progress(self, rows: int) -> Html:
        """Say that an earlier request is still in progress, and has processed ``rows`` rows."""
        return self._say("privacy-goes-on", rows)

    def forgotten(self) -> Html:
        """Confirm that the reader's data has been deleted."""
        return self._say("privacy-forgotten")

    def exported(self, part: int | None = None, *, more: bool = False) -> Html:
        """Return the caption of a data export, or of one ``part`` of it."""
        if part is None:
            return self._say("privacy-exported")
        return self._say("privacy-exported-more" if more else "privacy-exported-last", part=part)


def _value_label(language: Language, name: str, word: str) -> Html:
    """Return the label for a setting's value. Numeric values share a message; unknown values are shown as is."""
    if name in ("level", "theme"):
        return as_html(options.name(language, word))
    if name == "language" and word in languages():
        return as_html(native_name(word))
    for key in (f"setting-{name}-{word}", f"{name}-{word}"):
        if language.has_message(key):
            return language.say(key)
    return language.say(f"setting-{name}-n", int(word)) if word.isdigit() else as_html(word)
