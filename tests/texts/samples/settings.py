"""Sample messages of `settings.ftl`."""

from __future__ import annotations

from codemojex.play.people.preferences import GROUP_CHAT_SETTINGS, PERSONAL_SETTINGS
from codemojex.play.privacy.requests import RequestKind
from codemojex.texts import Texts
from codemojex.texts.markup import Html


def samples(texts: Texts, name: str) -> list[Html]:
    all_settings = [*PERSONAL_SETTINGS.values(), *GROUP_CHAT_SETTINGS.values()]
    return [
        texts.notice("document", {"name": "export.json"}),
        *(texts.settings(group=group) for group in (True, False)),
        texts.settings_read_only({setting.name: setting.default for setting in GROUP_CHAT_SETTINGS.values()}),
        *(texts.setting(setting.name, "14:05") for setting in all_settings),
        *(texts.setting_changed(each.name, word) for each in all_settings for word in each.words),
        *(
            texts.privacy(),
            texts.forget_prompt(),
            texts.forget_cancelled(is_new_account=False),
            texts.forget_cancelled(is_new_account=True),
            texts.forgotten(),
            texts.exported(),
        ),
        *(
            texts.exported(1, more=True),
            texts.exported(2),
            texts.request_in_progress(0),
            texts.request_in_progress(3),
        ),
        *map(texts.request_started, RequestKind),
    ]
